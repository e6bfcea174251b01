package nnet

import (
	"fmt"
	"math"
	"slices"

	"consilium/model"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/privacy"
	"consilium/model/table"
)

// Private is the [Training] by DP-SGD. It keeps its state under the keys of [Network.Step], so that its curve, models and answer are read
// as those of any other network.
type Private struct {
	Network
	federation
	helping int // how many hospitals in the sum that is taken have no patients

	setup, gradient privacy.Scale
	metrics, risks  privacy.Metrics
}

const (
	// setupShare is the share of the study's cost that the means and variances of the columns take.
	setupShare = 0.1
	// maxEvaluations is how often the test metrics are summed at most. They share one budget with the final sum of the risks.
	maxEvaluations = 5
	// maxLoss is the value to which a test patient's loss is clipped.
	maxLoss = 5
)

func (n Network) newPrivate(s privacy.Settings, hospitals int) (p *Private, err error) {
	p = &Private{Network: n, hospitals: hospitals}
	s.Rounds, s.Sampling, s.Clip, s.Setup = n.Rounds, n.sampling, n.clip, setupShare
	if p.mechanism, err = privacy.Calibrate(s); err != nil {
		return p, err
	}
	return p, p.setScales()
}

// setScales derives the scales of all sums from the mechanism.
func (p *Private) setScales() (err error) {
	if p.setup, err = p.mechanism.SetupScale(p.setupSize()); err != nil {
		return err
	}
	if p.gradient, err = p.mechanism.GradientScale(p.shape.Size()); err != nil {
		return err
	}

	// The second metric is an accuracy, or a squared error, which is twice the loss.
	second := [2]float64{0, 1}
	if p.Linear {
		second[1] = 2 * maxLoss
	}
	// Both kinds of test sums are scaled for the budget that they share: maxEvaluations sums of metrics, and one of risks.
	if p.metrics, err = p.mechanism.Metrics([][2]float64{{0, maxLoss}, second}, maxEvaluations+1); err != nil {
		return err
	}
	p.risks, err = p.mechanism.Metrics([][2]float64{{0, 1}, {0, 1}}, maxEvaluations+1)
	return err
}

// privatePhase is phase with differential privacy. phaseMoments stands for the sum of the test patients' risks and events.
func (n Network) privatePhase(state engine.State) trainingPhase {
	switch {
	case n.Adaptive != nil:
		return n.adaptivePhase(state)
	case state[fit.KeyMoments] == nil:
		return phaseScales
	case n.refusal(state) != "":
		return phaseDone
	case state[keyStopped] == nil && int(state.Scalar(keyRound)) <= n.Rounds:
		return phaseStep
	case n.Test > 0 && !n.isEvaluated(state):
		return phaseEvaluate
	case n.Test > 0 && n.isBinary() && state[keyRisks] == nil:
		return phaseMoments
	}
	return phaseDone
}

// block is the part of a sum that one scale covers.
type block struct {
	scale privacy.Scale
	// add adds the vectors of a hospital's patients to sum.
	add func(sum []float64, train, test *table.Table, seed [32]byte)
	// apply returns the state after the noisy sum of so many hospitals.
	apply func(state engine.State, sum []int64, hospitals int) engine.State
}

// blocks returns the parts of the next sum, or nil at the end. They do not depend on any hospital's patients.
func (p *Private) blocks(state engine.State) []block {
	switch p.phase(state) {
	case phaseScales:
		return []block{p.setupBlock()}
	case phaseStep:
		// The metrics are summed at maxEvaluations evenly spaced rounds at most, the final evaluation included.
		every := (p.Rounds + maxEvaluations - 1) / maxEvaluations
		if taken := int(state.Scalar(keyRound)) - 1; p.Test > 0 && taken > 0 && taken%every == 0 {
			return []block{p.metricsBlock(state), p.gradientBlock(state)}
		}
		return []block{p.gradientBlock(state)}
	case phaseEvaluate:
		return []block{p.metricsBlock(state)}
	case phaseMoments:
		return []block{p.risksBlock(state)}
	}
	return nil
}

