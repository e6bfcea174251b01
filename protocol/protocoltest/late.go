package protocoltest

import (
	"encoding/binary"

	"consilium/protocol"
)

// This file implements Hardship.Late: some messages reach a hospital only after its deadlines, as they may before the global stabilisation
// time in the model of partial synchrony.

// delivery identifies a message on its way to one hospital.
type delivery struct {
	to protocol.Party
	id [32]byte
}

// stabilisationTime is the global stabilisation time of partial synchrony, in milliseconds: messages sent after it are not late.
const stabilisationTime = 20_000

// lateness returns the minimum delay in milliseconds before a message reaches a hospital, and whether a copy is already in transit.
// A late message is late on every path, since anti-entropy would otherwise deliver it at once and no hospital would ever have to
// proceed without it.
func (s *sim) lateness(to *hospital, m protocol.Message) (late int64, inTransit bool) {
	if s.opt.Late == 0 {
		return 0, false
	}

	// The end of the signature identifies the message. The draw below depends only on it, the recipient and the run's seed.
	key := delivery{to.party, [32]byte(m.Signature[protocol.SignatureSize-32:])}
	until, known := s.late[key]
	if !known {
		r := newRandom(s.opt.Seed^binary.BigEndian.Uint64(key.id[:8]), 7000+uint64(to.party))
		if s.now < stabilisationTime && s.mayBeLate(m.Slot) && r.chance(s.opt.Late) {
			until = s.now + s.opt.LateBy
		}
		s.late[key] = until
	}
	return until - s.now, known && until > s.now
}

// mayBeLate reports whether this run delays the messages of a slot.
func (s *sim) mayBeLate(slot protocol.Slot) bool {
	return s.opt.LatePhase == protocol.Done || slot.Phase == s.opt.LatePhase && slot.View == s.opt.LateView
}
