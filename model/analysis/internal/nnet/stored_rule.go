package nnet

import (
	"consilium/model/analysis/internal/engine"
	"consilium/model/curve"
)

// This file reads trainings that releases up to 0.4.0 began.

// Resumed returns the network with the rule under which its study began. Up to release 0.4.0 a Cox regression kept the round of the
// least test loss by default, and only then does a state without a rule have a best round.
func (n Network) Resumed(state engine.State) Network {
	if n.time != nil && n.Rule.Metric == "" && state[keyBestRound] != nil {
		n.Rule = curve.Rule{Metric: metricLoss, Least: true}
		// The default patience applied only to a call without rounds, which the default number of rounds is taken to show.
		if n.Rounds == defaultRounds {
			n.Rule.Patience = defaultPatience
		}
	}
	return n
}

// HasOutdatedSteps reports whether a training has to continue from steps of a release up to 0.3.0, which stored no keyLossChange.
func (n Network) HasOutdatedSteps(state engine.State) bool {
	if n.IsPrivate || state.Scalar(keyRound) <= 1 || state[keyLossChange] != nil && state[keyResumed] == nil {
		return false
	}
	return n.phase(state) == phaseStep || n.phase(state) == phaseVote
}
