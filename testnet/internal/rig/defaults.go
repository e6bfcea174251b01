package rig

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/node/invitation"
	"consilium/node/study"
	"consilium/protocol"
)

// AsFounded returns the tolerated dropouts and the quorum that a study, which is not settled yet, gets from `found` and `study propose`.
// t has the federation's size, and the dropouts that the user has chosen or else the most that the scheme tolerates.
func AsFounded(s *study.Study, t protocol.Thresholds, isChosen bool) (dropouts int, quorum string) {
	if !isChosen {
		t.Dropouts = min(t.Dropouts, invitation.DefaultDropouts(t.Parties, t.Liars))
	}
	if s.DefaultsToSafeQuorum(t) {
		return t.Dropouts, study.QuorumSafe
	}
	return t.Dropouts, s.Quorum
}

// CompareWithFounded returns a warning if a testnet's default thresholds tolerate more dropouts than those of `found`, and otherwise "".
func CompareWithFounded(t protocol.Thresholds) string {
	founded := invitation.DefaultDropouts(t.Parties, t.Liars)
	if t.Dropouts <= founded {
		return ""
	}
	return fmt.Sprintf("This run tolerates %s, but a real federation of %d tolerates %d unless `found` is told otherwise. To match it, "+
		"add --tolerate-dropouts %[3]d (in a manifest, tolerate_dropouts = %[3]d).", words.Count(t.Dropouts, "dropout"), t.Parties, founded)
}
