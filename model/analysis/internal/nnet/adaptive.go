package nnet

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"consilium/model"
	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/privacy"
	"consilium/model/table"
)

// With adaptive = TRUE a private network needs no ranges and holds nobody back. Package adaptive fits a regression from beginning to end.
// A network with hidden layers takes only its features from there, is then trained by DP-SGD, and ends with a sum of its metrics.

const (
	// measureShare is the share of ρ for that last sum.
	measureShare = 0.05
	// adaptiveDecay is the weight decay of DP-SGD.
	adaptiveDecay = 1
)

// These are the values of a patient in that last sum.
const (
	measuredLoss   = iota
	measuredSecond // the accuracy, or the squared error
	measuredRisk
	measuredEvent
	measuredValues
)

// readAdaptive reads the options adaptive and revision, after all others.
func (n *Network) readAdaptive(c rcall.Call) error {
	o := rcall.Options{Call: c, Example: nnetExample}
	isAdaptive := o.Flag("adaptive")
	revision := o.Number("revision", 1, 1, 3, 1)
	if o.Has("revision") && !isAdaptive {
		o.Fail(c.Expr, "revision is for adaptive = TRUE: leave it out")
	}
	if o.Err != nil || !isAdaptive {
		return o.Err
	}

	tuning := slices.IndexFunc(optionNames, func(name string) bool {
		return o.Has(name) && !slices.Contains([]string{"adaptive", "revision", "hidden", "seed"}, name)
	})
	switch {
	case !n.IsPrivate:
		return c.Errorf("adaptive = TRUE is for a study with [privacy]: leave it out")
	case tuning >= 0:
		return c.Errorf("adaptive = TRUE chooses its own steps and holds nobody back: leave out %s, or adaptive", optionNames[tuning])
	case n.Rule.Metric != "":
		return c.Errorf("adaptive = TRUE has no test patients for the study's best and patience: leave them out, or adaptive")
	case !n.hasPlainInputs(c):
		return c.Errorf("adaptive = TRUE takes an intercept and plain variables: define other terms in the dictionary, or leave adaptive out")
	}

	n.Adaptive = &adaptive.Problem{Outcome: n.Outcome, Classes: max(1, n.countedClasses()), IsRevised: revision >= 2, BoundsHeaps: revision >= 3}
	for _, name := range n.Inputs() {
		n.Adaptive.Inputs = append(n.Adaptive.Inputs, c.Dictionary.Find(name))
	}
	n.Test = 0
	n.decay = adaptiveDecay
	if n.shape.Hidden == nil {
		n.Rounds = adaptive.Steps
	}
	return nil
}

// hasPlainInputs reports whether the right side of the formula only adds up variables of the dictionary.
func (n Network) hasPlainInputs(c rcall.Call) bool {
	for _, column := range n.Design.Columns {
		f := n.Design.Factors[column.Factors[0]]
		if len(column.Factors) > 1 || f.Applied != "" || f.Spline != "" || c.Dictionary.Find(f.Variable.Name) == nil {
			return false
		}
	}
	return n.Design.CellMeans == nil && !n.Design.ThroughOrigin
}

// Sums returns about how many sums the training takes.
func (n Network) Sums() int {
	switch {
	case n.Adaptive == nil: // besides its rounds, it has sums for the scales before them, and for the test after them
		return n.Rounds + 4
	case n.shape.Hidden == nil:
		return adaptive.Sums
	}
	return adaptive.ScalingSums + n.Rounds + 1
}

// isLayered reports whether DP-SGD has taken over from the fit.
func (n Network) isLayered(f adaptive.Fit) bool { return n.shape.Hidden != nil && f.IsScaled() }

// withFeatures returns the network with so many inputs.
func (n Network) withFeatures(features int) Network {
	n.shape.Inputs = features
	return n
}

// loadFit returns the fit in a state, and an error if a peer has supplied a state on which the training cannot go on.
func (n Network) loadFit(state engine.State) (adaptive.Fit, error) {
	f, err := n.Adaptive.Load(state)
	if err != nil {
		return f, err
	}

	isValid := len(state[keyCurve])%recordLength == 0 && (state[keyCurve] == nil || len(state[keyCurve]) > 0)
	if n.isLayered(f) {
		round := state.Scalar(keyRound)
		isValid = isValid && len(state[fit.KeyWeights]) == n.withFeatures(f.Features()).shape.Size() && trainingRows(state) > 0 &&
			round >= 1 && round <= float64(n.Rounds+1) && state[keyResumed] == nil && state[keySearch] == nil
	}
	if !isValid {
		return f, adaptive.ErrState
	}
	return f, nil
}

