package main

import (
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/internal/model/nnetcall"
	"consilium/internal/model/outcome"
	"consilium/model/table"
	"consilium/node/study"
)

// This file asks package outcome for the calls for which --outcome stands, in this release and in earlier ones.

// olderMembers names the members whose release cannot read an option of nnet.
type olderMembers struct {
	imputation  []string // missing = "mean"
	options     []string // missing = "typical", simplify and optimiser = "lbfgs"
	tolerance   []string // the options of 0.12.0
	refinements []string // the options that only the current call has

	// barred members have missed an earlier first sum, so the count of the current private call would wait for them in vain.
	barred []string
}

// release returns the latest release whose call all members can run.
func (o olderMembers) release() outcome.Release {
	switch {
	case len(o.options) > 0:
		return outcome.Release0100
	case len(o.tolerance) > 0:
		return outcome.Release0110
	case len(o.refinements) > 0, len(o.barred) > 0:
		return outcome.Release0120
	}
	return outcome.Current
}

// request returns what the flags and the members decide about a release's call.
func (d *design) request(release outcome.Release) outcome.Request {
	r := outcome.Request{
		Release:        release,
		Term:           d.outcomeTerm(),
		HasHiddenLayer: d.model == "mlp",
		IsPrivate:      d.epsilon != 0,
		IsOnShares:     d.keys.Reveal != "",
		IsClosed:       d.keys.Reveal == study.RevealAnswer,
		Obstacle:       d.sweep.obstacle,
		Tuning:         d.tuningFlags(),
		Options:        d.networkOptions(),
	}
	if len(d.older.imputation) > 0 {
		r.Rows = outcome.CompleteRows
	}
	return r
}

func (d *design) tuningFlags() (flags []string) {
	for _, name := range []string{"rounds", "rate", "decay", "test-fraction"} {
		if d.given(name) {
			flags = append(flags, "--"+name)
		}
	}
	return flags
}

// outcomeCall returns the nnet for which --outcome stands. Until [design.resolveOutcome] has seen a dictionary, its dot is bare.
func (d *design) outcomeCall() outcome.Call {
	if d.resolved != nil {
		return d.resolved.call.Call
	}
	return outcome.Write(d.request(d.older.release()))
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

// writtenCall is a call that has been tried on the dictionary.
type writtenCall struct {
	outcome.Call
	whyUnfilled string // why the call fills no gaps, or ""
	whyStrict   string // why a current call that fills gaps is not tolerant, or ""
}

// writeCalls chooses the call that all members can read, and lists the others.
func (m *outcomeModel) writeCalls() {
	all := []writtenCall{m.write(nil, nil, outcome.Release0100)}
	m.firstCall = all[0].Text
	for _, release := range outcome.Releases {
		call, determined := m.writeScreened(release)
		if release == m.design.older.release() {
			m.call = call
			m.determined = determined
		}
		all = append(all, call)
	}
	m.latestCall = all[len(all)-1].Text

	for _, other := range append(all, m.storedCalls()...) {
		isSame := func(c writtenCall) bool { return c.Text == other.Text && c.Remark == other.Remark }
		if !isSame(m.call) && !slices.ContainsFunc(m.otherCalls, isSame) {
			m.otherCalls = append(m.otherCalls, other)
		}
	}

	for _, name := range m.determined {
		m.unsuited = append(m.unsuited, table.LeftOut{Column: name, Why: "other inputs determine it"})
	}
}

// storedCalls returns those calls of the home's studies that this command may have written for an earlier table, in which it found other
// columns to leave out or levels to merge.
func (m *outcomeModel) storedCalls() (calls []writtenCall) {
	releases := []outcome.Release{outcome.Current, outcome.Release0120}
	if m.design.keys.Name == "" { // an older call has no remark, so only a generated name shows what was typed
		releases = append(releases, outcome.Release0110)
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
		for _, release := range releases {
			if written := m.write(left, call.Lists(), release); written.Text == stored {
				calls = append(calls, written)
			}
		}
	}
	return calls
}

// write returns a release's call without the columns of --without and some further ones, whose values then cost no row.
func (m *outcomeModel) write(further []string, lists nnetcall.Lists, release outcome.Release) writtenCall {
	r := m.design.request(release)
	r.Lists = lists
	r.Without = m.without
	r.LeftOut = except(except(m.dot, except(m.dot, further)), m.without) // in the order of the dictionary
	r.Inputs = except(m.dot, slices.Concat(r.Without, r.LeftOut))

	c := writtenCall{Call: outcome.Write(r)}
	if c.Method == outcome.Adaptive {
		return c
	}
	c.whyUnfilled = m.design.whyUnfilled()

	// The dictionary may compute an input, which rules out tolerant, or even missing.
	for c.Rows != outcome.CompleteRows {
		_, err := m.ask(c.Text)
		switch {
		case err == nil:
			return c
		case c.IsTolerant():
			r.Rows = outcome.ValidRows
			c.whyStrict = "the dictionary computes an input"
		default:
			r.Rows = outcome.CompleteRows
			c.whyUnfilled = err.Error()
		}
		c.Call = outcome.Write(r)
	}
	return c
}
