package outcome

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/formula"
	"consilium/model/table"
)

// Data is what a proposer knows about the patients before its study starts, which is at most its own table.
type Data struct {
	Dictionary *table.Dictionary
	IsGiven    bool // a person has chosen the dictionary, so all its variables are wanted
	Tables     []*table.Table
	LeftOut    []table.LeftOut // the columns that are no variables
}

// Spec is what the command line and the members decide about a model.
type Spec struct {
	Request     Request
	Typed       string   // --outcome, for errors
	Without     []string // --without
	Inputs      []string // --inputs; nil: all columns
	Stored      []string // the questions of the home's studies
	WhyUnfilled string   // why the flags keep the call from filling gaps, or ""
}

// Model is --outcome, resolved against a dictionary and the tables at hand.
type Model struct {
	Data
	spec Spec

	Outcome formula.Expr // the left side of the formula

	dot      []string        // the variables for which a bare dot stands, in the order of the dictionary
	named    []string        // those that --inputs names, sorted
	without  []string        // those that --without names or --inputs does not, sorted
	unsuited []table.LeftOut // those that are left out by default

	Determined []string // those of unsuited that other inputs determine

	Call WrittenCall

	// OtherCalls has the other calls for which the command may have stood, with an earlier table.
	OtherCalls []WrittenCall
}

// Resolve chooses a model's inputs, and writes its calls. Its errors are mistakes in the flags.
func Resolve(data Data, spec Spec) (*Model, error) {
	m := &Model{Data: data, spec: spec}
	m.Outcome, _ = formula.Parse(spec.Request.Term) // reading the call reports a name that cannot be parsed

	if err := m.readWithout(); err != nil {
		return nil, err
	}
	if err := m.readInputs(); err != nil {
		return nil, err
	}
	if err := m.chooseInputs(); err != nil {
		if e := m.Outcome; e.Kind == formula.Name && data.Dictionary.Find(e.Text) == nil && strings.ContainsAny(e.Text, "<>=") {
			err = fmt.Errorf("%w\nA comparison needs backticks around a header with blanks, as in '`Length of stay` > 7'", err)
		}
		return nil, fmt.Errorf("--outcome %s: %w", words.Shell(spec.Typed), err)
	}

	if unusable := Except(m.named, m.dot); len(unusable) > 0 {
		return nil, fmt.Errorf("--inputs %s: it shares a source with the outcome, so name only other columns", words.Shell(unusable[0]))
	}

	m.writeCalls()
	return m, nil
}

// Term returns the left side of the formula as it is written.
func (m *Model) Term() string { return m.spec.Request.Term }

// TypedCall returns the call as far as the command line decides it, whatever the tables are. A generated name hashes
// it, so that a repeated command finds its draft and its study.
func (m *Model) TypedCall() string {
	r := m.spec.Request
	if m.named != nil { // the other variables depend on the dictionary
		return Write(r).Text + " of " + strings.Join(inFormula(m.named), ", ")
	}
	r.Without = m.without
	return Write(r).Text
}

// Ask reads a call as the study would. Its error has no position, because nobody has typed the call.
func (m *Model) Ask(call string) (*analysis.Question, error) {
	q, err := analysis.Ask(call, analysis.Context{
		Dictionary:   m.Dictionary,
		Private:      m.spec.Request.IsPrivate,
		Coefficients: m.spec.Request.IsOnShares,
		Closed:       m.spec.Request.IsClosed,
	})
	if placed, ok := errors.AsType[*formula.Error](err); ok {
		err = placed.Err
	}
	return q, err
}

// WithEvent returns the variable of a binary outcome, and the outcome that names one of its levels as the event. The variable is
// nil for any other outcome, and if the person has named the event.
func (m *Model) WithEvent(level int) (_ *table.Variable, term string) {
	event := m.Outcome
	before, after := "", ""
	if event.Text == "Surv" && len(event.Args) == 2 {
		before, after = "Surv("+event.Args[0].String()+", ", ")"
		event = event.Args[1]
	} else if event.Text == "factor" && len(event.Args) == 1 {
		event = event.Args[0]
	}

	v := m.Dictionary.Find(event.Text)
	if event.Kind != formula.Name || v == nil || len(v.Levels) != 2 {
		return nil, ""
	}

	// A level that no formula can spell is named as the opposite of the other.
	for _, comparison := range []string{" == " + words.Literal(v.Levels[level]), " != " + words.Literal(v.Levels[1-level])} {
		if e, err := formula.Parse(event.String() + comparison); err == nil && slices.Contains(v.Levels, e.Args[1].Text) {
			return v, before + event.String() + comparison + after
		}
	}
	return nil, ""
}
