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

func (n network) phase(known State) trainingPhase {
	switch {
	case known["moments"] == nil:
		return phaseScales
	case n.refusal(known) != "":
		return phaseDone
	case known["weights"] == nil:
		return phaseStandardise
	case known["stopped"] == nil && int(known.one("round")) <= n.rounds:
		if n.onShares {
			return phaseShares
		}
		return phaseStep
	case n.test == 0:
		return phaseDone
	case known["tested"] == nil && !n.isEvaluated(known):
		return phaseEvaluate
	case !n.hasPlainOutcome():
		return phaseDone
	case known["tested"] == nil:
		return phaseMoments
	case n.linear || len(known["tested"]) != 4 || ranked(known):
		return phaseDone
	}
	return phaseRanks
}

// stepLength is that of a training round: the hospitals, their patients, the gradient, and the evaluation.
func (n network) stepLength() int { return 2 + n.shape.Size() + n.evaluationLength() }

// Step returns the sum of the current phase.
func (n network) Step(known State) Step {
	onTraining := func(length int, local func(train *table.Table) []float64, apply func(State, []float64) (State, error)) Step {
		return Step{Len: length, Local: local, Apply: apply}.over(n.trainingSet)
	}

	switch n.phase(known) {
	case phaseScales:
		return onTraining(1+2*len(n.spans()), n.roughMoments, takeScales)
	case phaseStandardise:
		step, _ := n.program.Next(n.program.Start())
		return onTraining(step.Length, func(train *table.Table) []float64 { return n.programUpdate(known, train) }, n.takeStandardiser)
	case phaseStep:
		return Step{Len: n.stepLength(), Apply: n.takeStep, Local: func(rows *table.Table) []float64 {
			train, test := n.split(rows)
			return slices.Concat([]float64{number(train.Rows > 0)}, n.update(known, train), n.evaluate(known, test))
		}}
	}

	return n.testStep(known).over(n.testSet)
}

// testStep returns the next sum over the test patients, after the training.
func (n network) testStep(known State) Step {
	switch n.phase(known) {
	case phaseEvaluate:
		local := func(test *table.Table) []float64 { return n.evaluate(known, test) }
		return Step{Len: n.evaluationLength(), Local: local, Apply: n.takeEvaluation}
	case phaseMoments:
		return Step{Len: 3, Local: func(test *table.Table) []float64 { return n.testMoments(known, test) }, Apply: n.takeMoments}
	case phaseRanks:
		return rankingStep(n.ranks(known), known, func(test *table.Table) (scores, outcomes []float64) { return n.predict(known, test) })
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

func takeScales(known State, sum []float64) (State, error) {
	if counts(sum[:1]) != nil || sum[0] == 0 {
		return nil, errSum
	}
	return known.with("moments", sum...), nil
}

// update returns the number of patients, and their summed gradient or their weighted change of the weights.
func (n network) update(known State, train *table.Table) []float64 {
	if n.usesProgram() {
		return n.programUpdate(known, train)
	}

	x, outcomes := n.inputs(known, train)
	return append([]float64{float64(train.Rows)}, n.shape.Gradient(known["weights"], x, n.loss(train, outcomes))...)
}

func (n network) programUpdate(known State, train *table.Table) []float64 {
	state := n.state(known)
	update, err := n.program.Update(state, n.dataset(known, train), nil)
	if err != nil { // more patients than the program takes; Encode refuses NaN
		step, _ := n.program.Next(state)
		return slices.Repeat([]float64{math.NaN()}, step.Length)
	}
	return update
}

// inputs returns the standardised columns after a column of ones, and the scaled outcomes.
func (n network) inputs(known State, rows *table.Table) (x blas64.General, outcomes []float64) {
	design := n.state(known).Standardiser.Design(n.dataset(known, rows))
	return design.X, design.Y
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
func (n network) takeStandardiser(known State, sum []float64) (State, error) {
	state, err := n.program.Apply(n.program.Start(), sum)
	if err != nil {
		return nil, err
	}

	weights, first := n.shape.Start(n.seed), n.shape.Layers()[0]
	for _, j := range state.Standardiser.Constant() {
		for unit := range first.Units {
			weights[unit*(first.Inputs+1)+1+j] = 0
		}
	}

	known = known.with("mean", state.Standardiser.Mean...).with("sd", state.Standardiser.SD...)
	return known.with("weights", weights...).with("round", 1).with("trained", 0), nil
}

// maxWeight is beyond what columns of unit spread lead to. A training that gets there would go on until a hospital's part could not
// be encoded, and all questions would wait for it.
const maxWeight = 100

// takeStep records the evaluation of the current weights, and moves them unless the training stops early.
func (n network) takeStep(known State, sum []float64) (State, error) {
	hospitals, update, evaluation := sum[0], sum[1:2+n.shape.Size()], sum[2+n.shape.Size():]
	patients := update[0]
	if counts([]float64{hospitals, patients}) != nil || patients == 0 {
		return nil, errSum
	}

	known, err := n.takeEvaluation(known, evaluation)
	if err != nil {
		return nil, err
	}
	if n.rule.Exhausted(curve.SearchOf(known["search"])) {
		return known.with("stopped", 1), nil
	}

	next, err := n.step(known, update)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(next["weights"], func(w float64) bool { return !(math.Abs(w) <= maxWeight) }) {
		return known.with("diverged", known.one("round")), nil
	}
	return withNextRound(next, known.one("round"), patients, hospitals), nil
}

// step returns what is known with the weights after a summed update.
func (n network) step(known State, update []float64) (State, error) {
	if n.usesProgram() {
		state, err := n.program.Apply(n.state(known), update)
		return known.with("weights", state.Weights...), err
	}

	weights, gradient := known["weights"], slices.Clone(update[1:])
	n.shape.AddDecay(gradient, weights, n.decay)
	gradient = multiple(1/update[0], gradient)
	if !n.adam {
		return known.with("weights", minus(weights, multiple(n.rate, gradient))...), nil
	}

	adam := neural.Adam{First: known["adam first"], Second: known["adam second"], Steps: int(known.one("round")) - 1}
	adam, weights = adam.Step(weights, gradient, n.rate)
	return known.with("weights", weights...).with("adam first", adam.First...).with("adam second", adam.Second...), nil
}
