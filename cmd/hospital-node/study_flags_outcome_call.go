package main

import (
	"consilium/internal/base/words"
	"consilium/model/outcome"
	"consilium/node/study"
)

// This file gathers what the flags and the members' releases decide about the call of --outcome.

// olderMembers names the members whose release cannot read an option of nnet.
type olderMembers struct {
	imputation  []string // missing = "mean"
	options     []string // missing = "typical", simplify and optimiser = "lbfgs"
	tolerance   []string // the options of 0.12.0
	refinements []string // the options of 0.13.0
	heapBound   []string // revision = 3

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
	case len(o.heapBound) > 0:
		return outcome.Release0130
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
		return d.resolved.Call.Call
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