// sumNumber returns the number of the next sum, from 1, or 0 at the end.
func (n Network) sumNumber(state engine.State, f adaptive.Fit) int {
	switch {
	case f.Done(), state[keyMeasured] != nil, state[keyDiverged] != nil:
		return 0
	case n.isLayered(f):
		return adaptive.ScalingSums + int(state.Scalar(keyRound))
	}
	return f.Number
}

// adaptivePosition is Position for adaptive = TRUE.
func (p *Private) adaptivePosition(state engine.State, lastSet int) (number, _ int, err error) {
	f, err := p.loadFit(state)
	if err != nil {
		return 0, 0, err
	}

	return cmp.Or(p.sumNumber(state, f), p.Sums()+1), lastSet, nil
}

// AwaitsAll reports whether the next sum needs every hospital. Those before the first gradient do: they fix the features and their
// scales, which no later sum corrects.
func (p *Private) AwaitsAll(state engine.State) bool {
	number, _, err := p.Position(state)
	return err == nil && p.Adaptive != nil && p.Adaptive.Prepares(number)
}

// adaptivePhase is phase for adaptive = TRUE.
func (n Network) adaptivePhase(state engine.State) trainingPhase {
	f, err := n.loadFit(state)
	if err != nil {
		return phaseDone
	}

	switch number := n.sumNumber(state, f); {
	case number == 0:
		return phaseDone
	case number == n.Sums():
		return phaseEvaluate
	case n.isLayered(f), f.Step() > 0:
		return phaseStep
	}
	return phaseScales
}

// calibrateAdaptive returns the mechanism whose Setup is the share of ρ for all sums but those of DP-SGD.
func (n Network) calibrateAdaptive(s privacy.Settings) (*privacy.SGD, error) {
	if n.shape.Hidden == nil {
		s.Setup = 1
		return &privacy.SGD{Settings: s, Charge: privacy.Charge{Rho: privacy.Rho(s.Epsilon, s.Delta)}}, nil
	}

	s.Rounds = n.Rounds
	s.Setup = adaptive.ScalingShare + measureShare
	return privacy.Calibrate(s)
}

// shareScale returns the scale of a sum over all patients that costs a share of the study's ρ.
func (p *Private) shareScale(share float64, length int, norm float64) (privacy.Scale, error) {
	part := *p.Mechanism
	part.Charge.Rho = float64(part.Charge.Rho*share) / part.Setup
	return part.SetupScale(length, norm)
}

// gradientScale returns the scale of DP-SGD for so many features. As without adaptive, it clips at the usual norm of a row.
func (p *Private) gradientScale(features int) (privacy.Scale, error) {
	mechanism := *p.Mechanism
	mechanism.Clip = math.Sqrt(float64(1 + features))
	return mechanism.GradientScale(p.withFeatures(features).shape.Size())
}

// setAdaptiveScales makes sure that every sum has a scale at its largest length. p.setup gets the largest length and sensitivity of the
// fit's sums, and serves only Longest and Limit.
func (p *Private) setAdaptiveScales() (err error) {
	sums := adaptive.Sums
	if p.shape.Hidden != nil {
		sums = adaptive.ScalingSums
	}
	for number := 1; number <= sums; number++ {
		scale, err := p.shareScale(adaptive.Share(number), p.Adaptive.MaxLength(number), 1)
		if err != nil {
			return fmt.Errorf("epsilon = %v is too small for so many inputs and levels: raise it, or take fewer", p.Mechanism.Epsilon)
		}
		p.setup.Length = max(p.setup.Length, scale.Length)
		p.setup.Sensitivity = max(p.setup.Sensitivity, scale.Sensitivity)
	}
	if p.shape.Hidden == nil {
		return nil
	}

	if p.gradient, err = p.gradientScale(p.Adaptive.MaxFeatures()); err != nil {
		return err
	}
	p.metrics.Ranges = [][2]float64{measuredLoss: {0, maxLoss}, measuredSecond: {0, 1}, measuredRisk: {0, 1}, measuredEvent: {0, 1}}
	if p.Linear {
		p.metrics.Ranges[measuredSecond][1] = 2 * maxLoss
	}
	p.metrics.Scale, err = p.shareScale(measureShare, 2*measuredValues, math.Sqrt(measuredValues)) // each adds a pair of norm at most 1
	return err
}

