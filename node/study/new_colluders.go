package study

import (
	"cmp"
	"fmt"

	"consilium/internal/base/words"
	"consilium/node/study/defaults"
	"consilium/protocol"
)

// Coalition returns the smallest number of members that learn more than one sum for each step, whether or not they cheat.
func Coalition(e Exposure) int { return cmp.Or(e.Equivocating, e.Coalition) }

// QuorumForColluders returns the value of the key quorum with which a study, which is not settled yet, holds against its colluders in a
// federation with the thresholds t, also during a restore. It returns "" if the study needs no such key, or cannot have it.
func QuorumForColluders(s *Study, t protocol.Thresholds) string {
	if s.Colluders < 1 || s.Quorum != "" {
		return ""
	}

	// Two safe quorums of an odd number share three members, but one of these may have lost its log.
	trial := *s
	trial.Quorum = defaults.StrictQuorum
	if s.Colluders == 1 {
		trial.Quorum = QuorumSafe
	}
	if _, err := trial.Settle(t); err != nil || trial.RoundThresholds(t) == t || Coalition(trial.Exposure(t, 0)) <= s.Colluders {
		return ""
	}

	// The file may count on members being absent that the new quorum needs.
	otherwise := *s
	if s.DefaultsToSafeQuorum(t) {
		otherwise.Quorum = QuorumSafe
	}
	if trial.Approvals(t) > otherwise.Approvals(t) || s.Thresholds != nil && s.Thresholds.Dropouts > trial.RoundThresholds(t).Dropouts {
		return ""
	}
	return trial.Quorum
}

// minSuggestedParties is the smallest federation that can hold against three members and still tolerate two dropouts.
const minSuggestedParties = 8

// SuggestColluders says in one sentence what the key colluders would buy a settled study that lacks it, or returns "". It aims at a third of the
// members, which leaves about as many dropouts.
func SuggestColluders(s *Study, t protocol.Thresholds) string {
	if s.Colluders != 0 || t.Parties < minSuggestedParties {
		return ""
	}

	trial := *s
	trial.Quorum = ""
	for trial.Colluders = max(3, t.Parties/3); trial.Colluders >= Coalition(s.Exposure(t, 0)); trial.Colluders-- {
		if trial.Quorum = QuorumForColluders(&trial, t); trial.Quorum == "" {
			continue
		}

		with := dropouts(&trial, t)
		cost := "at no cost in dropouts"
		if without := dropouts(s, t); with < without {
			cost = fmt.Sprintf("and go on without %s instead of %s", words.Number(with), words.Number(without))
		}
		return fmt.Sprintf("With colluders = %d it would hold against %s %s, %s.", trial.Colluders, words.Number(trial.Colluders),
			words.Plural(trial.Colluders, "member"), cost)
	}
	return ""
}

func dropouts(s *Study, t protocol.Thresholds) int {
	return min(s.RoundThresholds(t).Dropouts, t.Parties-s.MinMembers(t))
}
