package main

import (
	"consilium/model/outcome"
	"consilium/node/study"
)

// This file gathers what the flags decide about the call of --outcome.

// request returns what the flags decide about the call.
func (d *design) request() outcome.Request {
	return outcome.Request{
		Term:           d.outcomeTerm(),
		HasHiddenLayer: d.model == "mlp",
		IsPrivate:      d.epsilon != 0,
		IsOnShares:     d.keys.Reveal != "",
		IsClosed:       d.keys.Reveal == study.RevealAnswer,
		Options:        d.networkOptions(),
	}
}

// outcomeCall returns the nnet for which --outcome stands. Until [design.resolveOutcome] has seen a dictionary, its dot is bare.
func (d *design) outcomeCall() outcome.Call {
	if d.resolved != nil {
		return d.resolved.Call.Call
	}
	return outcome.Write(d.request())
}

// whyUnfilled returns why the flags keep the call from filling gaps, or "".
func (d *design) whyUnfilled() string {
	return reasonIf(d.keys.Reveal != "", "it cannot be combined with --reveal")
}