// MinPatients returns the fewest patients with whom an adaptive training goes on after its count, if all hospitals attend.
func (p *Private) MinPatients() float64 {
	count, _ := p.withSurplus(p.Spare).shareScale(adaptive.Share(1), p.Adaptive.MaxLength(1), 1) // setAdaptiveScales has made this scale
	return p.Adaptive.RequiredPatients(count.Noise(p.Hospitals))
}

// adaptiveBlocks is blocks for adaptive = TRUE. The scales cannot fail, since no sum is longer than setAdaptiveScales has assumed.
func (p *Private) adaptiveBlocks(state engine.State) []block {
	f, err := p.loadFit(state)
	switch {
	case err != nil || p.sumNumber(state, f) == 0:
		return nil
	case !p.isLayered(f):
		return []block{p.fitBlock(f)}
	}

	layered := *p
	layered.Network = p.withFeatures(f.Features())
	layered.features = &f
	if p.sumNumber(state, f) == p.Sums() {
		return []block{layered.measureBlock(state)}
	}
	layered.gradient, _ = p.gradientScale(f.Features())
	return []block{layered.gradientBlock(state)}
}

// fitBlock is the next sum of the fit. Its scale depends on the state only through the sum's number and length, and clips to a norm of 1.
func (p *Private) fitBlock(f adaptive.Fit) block {
	sum := f.Next()
	scale, _ := p.shareScale(adaptive.Share(f.Number), sum.Length, 1)

	add := func(total []float64, rows, _ *table.Table, _ [32]byte) {
		sum.EachPatient(rows, func(vector []float64) { scale.Add(total, vector) })
	}

	apply := func(state engine.State, words []int64, hospitals int) engine.State {
		values := make([]float64, len(words))
		for i, word := range words {
			values[i] = scale.Decode(word)
		}
		next := sum.Learn(values, scale.Noise(hospitals), hospitals)

		patients := math.Round(next.Patients())
		state = next.StoreIn(state).With(engine.KeyRows, patients).With(engine.KeyStrata, float64(next.Hospitals()))
		switch {
		case f.Step() > 0:
			return withNextRound(state, float64(f.Step()), patients, float64(hospitals))
		case p.isLayered(next):
			return p.startLayers(state, next).With(keyRound, 1)
		case next.Step() == 1:
			return state.With(keyRound, 1)
		}
		return state
	}

	return block{scale, add, apply}
}

// startLayers returns the state from which DP-SGD starts.
func (n Network) startLayers(state engine.State, f adaptive.Fit) engine.State {
	var classes []float64
	if !n.Linear {
		classes = f.ClassCounts()
	}
	weights := n.withFeatures(f.Features()).initialWeights(&model.Standardiser{}, classes)
	return state.With(fit.KeyWeights, weights...).With(fit.KeyMoments, f.Patients())
}

// measureBlock averages the clipped metrics of the trained network over all patients.
func (p *Private) measureBlock(state engine.State) block {
	add := func(sum []float64, rows, _ *table.Table, _ [32]byte) {
		p.eachPatient(state, rows, engine.RowsByPatient(rows), func(own model.Design) {
			scores := p.shape.Scores(state[fit.KeyWeights], own.X)
			values := make([]float64, measuredValues)
			if p.isBinary() {
				for i, score := range scores.Data {
					values[measuredRisk] += model.Sigmoid(score) / float64(own.Rows())
					values[measuredEvent] += own.Y[i] / float64(own.Rows())
				}
			}

			e := p.evaluateScores(scores, own.Y, nil)
			values[measuredLoss] = e[evalLoss] / e[evalPatients]
			values[measuredSecond] = e[evalNumerator] / e[evalDenominator]
			p.metrics.AddPatient(sum, values)
		})
	}

	apply := func(state engine.State, words []int64, hospitals int) engine.State {
		means, _ := p.metrics.Means(words, hospitals)
		if slices.ContainsFunc(means, math.IsNaN) { // the noise hides them
			return state.With(keyMeasured, 0)
		}
		return state.With(keyMeasured, means...)
	}

	return block{p.metrics.Scale, add, apply}
}
