package protocol

import "cmp"

// An upgrade that changes a round's sum discards the round's log. If this hospital had already sent its opening, another may have
// combined the sum and moved on, and it alone knows the result. The round must then not be summed a second time: the two sums would have
// different noise or error memories, and the hospital that is ahead would lose a round that it has finished.

// awaitedAfterUpgrade returns the hospitals that may have finished the current round before an upgrade: those in the set that this
// hospital helped to open, unless they have described the round again.
func (s *Session) awaitedAfterUpgrade() Set {
	r := s.current
	if s.cfg.Opened == nil || r == nil || r.outcome != nil {
		return Set{}
	}
	return s.cfg.Opened(r.cfg.Description.Round).Minus(r.described)
}

// targetAfterUpgrade returns the description of the round to catch up with while hospitals are awaited, or nil. One of the set suffices
// where all members follow the protocol, since this hospital has seen for itself that the round was about to end.
func (s *Session) targetAfterUpgrade(awaited Set) *Description {
	var next *Description
	own, votes := s.current.cfg.Description, map[Hash]int{}
	for _, party := range awaited.Parties() {
		peer := s.future[party]
		if peer.description == nil || peer.description.Round != s.next {
			continue
		}

		d, err := DecodeDescription(peer.payload.Description)
		if err != nil || d.Round != s.next || d.Study != own.Study || d.Roster != own.Roster {
			continue
		}
		if votes[peer.description.Description]++; votes[peer.description.Description] > s.cfg.Thresholds.Liars {
			next = &d
		}
	}
	return cmp.Or(s.catchUpTarget(), next, s.minorityTarget())
}
