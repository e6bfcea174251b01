package nnet

import (
	"fmt"
	"math"
	"slices"

	"consilium/model"
	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/privacy"
	"consilium/model/table"
)

// Private trains a network by DP-SGD, or as adaptive.go describes. It takes the place of [Network.Step], and keeps its state under the
// same keys, so that its curve, models and answer are read as those of any other. Every number in that state is a function of noisy sums.
type Private struct {
	Network
	Mechanism *privacy.SGD
	Hospitals int // in the federation
	Spare     int // how many of them the smallest set lacks, for which Mechanism is calibrated
	Helping   int // how many of those in the sum that is taken have no patients, and have only added noise

	Nominator Nominator
	Cache     *adaptive.RowCache // of the same member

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

// Calibrate finds the noise of a network that was read with differential privacy. The settings give ε, δ and the number of noises.
func (n Network) Calibrate(s privacy.Settings, hospitals int) (_ *Private, err error) {
	p := &Private{Network: n, Hospitals: hospitals}
	if n.Adaptive != nil {
		p.Mechanism, err = n.calibrateAdaptive(s)
	} else {
		s.Rounds = n.Rounds
		s.Sampling = n.sampling
		s.Clip = n.clip
		s.Setup = setupShare
		p.Mechanism, err = privacy.Calibrate(s)
	}
	if err != nil {
		return nil, err
	}

	return p, p.setScales()
}

// setScales derives the scales of all sums from the mechanism.
func (p *Private) setScales() (err error) {
	if p.Adaptive != nil {
		return p.setAdaptiveScales()
	}

	if p.setup, err = p.Mechanism.SetupScale(p.setupSize()); err != nil {
		return err
	}
	if p.gradient, err = p.Mechanism.GradientScale(p.shape.Size()); err != nil {
		return err
	}

	// The second metric is an accuracy, or a squared error, which is twice the loss.
	second := [2]float64{0, 1}
	if p.Linear {
		second[1] = 2 * maxLoss
	}
	// Both kinds of test sums are scaled for the budget that they share: maxEvaluations sums of metrics, and one of risks.
	if p.metrics, err = p.Mechanism.Metrics([][2]float64{{0, maxLoss}, second}, maxEvaluations+1); err != nil {
		return err
	}
	p.risks, err = p.Mechanism.Metrics([][2]float64{{0, 1}, {0, 1}}, maxEvaluations+1)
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
	// words, unless nil, takes the place of add. It returns words that have their own noise, and must get no other.
	words func(rows *table.Table) []int64
	// apply returns the state after the noisy sum of so many hospitals.
	apply func(state engine.State, sum []int64, hospitals int) engine.State
}

// blocks returns the parts of the next sum, or nil at the end. They do not depend on any hospital's patients.
func (p *Private) blocks(state engine.State) []block {
	if p.Adaptive != nil {
		return p.adaptiveBlocks(state)
	}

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

// presenceWord returns the first word of a hospital's vector: presenceUnit·(1 + (Hospitals+1)·(1+surplus)). In units, the sum over c
// hospitals has the two digits c and c·(1+surplus) in base Hospitals+1. The protocol makes both public anyway. The surplus is
// explained at withSurplus; release 0.4.0 had none, and wrote presenceUnit.
func (p *Private) presenceWord(surplus int) int64 {
	return p.presenceUnit() * int64(1+(p.Hospitals+1)*(1+surplus))
}

// presenceUnit is more than twice the largest noise of all hospitals together, so that rounding to it removes the noise.
func (p *Private) presenceUnit() int64 { return 2*privacy.Most*int64(p.Hospitals) + 2 }

// attendance decodes the first word of a sum. The surplus is −1 if the sum has an update of release 0.4.0.
func (p *Private) attendance(word int64) (hospitals, surplus int, err error) {
	units := (word + p.presenceUnit()/2) / p.presenceUnit()
	count := units % int64(p.Hospitals+1)
	levels := units / int64(p.Hospitals+1)
	// levels is count·(1+surplus), so it is a multiple of count, and the surplus is below count. Updates of release 0.4.0 add nothing to
	// it.
	if count < 1 || levels > count*count || levels > count && levels%count != 0 {
		return 0, 0, engine.ErrBadSum
	}
	return int(count), int(levels/count) - 1, nil
}

// withSurplus returns the training as in a round that has the noise of surplus more hospitals than the study is sure of. Its words are
// finer, so that the same noise weighs less.
func (p *Private) withSurplus(surplus int) *Private {
	raised := *p
	mechanism := *p.Mechanism
	mechanism.Noises += surplus
	raised.Mechanism = &mechanism
	if raised.setScales() != nil { // a scale fails only if it is too coarse, and these are finer than those of p
		panic("nnet: a negative surplus")
	}
	return &raised
}

// Position returns the number, from 1, of the next sum among those that the training is charged for, and the number of hospitals in
// the sum before it, or 0 if that is unknown.
func (p *Private) Position(state engine.State) (number, lastSet int, err error) {
	lastSet = max(0, min(int(state.Scalar(keyLastSet)), p.Hospitals))
	if p.Adaptive != nil {
		return p.adaptivePosition(state, lastSet)
	}

	// The order is fixed: the scales, the rounds, the last evaluation, and the risks.
	switch p.phase(state) {
	case phaseScales:
		number = 1
	case phaseStep:
		round := state.Scalar(keyRound)
		if !(round >= 1 && round <= float64(p.Rounds)) {
			return 0, 0, fmt.Errorf("the state is at round %v of a training that has %d rounds", round, p.Rounds)
		}
		number = 1 + int(round)
	case phaseEvaluate:
		number = p.Rounds + 2
	default:
		number = p.Rounds + 3
	}
	return number, lastSet, nil
}

// Length returns the number of words in the next sum, or 0 at the end.
func (p *Private) Length(state engine.State) (length int) {
	for _, b := range p.blocks(state) {
		length += b.scale.Length
	}

	// Every sum begins with the presence word.
	return length + min(1, length)
}

// Longest returns the largest length of any sum. With adaptive = TRUE, further levels and heaps can exceed it.
func (p *Private) Longest() int { return 1 + max(p.setup.Length, p.metrics.Length+p.gradient.Length) }

// Limit returns the largest magnitude of a hospital's word, with its noise, at any surplus.
func (p *Private) Limit() int64 {
	return max(p.setup.Limit(), p.gradient.Limit(), p.metrics.Limit(), p.risks.Limit(), p.presenceWord(p.Hospitals)+privacy.Most,
		p.nominationsLimit())
}

// Add returns a hospital's words without their noise, for a round with a surplus. The seed draws the batch.
func (p *Private) Add(state engine.State, usable *table.Table, seed [32]byte, surplus int) []int64 {
	train, test := p.Split(usable)
	words := []int64{p.presenceWord(surplus)}
	most := p.Limit() - privacy.Most
	for _, b := range p.withSurplus(surplus).blocks(state) {
		if b.words != nil {
			return append(words, b.words(train)...)
		}

		sum := make([]float64, b.scale.Length)
		b.add(sum, train, test, seed)
		for _, word := range b.scale.Encode(sum) { // a finer scale has a higher limit; saturating brings two sums no further apart
			words = append(words, max(-most, min(most, word)))
		}
	}
	return words
}

// Take returns the state after a noisy sum.
func (p *Private) Take(state engine.State, sum []int64) (engine.State, error) {
	if len(sum) == 0 || len(sum) != p.Length(state) {
		return nil, engine.ErrBadSum
	}
	hospitals, surplus, err := p.attendance(sum[0])
	if err != nil {
		return nil, err
	}

	sum = sum[1:]
	for _, b := range p.withSurplus(max(0, surplus)).blocks(state) {
		state = b.apply(state, sum[:b.scale.Length], hospitals)
		sum = sum[b.scale.Length:]
	}
	if surplus >= 0 { // otherwise the state has to equal that of a hospital which has finished the round under release 0.4.0
		state = state.With(keyLastSet, float64(hospitals)).With(keyEpsilon, p.Mechanism.Epsilon, p.Mechanism.Delta)
	}
	return state, nil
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
		for _, patient := range p.Mechanism.Sample(seed, len(all)) {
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
			total[i] = p.gradient.Decode(word) / p.Mechanism.Sampling
		}
		patients := trainingRows(state)
		next := p.descend(state, p.meanGradient(state[fit.KeyWeights], total, patients))
		if hasDiverged(next) {
			return state.With(keyDiverged, state.Scalar(keyRound))
		}
		return withNextRound(next, state.Scalar(keyRound), patients, float64(hospitals-p.Helping))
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
		return p.recordEvaluation(state, sums, make([]int, hospitals-p.Helping)) // only the size of the set is known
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
