package main

import (
	"strconv"
	"strings"

	"consilium/internal/app/studytext"
	"consilium/internal/base/na"
	"consilium/internal/base/words"
	"consilium/internal/core/nnetcall"
)

// This file writes the call of nnet for which --outcome stands, in this release and in earlier ones.

// callVersion selects the options of a release.
type callVersion int

const (
	callOf0100 callVersion = iota
	callOf0110
	currentCall
)

// olderMembers names the members whose release cannot read an option of nnet.
type olderMembers struct {
	imputation []string // missing = "mean"
	options    []string // missing = "typical", simplify and optimiser = "lbfgs"
	tolerance  []string // the options that only the current call has
}

// version returns the latest call that all members can read.
func (o olderMembers) version() callVersion {
	switch {
	case len(o.options) > 0:
		return callOf0100
	case len(o.tolerance) > 0:
		return callOf0110
	}
	return currentCall
}

// callShape is what decides the options of a call, besides the flags.
type callShape struct {
	version   callVersion
	fillsGaps bool
	inputs    int // 0 if they are not known yet
}

// inputsPerDecay is the number of inputs for each unit of weight decay. No number of patients may enter a call, which partners read.
const inputsPerDecay = 4

func (s callShape) decay() nnetcall.Option {
	decay := 1.0
	if s.version == currentCall {
		decay = max(decay, float64(s.inputs)/inputsPerDecay)
	}
	return nnetcall.Option{Name: "decay", Value: strconv.FormatFloat(decay, 'f', -1, 64)}
}

func (v callVersion) imputation() nnetcall.Option {
	if v == callOf0100 {
		return nnetcall.Option{Name: "missing", Value: `"` + na.Mean + `"`}
	}
	return nnetcall.Option{Name: "missing", Value: `"` + na.Typical + `"`}
}

// optimiser returns the options that say how the network is trained. Under Adam, the current call asks for what carried L-BFGS implies:
// weights that retrace no study of an earlier call, and the best model that all hospitals have tested.
func (v callVersion) optimiser(suitsLBFGS bool) []nnetcall.Option {
	switch {
	case v == currentCall && suitsLBFGS:
		return []nnetcall.Option{{Name: "optimiser", Value: `"carried-lbfgs"`}}
	case v == currentCall:
		return []nnetcall.Option{{Name: "redraw", Value: "TRUE"}, {Name: "fullest", Value: "TRUE"}}
	case v == callOf0110 && suitsLBFGS:
		return []nnetcall.Option{{Name: "optimiser", Value: `"lbfgs"`}}
	}
	return nil
}

// outcomeCall returns the nnet for which --outcome stands. Until [design.resolveOutcome] has seen a dictionary, its dot is bare.
func (d *design) outcomeCall() string {
	if d.resolved != nil {
		return d.resolved.call
	}
	return d.network(".", callShape{version: d.older.version(), fillsGaps: d.whyUnfilled() == ""})
}

// network returns the call for the right side of a formula. Weight decay and the incomplete patients make it about as good as
// scikit-learn's linear models on tables as they come (docs/outcome.md).
func (d *design) network(inputs string, s callShape) string {
	if d.epsilon != 0 || d.keys.Reveal != "" { // the current options are for exact sums
		s.version = min(s.version, callOf0110)
	}

	defaults := []nnetcall.Option{s.decay()}
	if s.fillsGaps {
		defaults = append(defaults, s.version.imputation())
	}
	if d.model == "mlp" {
		defaults = append(defaults, nnetcall.Option{Name: "hidden", Value: "8"})
	}
	if s.version >= callOf0110 && s.fillsGaps {
		defaults = append(defaults, nnetcall.Option{Name: "simplify", Value: "TRUE"})
	}
	defaults = append(defaults, s.version.optimiser(d.suitsLBFGS())...)
	return d.keepOptimiser(nnetcall.Write(d.outcomeTerm()+" ~ "+inputs, defaults, d.networkOptions()))
}

// suitsLBFGS reports whether the call gets that optimiser. It needs exact gradients, and a decay that bounds the weights. With a hidden
// layer it predicts survival worse than Adam does.
func (d *design) suitsLBFGS() bool {
	isSurvivalNetwork := d.model == "mlp" && strings.HasPrefix(d.outcomeTerm(), "Surv(")
	return d.epsilon == 0 && d.keys.Reveal == "" && !d.given("rate", "rounds", "decay") && !isSurvivalNetwork
}

// whyUnfilled returns why the flags or the members keep the call from filling gaps, or "".
func (d *design) whyUnfilled() string {
	switch {
	case d.epsilon != 0:
		return "it cannot be combined with --privacy"
	case d.keys.Reveal != "":
		return "it cannot be combined with --reveal"
	case len(d.older.imputation) > 0:
		return "it needs an upgrade at " + words.And(d.older.imputation)
	}
	return ""
}

// writeCalls chooses the call that all members can read. Every call has the columns of --without left out.
func (m *outcomeModel) writeCalls() {
	m.firstCall, _ = m.callWithout(m.without, callOf0100)

	all := []string{m.firstCall}
	for version := range currentCall + 1 {
		call, whyUnfilled := m.callWithout(m.excluded(), version)
		all = words.Add(all, call)
		if version == m.design.older.version() {
			m.call = call
			m.whyUnfilled = whyUnfilled
		}
	}
	m.otherCalls = except(all, []string{m.call})
}

// callWithout returns a call in which some variables cost no row, and why it fills no gaps, if it does not.
func (m *outcomeModel) callWithout(names []string, version callVersion) (call, whyUnfilled string) {
	d := m.design
	count := len(except(m.dot, names))
	if whyUnfilled = d.whyUnfilled(); whyUnfilled == "" {
		call = d.network(studytext.DotWithout(names), callShape{version: version, fillsGaps: true, inputs: count})
		_, err := m.ask(call)
		if err == nil {
			return call, ""
		}
		whyUnfilled = err.Error() // the dictionary may compute an input from others
	}

	// As in R, y ~ . - x would drop the patients who lack x.
	inputs := "."
	if len(names) > 0 {
		inputs = studytext.Sum(except(m.dot, names))
	}
	return d.network(inputs, callShape{version: version, inputs: count}), whyUnfilled
}
