package draft

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/testnet/cohort"
)

// Request is what the flags say about a study on tables. It has questions or an outcome, or else its folder has a program.
type Request struct {
	Label string      // of the flag that has chosen the kind of study, for errors
	Keys  study.Study // without the questions, complete and the program's

	Questions []string
	Complete  []string

	Outcome         string // as it was typed
	Inputs, Without []string
	HasHiddenLayer  bool
	Options         []nnetcall.Option // of the outcome's call
	Stored          []string          // the questions of the proposer's earlier studies

	Hospitals    int  // that have patients; 0 if that is unknown
	HasOneScheme bool // as a testnet has, so that the scheme does not tell its studies apart

	term string // Outcome as a formula has it; empty until the headers are known
}

// IsAdaptive reports whether the outcome stands for a call with adaptive = TRUE.
func (r Request) IsAdaptive() bool { return r.Outcome != "" && r.Keys.Privacy != nil }

// Calls returns the questions. The call of an outcome has a bare dot, since only a dictionary can complete it.
func (r Request) Calls() []string {
	if r.Outcome == "" {
		return r.Questions
	}
	return []string{outcome.Write(r.outcomeRequest()).Text}
}

func (r Request) outcomeRequest() outcome.Request {
	return outcome.Request{
		Term:           r.outcomeTerm(),
		HasHiddenLayer: r.HasHiddenLayer,
		IsPrivate:      r.Keys.Privacy != nil,
		IsOnShares:     r.Keys.Reveal != "",
		IsClosed:       r.Keys.Reveal == study.RevealAnswer,
		Options:        r.Options,
	}
}

// outcomeTerm returns the left side of the formula.
func (r Request) outcomeTerm() string { return cmp.Or(r.term, outcome.Term(r.Outcome, nil)) }

func (r Request) outcomeNames() []string {
	e, _ := formula.Parse(r.outcomeTerm()) // reading the call reports a name that cannot be parsed
	return e.Names()
}

// withHeaders decides whether the outcome is a header or a formula, if it could be both. That precedes the table's cells, since an
// outcome's are read differently from an input's.
func (r Request) withHeaders(headers func() []string) Request {
	if r.Outcome != "" && r.term == "" && outcome.MayBeFormula(r.Outcome) {
		r.term = outcome.Term(r.Outcome, headers())
	}
	return r
}

// headersOf returns all that the columns behind some data may be called.
func headersOf(data outcome.Data) (headers []string) {
	for _, v := range data.Dictionary.Variables {
		headers = append(headers, v.Name, table.SoughtVariable{Label: v.Label, Unit: v.Unit}.Heading().Text)
	}
	for _, l := range data.LeftOut {
		headers = append(headers, l.Column)
	}
	return headers
}

// namedInputs returns the Inputs that Without does not take back, or nil if none is named.
func (r Request) namedInputs() []string { return outcome.Except(r.Inputs, r.Without) }

// completeNames returns the variables that Complete lists.
func (r Request) completeNames() []string {
	if slices.Equal(r.Complete, []string{study.AllComplete}) {
		return nil
	}
	return r.Complete
}

// completeKey returns the key complete, with the dictionary's names in place of the columns'.
func (r Request) completeKey(d *table.Dictionary) any {
	names := slices.Clone(r.Complete)
	for i, name := range r.completeNames() {
		if v := d.Called(strings.Trim(name, "`")); v != nil {
			names[i] = v.Name
		}
	}
	return study.CompleteKey(names)
}

// UnknownNames returns the names in the questions that may stand for columns, but are no variables of a dictionary.
func (r Request) UnknownNames(d *table.Dictionary) (names []string) {
	for _, call := range r.Calls() {
		for _, name := range study.Operands(call) {
			if name.Text != "." && d.Called(name.Text) == nil {
				names = append(names, name.Text)
			}
		}
	}

	// The call of an outcome has a dot in their place.
	for _, name := range r.namedInputs() {
		if (outcome.Data{Dictionary: d}).Used([]string{name}) == nil {
			names = append(names, strings.Trim(name, "` "))
		}
	}
	return names
}

// Resolve completes the call of the outcome. Its errors are mistakes in the flags.
func (r Request) Resolve(data outcome.Data) (*outcome.Model, error) {
	r = r.withHeaders(func() []string { return headersOf(data) })
	if err := cohort.CheckTwins(data.Dictionary, data.LeftOut, r.outcomeNames()); err != nil {
		return nil, err
	}
	r.term = study.RespellOutcome(r.outcomeTerm(), data.Dictionary)

	spec := outcome.Spec{Request: r.outcomeRequest(), Typed: r.Outcome, Without: r.Without, Inputs: r.namedInputs(), Stored: r.Stored}
	if r.Keys.Reveal != "" {
		spec.WhyUnfilled = "it cannot be combined with --reveal"
	}
	return outcome.Resolve(data, spec)
}

// CheckHospitals refuses a private outcome between two hospitals, which open no sum to which noise could be added.
func (r Request) CheckHospitals() error {
	if r.Hospitals == 2 && r.IsAdaptive() {
		return errors.New("--outcome trains with differential privacy, which needs at least three hospitals: between two, add --exact, " +
			"which has no noise")
	}
	return nil
}
