package roster

import (
	"slices"

	"consilium/protocol"
)

// Members can sign a new epoch in which only addresses differ. Such an epoch must not invalidate running studies or the Paillier key,
// so this file recognises it. A Move (move.go) is the other way to change an address, and needs no new epoch.

// Settled returns the roster of the earliest epoch since which only addresses have changed. Rounds sign its epoch and its hash,
// so a move of a hospital interrupts no study.
func (r *Roster) Settled() *Roster {
	for r.OnlyMoves() {
		r = r.Before
	}
	return r
}

// OnlyMoves reports whether only addresses differ from the epoch before.
func (r *Roster) OnlyMoves() bool { return r.Before != nil && r.terms() == r.Before.terms() }

// terms returns a hash of what hospitals agree on when they take part in a study: the roster without its epoch and its addresses.
func (r *Roster) terms() protocol.Hash {
	same := *r
	same.Epoch = 0
	same.Previous = ""
	same.Members = slices.Clone(r.Members)
	for i := range same.Members {
		same.Members[i].Addresses = nil
	}
	return same.Hash()
}

// keepKey copies the Paillier key of the epoch before, if the roster would then differ from that epoch only in addresses. After any
// other change of members or thresholds, the federation needs a new key.
func (r *Roster) keepKey() {
	same := *r
	same.Paillier = r.Before.Paillier
	same.InsecureTestKey = r.Before.InsecureTestKey
	same.JointKey = r.Before.JointKey
	if same.OnlyMoves() {
		*r = same
	}
}
