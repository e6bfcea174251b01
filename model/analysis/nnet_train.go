package analysis

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/blas/blas64"

	"consilium/internal/curve"
	"consilium/model/internal/neural"
	"consilium/model/table"
)

// trainingPhase says what a network's next sum is for.
type trainingPhase int

const (
	phaseScales      trainingPhase = iota // rough centres and spreads
	phaseStandardise                      // means and standard deviations of the scaled columns
	phaseShares                           // no sum: the training runs on secret shares
	phaseStep                             // a gradient, and the evaluation of the weights at which it is taken
	phaseEvaluate                         // the evaluation of the last weights
	phaseMoments                          // moments of the chosen model's test scores, or of the test outcomes
	phaseRanks                            // the counts for AUC and calibration
	phaseDone
)

func (n network) phase(state State) trainingPhase {
	switch {
	case state["moments"] == nil:
		return phaseScales
	case n.refusal(state) != "":
		return phaseDone
	case state["weights"] == nil:
		return phaseStandardise
	case state["stopped"] == nil && int(state.scalar("round")) <= n.rounds:
		if n.onShares {
			return phaseShares
		}
		return phaseStep
	case n.test == 0:
		return phaseDone
	case state["tested"] == nil && !n.isEvaluated(state):
		return phaseEvaluate
	case !n.hasPlainOutcome():
		return phaseDone
	case state["tested"] == nil:
		return phaseMoments
	case n.linear || len(state["tested"]) != 4 || hasRanking(state):
		return phaseDone
	}
	return phaseRanks
}

// stepLength is that of a training round: the hospitals, their patients, the gradient, and the evaluation.
func (n network) stepLength() int { return 2 + n.shape.Size() + n.evaluationLength() }

// Step returns the sum of the current phase.
func (n network) Step(state State) Step {
	onTraining := func(length int, local func(train *table.Table) []float64, apply func(State, []float64) (State, error)) Step {
		return Step{Len: length, Local: local, Apply: apply}.over(n.trainingSet)
	}

	switch n.phase(state) {
	case phaseScales:
		return onTraining(1+2*len(n.spans()), n.roughMoments, takeScales)
	case phaseStandardise:
		step, _ := n.program.Next(n.program.Start())
		return onTraining(step.Length, func(train *table.Table) []float64 { return n.programUpdate(state, train) }, n.takeStandardiser)
	case phaseStep:
		return Step{Len: n.stepLength(), Apply: n.takeStep, Local: func(rows *table.Table) []float64 {
			train, test := n.split(rows)
			return slices.Concat([]float64{indicator(train.Rows > 0)}, n.update(state, train), n.evaluate(state, test))
		}}
	}

	return n.testStep(state).over(n.testSet)
}

// testStep returns the next sum over the test patients, after the training.
func (n network) testStep(state State) Step {
	switch n.phase(state) {
	case phaseEvaluate:
		local := func(test *table.Table) []float64 { return n.evaluate(state, test) }
		return Step{Len: n.evaluationLength(), Local: local, Apply: n.takeEvaluation}
	case phaseMoments:
		return Step{Len: 3, Local: func(test *table.Table) []float64 { return n.testMoments(state, test) }, Apply: n.takeMoments}
	case phaseRanks:
		return rankingStep(n.ranks(state), state, func(test *table.Table) (scores, outcomes []float64) { return n.predict(state, test) })
	}
	return Step{}
}

func (n network) trainingSet(rows *table.Table) *table.Table {
	train, _ := n.split(rows)
	return train
}

func (n network) testSet(rows *table.Table) *table.Table {
	_, test := n.split(rows)
	return test
}

func (n network) roughMoments(train *table.Table) []float64 {
	return append([]float64{float64(train.Rows)}, n.moments(train)...)
}

func takeScales(state State, sum []float64) (State, error) {
	if checkCounts(sum[:1]) != nil || sum[0] == 0 {
		return nil, errBadSum
	}
	return state.with("moments", sum...), nil
}

// update returns the number of patients, and their summed gradient or their weighted change of the weights.
func (n network) update(state State, train *table.Table) []float64 {
	if n.usesProgram() {
		return n.programUpdate(state, train)
	}

	x, outcomes := n.inputs(state, train)
	return append([]float64{float64(train.Rows)}, n.shape.Gradient(state["weights"], x, n.loss(train, outcomes))...)
}

func (n network) programUpdate(state State, train *table.Table) []float64 {
	current := n.modelState(state)
	update, err := n.program.Update(current, n.dataset(state, train), nil)
	if err != nil { // more patients than the program takes; Encode refuses NaN
		step, _ := n.program.Next(current)
		return slices.Repeat([]float64{math.NaN()}, step.Length)
	}
	return update
}

// inputs returns the standardised columns after a column of ones, and the scaled outcomes.
func (n network) inputs(state State, rows *table.Table) (x blas64.General, outcomes []float64) {
	d := n.modelState(state).Standardiser.Design(n.dataset(state, rows))
	return d.X, d.Y
}

func (n network) loss(rows *table.Table, outcomes []float64) neural.Loss {
	switch {
	case n.linear:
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
func (n network) takeStandardiser(state State, sum []float64) (State, error) {
	current, err := n.program.Apply(n.program.Start(), sum)
	if err != nil {
		return nil, err
	}

	weights, first := n.shape.Start(n.seed), n.shape.Layers()[0]
	for _, j := range current.Standardiser.Constant() {
		for unit := range first.Units {
			weights[unit*(first.Inputs+1)+1+j] = 0
		}
	}

	state = state.with("mean", current.Standardiser.Mean...).with("sd", current.Standardiser.SD...)
	return state.with("weights", weights...).with("round", 1).with("trained", 0), nil
}

// maxWeight is beyond what columns of unit spread lead to. A training that gets there would go on until a hospital's part could not
// be encoded, and all questions would wait for it.
const maxWeight = 100

// takeStep records the evaluation of the current weights, and moves them unless the training stops early.
func (n network) takeStep(state State, sum []float64) (State, error) {
	hospitals, update, evaluation := sum[0], sum[1:2+n.shape.Size()], sum[2+n.shape.Size():]
	patients := update[0]
	if checkCounts([]float64{hospitals, patients}) != nil || patients == 0 {
		return nil, errBadSum
	}

	state, err := n.takeEvaluation(state, evaluation)
	if err != nil {
		return nil, err
	}
	if n.rule.Exhausted(curve.SearchOf(state["search"])) {
		return state.with("stopped", 1), nil
	}

	next, err := n.descend(state, update)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(next["weights"], func(w float64) bool { return !(math.Abs(w) <= maxWeight) }) {
		return state.with("diverged", state.scalar("round")), nil
	}
	return withNextRound(next, state.scalar("round"), patients, hospitals), nil
}

// descend returns what is known with the weights after a summed update.
func (n network) descend(state State, update []float64) (State, error) {
	if n.usesProgram() {
		current, err := n.program.Apply(n.modelState(state), update)
		return state.with("weights", current.Weights...), err
	}

	weights, gradient := state["weights"], slices.Clone(update[1:])
	n.shape.AddDecay(gradient, weights, n.decay)
	gradient = scaledVector(1/update[0], gradient)
	if !n.adam {
		return state.with("weights", subtract(weights, scaledVector(n.rate, gradient))...), nil
	}

	adam := neural.Adam{First: state["adam first"], Second: state["adam second"], Steps: int(state.scalar("round")) - 1}
	adam, weights = adam.Step(weights, gradient, n.rate)
	return state.with("weights", weights...).with("adam first", adam.First...).with("adam second", adam.Second...), nil
}
