package nnet

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/blas/blas64"

	"consilium/internal/base/curve"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/internal/neural"
	"consilium/model/table"
)

// trainingPhase says what a network's next sum is for.
type trainingPhase int

const (
	phaseScales      trainingPhase = iota // rough means and standard deviations
	phaseStandardise                      // means and standard deviations of the scaled columns
	phaseShares                           // no sum: the training runs on secret shares
	phaseStep                             // a gradient, and the evaluation of the weights at which it is taken
	phaseEvaluate                         // the evaluation of the last weights
	phaseMoments                          // moments of the chosen model's test scores, or of the test outcomes
	phaseRanks                            // the counts for AUC and calibration
	phaseDone
)

func (n Network) phase(state engine.State) trainingPhase {
	switch {
	case state[fit.KeyMoments] == nil:
		return phaseScales
	case n.refusal(state) != "":
		return phaseDone
	case state[fit.KeyWeights] == nil:
		return phaseStandardise
	case state[keyStopped] == nil && int(state.Scalar(keyRound)) <= n.Rounds:
		if n.OnShares {
			return phaseShares
		}
		return phaseStep
	case n.Test == 0:
		return phaseDone
	case state[keyTested] == nil && !n.isEvaluated(state):
		return phaseEvaluate
	case !n.hasPlainOutcome():
		return phaseDone
	case state[keyTested] == nil:
		return phaseMoments
	case n.Linear || len(state[keyTested]) != 4 || fit.HasRanking(state):
		return phaseDone
	}
	return phaseRanks
}

// StepLength returns the length of a training round's sum: the hospitals, their patients, the gradient and the evaluation.
func (n Network) StepLength() int { return 2 + n.shape.Size() + n.evaluationLength() }

// Step returns the sum of the current phase.
func (n Network) Step(state engine.State) engine.Step {
	onTraining := func(length int, local func(train *table.Table) []float64,
		apply func(engine.State, []float64) (engine.State, error)) engine.Step {
		return engine.Step{Len: length, Local: local, Apply: apply}.Over(n.trainingSet)
	}

	switch n.phase(state) {
	case phaseScales:
		return onTraining(1+2*len(n.Spans()), n.roughMoments, takeScales)
	case phaseStandardise:
		step, _ := n.Program.Next(n.Program.Start())
		return onTraining(step.Length, func(train *table.Table) []float64 { return n.programUpdate(state, train) }, n.takeStandardiser)
	case phaseStep:
		return engine.Step{Len: n.StepLength(), Apply: n.takeStep, Local: func(rows *table.Table) []float64 {
			train, test := n.Split(rows)
			return slices.Concat([]float64{num.Indicator(train.Rows > 0)}, n.update(state, train), n.evaluate(state, test))
		}}
	}

	return n.testStep(state).Over(n.testSet)
}

// testStep returns the next sum over the test patients, after the training.
func (n Network) testStep(state engine.State) engine.Step {
	switch n.phase(state) {
	case phaseEvaluate:
		local := func(test *table.Table) []float64 { return n.evaluate(state, test) }
		return engine.Step{Len: n.evaluationLength(), Local: local, Apply: n.takeEvaluation}
	case phaseMoments:
		return engine.Step{Len: 3, Local: func(test *table.Table) []float64 { return n.testMoments(state, test) }, Apply: n.takeMoments}
	case phaseRanks:
		return fit.RankingStep(n.ranks(state), state, func(test *table.Table) (scores, outcomes []float64) {
			return n.predict(state, test)
		})
	}
	return engine.Step{}
}

func (n Network) trainingSet(rows *table.Table) *table.Table {
	train, _ := n.Split(rows)
	return train
}

func (n Network) testSet(rows *table.Table) *table.Table {
	_, test := n.Split(rows)
	return test
}

func (n Network) roughMoments(train *table.Table) []float64 {
	return append([]float64{float64(train.Rows)}, n.Moments(train)...)
}

func takeScales(state engine.State, sum []float64) (engine.State, error) {
	if engine.CheckCounts(sum[:1]) != nil || sum[0] == 0 {
		return nil, engine.ErrBadSum
	}
	return state.With(fit.KeyMoments, sum...), nil
}

