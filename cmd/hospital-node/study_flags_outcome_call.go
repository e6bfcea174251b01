package main

import (
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
	"consilium/internal/model/holdout"
	"consilium/internal/model/na"
	"consilium/internal/model/nnetcall"
	"consilium/internal/model/screening"
	"consilium/internal/testnet/studytext"
	"consilium/model/table"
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
	isStrict  bool // it lacks tolerant = TRUE although its version has that option
	inputs    int  // 0 if they are not known yet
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
		return d.resolved.call.text
	}
	if d.older.version() == currentCall && d.suitsAdaptive() {
		return d.adaptiveNetwork(".")
	}
	return d.network(".", callShape{version: d.older.version(), fillsGaps: d.whyUnfilled() == ""})
}

// limit returns the version that the flags allow in place of another. The current options are for exact sums.
func (d *design) limit(v callVersion) callVersion {
	if d.epsilon != 0 || d.keys.Reveal != "" {
		return min(v, callOf0110)
	}
	return v
}

// network returns the call for the right side of a formula. Weight decay and the incomplete patients make it about as good as
// scikit-learn's linear models on tables as they come (docs/outcome.md).
func (d *design) network(inputs string, s callShape) string {
	s.version = d.limit(s.version)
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
	if s.version == currentCall && s.fillsGaps && !s.isStrict {
		defaults = append(defaults, nnetcall.Option{Name: "tolerant", Value: "TRUE"})
	}
	if s.version == currentCall {
		defaults = append(defaults, holdout.Option)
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

// writtenCall is a call for which --outcome stands.
type writtenCall struct {
	text string
	// remark ends the study's file. It names what the command has left out by itself, so that a line with these columns in --without is
	// not taken for the same line. Stored studies are compared with it, so its words never change.
	remark string

	whyUnfilled string // why the call fills no gaps, or ""
	whyStrict   string // why a current call that fills gaps is not tolerant, or ""
}

func (c writtenCall) isTolerant() bool {
	call, _ := nnetcall.Read(c.text)
	return call.IsTrue("tolerant")
}

// writeCalls chooses the call that all members can read, and lists the others.
func (m *outcomeModel) writeCalls() {
	chosen := m.design.older.version()
	unsuited := columnsOf(m.unsuited)

	// A replaced total would contradict its parts, so a tolerant call does without it, whoever has written the dictionary.
	var determined []string
	if m.write(unsuited, currentCall).isTolerant() {
		determined = screening.Determined(m.inputs(), m.tables)
	}

	calls := map[callVersion]writtenCall{
		callOf0100:  m.write(unsuited, callOf0100),
		callOf0110:  m.write(unsuited, callOf0110),
		currentCall: m.write(slices.Concat(unsuited, determined), currentCall),
	}
	first := m.write(nil, callOf0100)
	m.call = calls[chosen]
	m.firstCall = first.text

	for _, other := range append([]writtenCall{first, calls[callOf0100], calls[callOf0110], calls[currentCall]}, m.storedCalls()...) {
		isSame := func(c writtenCall) bool { return c.text == other.text && c.remark == other.remark }
		if !isSame(m.call) && !slices.ContainsFunc(m.otherCalls, isSame) {
			m.otherCalls = append(m.otherCalls, other)
		}
	}

	if chosen == currentCall {
		m.determined = determined
		for _, name := range determined {
			m.unsuited = append(m.unsuited, table.LeftOut{Column: name, Why: "other inputs determine it"})
		}
	}
}

// storedCalls returns those calls of the home's studies that this command may have written for an earlier table, in which it found other
// columns to leave out.
func (m *outcomeModel) storedCalls() (calls []writtenCall) {
	versions := []callVersion{currentCall}
	if m.design.keys.Name == "" { // an older call has no remark, so only a generated name shows what was typed
		versions = append(versions, callOf0110)
	}

	for _, stored := range m.design.storedQuestions {
		call, isNetwork := nnetcall.Read(stored)
		if !isNetwork || !strings.EqualFold(call.Outcome.String(), m.design.outcomeExpr().String()) {
			continue
		}

		left, rest := call.Subtracted()
		if rest.Text != "." {
			left = except(m.dot, rest.Names())
		}
		for _, version := range versions {
			if written := m.write(left, version); written.text == stored {
				calls = append(calls, written)
			}
		}
	}
	return calls
}

// write returns a version's call without the columns of --without and some further ones, whose values then cost no row.
func (m *outcomeModel) write(further []string, version callVersion) (c writtenCall) {
	d := m.design
	further = except(except(m.dot, except(m.dot, further)), m.without) // in the order of the dictionary
	excluded := slices.Concat(m.without, further)
	inputs := except(m.dot, excluded)

	shape := callShape{version: d.limit(version), inputs: len(inputs)}
	isAdaptive := version == currentCall && d.suitsAdaptive()
	if (shape.version == currentCall || isAdaptive) && len(further) > 0 {
		c.remark = "\n# --outcome has left out " + strings.Join(further, ", ") + ".\n"
	}

	if isAdaptive {
		c.text = d.adaptiveNetwork(studytext.DotWithout(excluded))
		return c
	}

	// The dictionary may compute an input, which rules out tolerant, or even missing.
	if c.whyUnfilled = d.whyUnfilled(); c.whyUnfilled == "" {
		shape.fillsGaps = true
		c.text = d.network(studytext.DotWithout(excluded), shape)
		_, err := m.ask(c.text)
		if err != nil && c.isTolerant() {
			shape.isStrict = true
			c.whyStrict = "the dictionary computes an input"
			c.text = d.network(studytext.DotWithout(excluded), shape)
			_, err = m.ask(c.text)
		}
		if err == nil {
			return c
		}
		c.whyUnfilled = err.Error()
	}

	// As in R, y ~ . - x would drop the patients who lack x.
	shape.fillsGaps = false
	c.text = d.network(".", shape)
	if len(excluded) > 0 {
		c.text = d.network(studytext.Sum(inputs), shape)
	}
	return c
}
