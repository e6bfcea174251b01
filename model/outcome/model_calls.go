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

// writeCalls chooses the call that all members can read, and lists the others.
func (m *Model) writeCalls() {
	all := []WrittenCall{m.write(nil, nil, Release0100)}
	m.FirstCall = all[0].Text
	for _, release := range Releases {
		call, determined := m.writeScreened(release)
		if release == m.spec.Request.Release {
			m.Call = call
			m.Determined = determined
		}
		all = append(all, call)
	}
	m.LatestCall = all[len(all)-1].Text

	for _, other := range append(all, m.storedCalls()...) {
		isSame := func(c WrittenCall) bool { return c.Text == other.Text && c.Remark == other.Remark }
		if !isSame(m.Call) && !slices.ContainsFunc(m.OtherCalls, isSame) {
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
	releases := []Release{Current, Release0130, Release0120}
	if !m.spec.IsNamed { // an older call has no remark, so only a generated name shows what was typed
		releases = append(releases, Release0110)
	}

	for _, stored := range m.spec.Stored {
		call, isNetwork := nnetcall.Read(stored)
		if !isNetwork || !strings.EqualFold(call.Outcome.String(), m.Outcome.String()) {
			continue
		}

		left, rest := call.Subtracted()
		if rest.Text != "." {
			left = Except(m.dot, rest.Names())
		}
		for _, release := range releases {
			if written := m.write(left, call.Lists(), release); written.Text == stored {
				calls = append(calls, written)
			}
		}
	}
	return calls
}

// write returns a release's call without the columns of --without and some further ones, whose values then cost no row.
func (m *Model) write(further []string, lists nnetcall.Lists, release Release) WrittenCall {
	r := m.request(release)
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

// writeScreened returns a release's call for the tables at hand, and the inputs that it leaves out because others determine them. A
// replaced total would contradict its parts, so a tolerant call does without it, whoever has written the dictionary.
func (m *Model) writeScreened(release Release) (_ WrittenCall, determined []string) {
	unsuited := columnsOf(m.unsuited)
	plain := m.write(unsuited, nil, release)
	if !release.IsAtLeast0130() {
		if !plain.IsTolerant() {
			return plain, nil
		}
		determined = screening.DeterminedIn0120(m.Inputs(), m.Tables)
		return m.write(slices.Concat(unsuited, determined), nil, release), determined
	}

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
		if call := m.write(slices.Concat(unsuited, found.Inputs), lists, release); call.Rows == plain.Rows {
			return call, found.Inputs
		}
	}
	return m.writeScreened(Release0120)
}
