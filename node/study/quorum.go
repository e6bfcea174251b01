package study

import (
	"fmt"

	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/protocol"
)

// The quorum of a study's rounds follows from its text and the roster alone, so that all hospitals use the same one and a stored study
// keeps its own. A study without the key has the majority, and the proposer's node writes the key into new proposals.

// Values of the key quorum.
const (
	QuorumSafe     = "safe" // see [protocol.Thresholds.WithSafeQuorum]
	QuorumMajority = "majority"
)

// checkQuorum refuses an unknown value of the key quorum.
func (s *Study) checkQuorum() error {
	if s.Quorum == "" || s.Quorum == QuorumSafe || s.Quorum == QuorumMajority {
		return nil
	}
	line := max(1, strict.Line(string(s.file.text), "quorum"))
	return fmt.Errorf("line %d: quorum = %q is unknown: write %q or %q", line, s.Quorum, QuorumSafe, QuorumMajority)
}

// RoundThresholds returns the thresholds of a settled study's rounds in a federation with the thresholds t. It is idempotent, and
// all other methods of Study apply it themselves.
func (s *Study) RoundThresholds(t protocol.Thresholds) protocol.Thresholds {
	if s.Quorum != QuorumSafe || s.Kind().OnShares() {
		return t
	}

	t = t.WithSafeQuorum()
	t.SafeQuorum = t.SafeQuorum || s.Packing > 1 // packed rounds must vote, also among an even number
	return t
}

// DefaultsToSafeQuorum reports whether a new proposal of this study, which is not settled yet, is to get the safe quorum in a
// federation with the thresholds t. It is false where the key would change nothing.
func (s *Study) DefaultsToSafeQuorum(t protocol.Thresholds) bool {
	safe := t.WithSafeQuorum()
	if s.Quorum != "" || s.Kind().OnShares() || safe == t && s.Packing <= 1 && s.Colluders == 0 {
		return false
	}

	// Only a private study gives up a dropout that the roster tolerates, and not if its file counts on that dropout.
	if safe.Dropouts < t.Dropouts && (s.Privacy == nil || s.Thresholds != nil || s.Approvals(t) < safe.Quorum()) {
		return false
	}

	// Keys such as smallest_set may have values that only the majority admits.
	trial := *s
	trial.Quorum = QuorumSafe
	_, err := trial.Settle(t)
	return err == nil && trial.RoundThresholds(t) != t
}

// describeQuorum says what the safe quorum does and costs, if the study has it, and how many members a training with helpers needs.
func (s *Study) describeQuorum(m Members) (sentences []string) {
	t := s.RoundThresholds(m.Thresholds)
	if t.SafeQuorum {
		sentences = []string{fmt.Sprintf("%s of the %s members confirm each total. So one that cheats cannot get a second total.",
			words.Capital(words.Number(t.Quorum())), words.Number(t.Parties))}
	}

	if s.hasProgramHelpers() {
		needed := max(s.MinMembers(t), t.LeastHolders())
		sentences = append(sentences, fmt.Sprintf("The training goes on while %s of the %s members are online, helpers included.",
			words.Number(needed), words.Number(t.Parties)))
	} else if t.SafeQuorum && t.Dropouts < m.Thresholds.Dropouts && !s.waitsForAll() {
		sentences = append(sentences, fmt.Sprintf("That costs one dropout: this study continues without %s %s, and pauses without %s.",
			words.Number(t.Dropouts), words.Plural(t.Dropouts, "member"), words.Number(t.Dropouts+1)))
	}
	return sentences
}

// describeEquivocation says how many hospitals suffice to read another's totals if they cheat, where these are fewer than
// Exposure.Coalition.
func (e Exposure) describeEquivocation() []string {
	switch e.Equivocating {
	case 0:
		return nil
	case 1:
		return []string{"One hospital alone is enough if it cheats and controls the connections between the others.",
			fmt.Sprintf("The line quorum = %q in the study prevents that.", QuorumSafe)}
	}
	return []string{fmt.Sprintf("%s hospitals are enough if they cheat and control the connections between the others.",
		words.Capital(words.Number(e.Equivocating)))}
}
