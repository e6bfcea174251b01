package outcome

import (
	"slices"
	"strings"

	"consilium/model/nnetcall"
	"consilium/model/screening"
	"consilium/model/table"
)

// WrittenCall is a call that has been tried on the dictionary.
type WrittenCall struct {
	Call
	WhyUnfilled string // why the call fills no gaps, or ""
	WhyStrict   string // why a current call that fills gaps is not tolerant, or ""
}

// writeCalls chooses the call, and lists the others.
func (m *Model) writeCalls() {
	m.Call, m.Determined = m.writeScreened()
	for _, other := range m.storedCalls() {
		if other.Call != m.Call.Call && !slices.Contains(m.OtherCalls, other) {
			m.OtherCalls = append(m.OtherCalls, other)
		}
	}

	for _, name := range m.Determined {
		m.unsuited = append(m.unsuited, table.LeftOut{Column: name, Why: "other inputs determine it"})
	}
}

// storedCalls returns those calls of the home's studies that this command may have written for an earlier table, in which it found other
// columns to leave out or levels to merge.
func (m *Model) storedCalls() (calls []WrittenCall) {
	for _, stored := range m.spec.Stored {
		call, isNetwork := nnetcall.Read(stored)
		if !isNetwork || !strings.EqualFold(call.Outcome.String(), m.Outcome.String()) {
			continue
		}

		left, rest := call.Subtracted()
		if rest.Text != "." {
			left = Except(m.dot, rest.Names())
		}
		if written := m.write(left, call.Lists()); written.Text == stored {
			calls = append(calls, written)
		}
	}
	return calls
}

// write returns the call without the columns of --without and some further ones, whose values then cost no row.
func (m *Model) write(further []string, lists nnetcall.Lists) WrittenCall {
	r := m.spec.Request
	r.Lists = lists
	r.Without = m.without
	r.LeftOut = Except(Except(m.dot, Except(m.dot, further)), m.without) // in the order of the dictionary
	r.Inputs = Except(m.dot, slices.Concat(r.Without, r.LeftOut))

	c := WrittenCall{Call: Write(r)}
	if c.Method == Adaptive {
		return c
	}
	c.WhyUnfilled = m.spec.WhyUnfilled

	// The dictionary may compute an input, which rules out tolerant, or even missing.
	for c.Rows != CompleteRows {
		_, err := m.Ask(c.Text)
		switch {
		case err == nil:
			return c
		case c.IsTolerant():
			r.Rows = ValidRows
			c.WhyStrict = "the dictionary computes an input"
		default:
			r.Rows = CompleteRows
			c.WhyUnfilled = err.Error()
		}
		c.Call = Write(r)
	}
	return c
}

// writeScreened returns the call for the tables at hand, and the inputs that it leaves out because others determine them. A
// replaced total would contradict its parts, so a tolerant call does without it, whoever has written the dictionary.
func (m *Model) writeScreened() (_ WrittenCall, determined []string) {
	unsuited := columnsOf(m.unsuited)
	plain := m.write(unsuited, nil)

	var found screening.Relations
	if plain.IsTolerant() {
		found = screening.Determined(m.Inputs(), m.Tables)
	}
	orders := map[string][]string{}
	for _, name := range Except(m.Inputs(), found.Inputs) {
		orders[name] = screening.Order(m.Dictionary.Find(name))
	}

	// The lists can exceed the length of a call, or have a level that no quotes can hold. They must not cost the call its rows.
	for _, lists := range []nnetcall.Lists{
		{nnetcall.Merged: found.Levels, nnetcall.MergedBy: found.By, nnetcall.Ordered: orders},
		{nnetcall.Merged: found.Levels, nnetcall.MergedBy: found.By},
	} {
		if call := m.write(slices.Concat(unsuited, found.Inputs), lists); call.Rows == plain.Rows {
			return call, found.Inputs
		}
	}

	// Without lists, an input with a level that others determine has to go as a whole.
	determined = slices.DeleteFunc(m.Inputs(), func(name string) bool { return !slices.Contains(found.Inputs, name) && found.Levels[name] == nil })
	return m.write(slices.Concat(unsuited, determined), nil), determined
}