// atSurplus returns the training with the scales of a round that has a surplus.
func (p *Private) atSurplus(surplus int) *Private {
	raised := *p
	raised.mechanism = p.withSurplus(surplus)
	if raised.setScales() != nil { // a scale fails only if it is too coarse, and these are finer than those of p
		panic("nnet: a negative surplus")
	}
	return &raised
}

// Next implements [Training].
func (p *Private) Next(state engine.State) (NoisySum, error) {
	next := NoisySum{LastSet: p.lastSet(state)}
	for _, b := range p.blocks(state) {
		next.Length += b.scale.Length
	}
	next.Length += min(1, next.Length) // the presence word

	// The order is fixed: the scales, the rounds, the last evaluation, and the risks.
	switch p.phase(state) {
	case phaseScales:
		next.Number = 1
	case phaseStep:
		round := state.Scalar(keyRound)
		if !(round >= 1 && round <= float64(p.Rounds)) {
			return NoisySum{}, fmt.Errorf("the state is at round %v of a training that has %d rounds", round, p.Rounds)
		}
		next.Number = 1 + int(round)
	case phaseEvaluate:
		next.Number = p.Rounds + 2
	default:
		next.Number = p.Rounds + 3
	}
	return next, nil
}

// Size implements [Training].
func (p *Private) Size() (length int, limit int64) {
	return 1 + max(p.setup.Length, p.metrics.Length+p.gradient.Length),
		max(p.setup.Limit(), p.gradient.Limit(), p.metrics.Limit(), p.risks.Limit(), p.presenceLimit())
}

// Add implements [Training].
func (p *Private) Add(state engine.State, usable *table.Table, seed [32]byte, surplus int) []int64 {
	train, test := p.Split(usable)
	_, limit := p.Size()
	words := []int64{p.presenceWord(surplus)}
	for _, b := range p.atSurplus(surplus).blocks(state) {
		sum := make([]float64, b.scale.Length)
		b.add(sum, train, test, seed)
		words = appendEncoded(words, b.scale, sum, limit)
	}
	return words
}

// Take implements [Training].
func (p *Private) Take(state engine.State, sum []int64, helpers int) (engine.State, error) {
	next, _ := p.Next(state) // an error leaves no sum
	hospitals, surplus, err := p.attendance(sum, next.Length)
	if err != nil {
		return nil, err
	}

	round := p.atSurplus(surplus)
	round.helping = helpers
	sum = sum[1:]
	for _, b := range round.blocks(state) {
		state = b.apply(state, sum[:b.scale.Length], hospitals)
		sum = sum[b.scale.Length:]
	}
	return p.withLastSet(state, hospitals), nil
}

// eachPatient calls visit with the standardised columns and the outcomes of each of some patients, who are given by their rows.
func (p *Private) eachPatient(state engine.State, rows *table.Table, patients [][]int, visit func(own model.Design)) {
	x, outcomes := p.inputs(state, rows)
	for _, own := range patients {
		d := model.Design{X: model.NewMatrix(len(own), x.Cols)}
		for i, row := range own {
			copy(d.X.Data[i*x.Cols:], x.Data[row*x.Stride:][:x.Cols])
			d.Y = append(d.Y, outcomes[row])
		}
		visit(d)
	}
}