// update returns the number of patients, and their summed gradient or their weighted change of the weights.
func (n Network) update(state engine.State, train *table.Table) []float64 {
	if n.usesProgram() {
		return n.programUpdate(state, train)
	}

	x, outcomes := n.inputs(state, train)
	return append([]float64{float64(train.Rows)}, n.shape.Gradient(state[fit.KeyWeights], x, n.loss(train, outcomes))...)
}

func (n Network) programUpdate(state engine.State, train *table.Table) []float64 {
	current := n.modelState(state)
	update, err := n.Program.Update(current, n.Dataset(state, train), nil)
	if err != nil { // more patients than the program takes; Encode refuses NaN
		step, _ := n.Program.Next(current)
		return slices.Repeat([]float64{math.NaN()}, step.Length)
	}
	return update
}

// inputs returns the standardised columns after a column of ones, and the scaled outcomes.
func (n Network) inputs(state engine.State, rows *table.Table) (x blas64.General, outcomes []float64) {
	d := n.modelState(state).Standardiser.Design(n.Dataset(state, rows))
	return d.X, d.Y
}

func (n Network) loss(rows *table.Table, outcomes []float64) neural.Loss {
	switch {
	case n.Linear:
		return neural.SquaredError(outcomes)
	case n.time != nil:
		return neural.Cox(rows.Columns[n.time.Name], outcomes)
	case n.classes() != nil:
		return neural.CrossEntropy(outcomes)
	}
	return neural.Logistic(outcomes)
}

// takeStandardiser stores the means and standard deviations, and the initial weights. Those of a constant column are 0: nothing is
// learned from it, and new patients in whom it varies must not be judged by chance.
func (n Network) takeStandardiser(state engine.State, sum []float64) (engine.State, error) {
	current, err := n.Program.Apply(n.Program.Start(), sum)
	if err != nil {
		return nil, err
	}

	weights, first := n.shape.Start(n.seed), n.shape.Layers()[0]
	for _, j := range current.Standardiser.Constant() {
		for unit := range first.Units {
			weights[unit*(first.Inputs+1)+1+j] = 0
		}
	}

	state = state.With(keyMean, current.Standardiser.Mean...).With(keySD, current.Standardiser.SD...)
	return state.With(fit.KeyWeights, weights...).With(keyRound, 1).With(keyTrained, 0), nil
}

// maxWeight is beyond what columns of unit spread lead to. A training that gets there would go on until a hospital's part could not
// be encoded, and all questions would wait for it.
const maxWeight = 100

// takeStep records the evaluation of the current weights, and moves them unless the training stops early.
func (n Network) takeStep(state engine.State, sum []float64) (engine.State, error) {
	hospitals, update, evaluation := sum[0], sum[1:2+n.shape.Size()], sum[2+n.shape.Size():]
	patients := update[0]
	if engine.CheckCounts([]float64{hospitals, patients}) != nil || patients == 0 {
		return nil, engine.ErrBadSum
	}

	state, err := n.takeEvaluation(state, evaluation)
	if err != nil {
		return nil, err
	}
	if n.Rule.Exhausted(curve.SearchOf(state[keySearch])) {
		return state.With(keyStopped, 1), nil
	}

	next, err := n.descend(state, update)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(next[fit.KeyWeights], func(w float64) bool { return !(math.Abs(w) <= maxWeight) }) {
		return state.With(keyDiverged, state.Scalar(keyRound)), nil
	}
	return withNextRound(next, state.Scalar(keyRound), patients, hospitals), nil
}

// descend returns what is known with the weights after a summed update.
func (n Network) descend(state engine.State, update []float64) (engine.State, error) {
	if n.usesProgram() {
		current, err := n.Program.Apply(n.modelState(state), update)
		return state.With(fit.KeyWeights, current.Weights...), err
	}

	weights, gradient := state[fit.KeyWeights], slices.Clone(update[1:])
	n.shape.AddDecay(gradient, weights, n.decay)
	gradient = num.Multiple(1/update[0], gradient)
	if !n.adam {
		return state.With(fit.KeyWeights, num.Subtract(weights, num.Multiple(n.rate, gradient))...), nil
	}

	adam := neural.Adam{First: state[keyAdamFirst], Second: state[keyAdamSecond], Steps: int(state.Scalar(keyRound)) - 1}
	adam, weights = adam.Step(weights, gradient, n.rate)
	return state.With(fit.KeyWeights, weights...).With(keyAdamFirst, adam.First...).With(keyAdamSecond, adam.Second...), nil
}
