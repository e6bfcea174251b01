package protocoltest

// arrive makes a hospital wait at the barrier before a round (Options.Gate). Its session stays in the previous round and keeps
// answering the others.
func (s *sim) arrive(h *hospital) error {
	h.atGate = true
	h.note(Note{What: Arrived})
	s.reached(h.disk.round)
	s.after(0, "gate", h.party, [32]byte{}, s.openGate)
	return nil
}

// openGate lets waiting hospitals begin their round, once every hospital that is not away has reached it.
func (s *sim) openGate() error {
	for _, h := range s.hospitals[1:] {
		if !h.atGate || h.paused || !h.alive || !s.allReached(h.disk.round) {
			continue
		}
		h.atGate = false
		if err := h.enter(nil); err != nil {
			return err
		}
	}
	return nil
}

// allReached reports whether every hospital that is neither away nor finished has reached a round.
func (s *sim) allReached(round uint64) bool {
	for _, h := range s.hospitals[1:] {
		if !h.away() && !h.finished && h.disk.round < round {
			return false
		}
	}
	return true
}