// gradientBlock sums the clipped gradients of a Poisson sample of the training patients, and takes a step. A patient's loss is the mean
// over the patient's rows.
func (p *Private) gradientBlock(state engine.State) block {
	add := func(sum []float64, train, _ *table.Table, seed [32]byte) {
		all := engine.RowsByPatient(train)
		sampled := make([]bool, train.Rows)
		for _, patient := range p.mechanism.Sample(seed, len(all)) {
			for _, row := range all[patient] {
				sampled[row] = true
			}
		}

		batch := train.Select(func(row int) bool { return sampled[row] })
		p.eachPatient(state, batch, engine.RowsByPatient(batch), func(own model.Design) {
			gradient := p.shape.Gradient(state[fit.KeyWeights], own.X, p.loss(nil, own.Y))
			for i := range gradient {
				gradient[i] /= float64(own.Rows())
			}
			p.gradient.Add(sum, gradient)
		})
	}

	apply := func(state engine.State, words []int64, hospitals int) engine.State {
		if p.isExhausted(state) {
			return state.With(keyStopped, 1)
		}

		total := make([]float64, len(words)) // estimates the sum over all training patients
		for i, word := range words {
			total[i] = p.gradient.Decode(word) / p.mechanism.Sampling
		}
		patients := trainingRows(state)
		next := p.descend(state, p.meanGradient(state[fit.KeyWeights], total, patients))
		if hasDiverged(next) {
			return state.With(keyDiverged, state.Scalar(keyRound))
		}
		return withNextRound(next, state.Scalar(keyRound), patients, float64(hospitals-p.helping))
	}

	return block{scale: p.gradient, add: add, apply: apply}
}

// metricsBlock averages the test patients' clipped metrics at the current weights. The number of hospitals tells test sets apart,
// since the number of patients is noisy.
func (p *Private) metricsBlock(state engine.State) block {
	add := func(sum []float64, _, test *table.Table, _ [32]byte) {
		p.eachPatient(state, test, engine.RowsByPatient(test), func(own model.Design) {
			e := p.evaluateScores(p.shape.Scores(state[fit.KeyWeights], own.X), own.Y, nil)
			p.metrics.AddPatient(sum, []float64{e[evalLoss] / e[evalPatients], e[evalNumerator] / e[evalDenominator]})
		})
	}

	apply := func(state engine.State, words []int64, hospitals int) engine.State {
		sums := make([]float64, evalLength)
		if means, count := p.metrics.Means(words, hospitals); !slices.ContainsFunc(means, math.IsNaN) {
			patients := float64(count)
			sums[evalPatients] = patients
			sums[evalDenominator] = patients
			sums[evalLoss] = means[0] * patients
			sums[evalNumerator] = means[1] * patients
		}
		return p.recordEvaluation(state, sums, make([]int, hospitals-p.helping)) // only the size of the set is known
	}

	return block{scale: p.metrics.Scale, add: add, apply: apply}
}

// risksBlock averages the chosen network's risks and the events over the test patients, to show the bias that clipping causes.
func (p *Private) risksBlock(state engine.State) block {
	add := func(sum []float64, _, test *table.Table, _ [32]byte) {
		p.eachPatient(state, test, engine.RowsByPatient(test), func(own model.Design) {
			var risk, event float64
			for i, score := range p.shape.Scores(p.chosen(state), own.X).Data {
				risk += model.Sigmoid(score)
				event += own.Y[i]
			}
			p.risks.AddPatient(sum, []float64{risk / float64(own.Rows()), event / float64(own.Rows())})
		})
	}

	apply := func(state engine.State, words []int64, hospitals int) engine.State {
		means, patients := p.risks.Means(words, hospitals)
		if slices.ContainsFunc(means, math.IsNaN) {
			return testRisks{hidden: true}.storeIn(state)
		}
		return testRisks{expected: means[0], observed: means[1], noise: p.risks.Noise(hospitals) / float64(patients)}.storeIn(state)
	}

	return block{scale: p.risks.Scale, add: add, apply: apply}
}

// SumName returns the [Network.ModelName] of the next sum, or "" before there are weights. A private training adds the phase.
func (n Network) SumName(state engine.State) string {
	switch {
	case n.Adaptive != nil:
		return adaptiveSumName(state)
	case state[fit.KeyWeights] == nil:
		return ""
	case !n.IsPrivate:
		return n.ModelName(state)
	}
	return fmt.Sprintf("%s-%d", n.ModelName(state), n.phase(state))
}
