package nnet

import (
	"slices"

	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/rcall"
)

// With adaptive = TRUE a private network needs no ranges and holds nobody back. Package adaptive fits it from beginning to end.

// Revision is that of the current method. Calls with an earlier one, or with none, are retired: see stored_adaptive.go.
const Revision = adaptive.Revision

// readAdaptive reads the options adaptive and revision, after all others.
func (n *Network) readAdaptive(c rcall.Call) error {
	o := rcall.Options{Call: c, Example: nnetExample}
	isAdaptive := o.Flag("adaptive")
	revision := int(o.Number("revision", 1, 1, Revision, 1))
	if o.Has("revision") && !isAdaptive {
		o.Fail(c.Expr, "revision is for adaptive = TRUE: leave it out")
	}
	if o.Err != nil || !isAdaptive {
		return o.Err
	}

	problem := adaptive.Problem{Outcome: n.Outcome, Classes: max(1, n.countedClasses()), Revision: revision}
	if n.time != nil {
		problem.Time, problem.Classes = n.time, 2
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
	case n.time != nil && n.shape.Hidden != nil:
		return c.Errorf("adaptive = TRUE has no hidden units for a survival time: leave out hidden")
	case len(n.shape.Hidden) > 1 && !problem.IsPlain():
		return c.Errorf("adaptive = TRUE chooses the units of one hidden layer: write hidden = 8, or leave adaptive out")
	case !n.hasPlainInputs(c):
		return c.Errorf("adaptive = TRUE takes an intercept and plain variables: define other terms in the dictionary, or leave adaptive out")
	}

	n.Adaptive = &problem
	for _, name := range n.Inputs() {
		n.Adaptive.Inputs = append(n.Adaptive.Inputs, c.Dictionary.Find(name))
	}
	n.Test = 0
	if !n.isLayered() {
		n.Rounds = adaptive.Steps
	}
	if revision < Revision {
		n.Retired = errRetiredRevision
	}
	if n.shape.Hidden != nil && !n.isLayered() {
		n.Adaptive.Curves = n.shape.Hidden[0]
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
	if n.Adaptive != nil {
		return n.Adaptive.Sums()
	}
	return n.Rounds + 4 // besides its rounds, it has sums for the scales before them, and for the test after them
}

// loadFit returns the fit in a state, and an error if a peer has supplied a state on which the training cannot go on.
func (n Network) loadFit(state engine.State) (adaptive.Fit, error) {
	f, err := n.Adaptive.Load(state)
	if err != nil {
		return f, err
	}

	isValid := len(state[keyCurve])%recordLength == 0 && (state[keyCurve] == nil || len(state[keyCurve]) > 0)
	if !isValid || !n.fitsLayers(state, f) {
		return f, adaptive.ErrState
	}
	return f, nil
}

// sumNumber returns the number of the next sum, from 1, or 0 at the end.
func (n Network) sumNumber(state engine.State, f adaptive.Fit) int {
	if f.Done() || n.hasFinishedLayers(state) {
		return 0
	}
	return f.Number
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
	case n.Adaptive.Prepares(number):
		return phaseScales
	case f.Step() > 0:
		return phaseStep
	}
	return phaseEvaluate
}
