package rig

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/node/invitation"
	"consilium/protocol"
)

// AsFounded returns t with no more tolerated dropouts than `found` gives a federation of that size.
func AsFounded(t protocol.Thresholds) protocol.Thresholds {
	t.Dropouts = min(t.Dropouts, invitation.DefaultDropouts(t.Parties, t.Liars))
	return t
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
