package protocol

import "cmp"

// An upgrade that changes a round's sum restarts the round. If hospitals had sent their openings, another may have combined the sum and
// moved on, and it alone knows the result. The round must then not be summed a second time: the two sums would have different noise or
// error memories, and the hospital that is ahead would lose a round that it has finished.

// mayBeStranded reports whether SessionConfig.Stranded applies to a round.
func (s *Session) mayBeStranded(round uint64) bool {
	if s.cfg.Restarted == nil {
		return true
	}
	_, restarted := s.cfg.Restarted(round)
	return restarted
}

// holdAfterUpgrade keeps ticks, and all messages but descriptions, from a restarted round while hospitals are awaited, so that this
// hospital neither gives up on them nor votes. Anti-entropy delivers the messages again.
func (s *Session) holdAfterUpgrade(e Event) (out Effects, held bool) {
	r := s.current
	if s.cfg.Restarted == nil || r == nil || r.outcome != nil {
		return out, false
	}
	awaited, _ := s.cfg.Restarted(r.cfg.Description.Round)
	if awaited = awaited.Minus(r.described); awaited == (Set{}) {
		return out, false
	}

	switch e := e.(type) {
	case Ticked:
		return Effects{Behind: s.targetAfterUpgrade(awaited)}, true
	case Received:
		return out, e.Message.Slot.Phase != Describe
	}
	return out, false
}

// targetAfterUpgrade returns the description of the round to catch up with while hospitals are awaited, or nil. One of them suffices
// where all members follow the protocol, since this hospital has seen for itself that the round was about to end.
func (s *Session) targetAfterUpgrade(awaited Set) *Description {
	var next *Description
	own := s.current.cfg.Description
	votes := map[Hash]int{}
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
