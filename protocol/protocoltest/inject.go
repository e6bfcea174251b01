package protocoltest

import "consilium/protocol"

// inject starts a fault, just before the hospital sends its first message of the fault's phase or a later one. e holds the effects
// from that message on. inject returns true if the hospital cannot carry them out now.
func (h *hospital) inject(f Fault, e protocol.Effects) bool {
	h.sim.track(f)

	// The others may be waiting at the barrier for this hospital, which may now be away.
	if h.sim.opt.Gate {
		h.sim.after(0, "gate", 0, [32]byte{}, h.sim.openGate)
	}

	switch f.Kind {
	case Kill, DiskFull:
		h.crash()
		return true
	case Pause:
		h.paused = true
		h.frozen = &e
		h.awaySince = h.sim.now
		return true
	case Disconnect:
		h.isolated = true
		h.awaySince = h.sim.now
	case Partition:
		h.sim.partition(f)
	case ClockSkew:
		h.jumpClock()
	}
	h.activeFaults[f.Kind] = true // network.go, byzantine.go and tamper.go act on these
	return false
}

// jumpClock delivers ten minutes of ticks at once, as when a suspended machine wakes.
func (h *hospital) jumpClock() {
	incarnation := h.incarnation
	h.sim.after(0, "jump", h.party, [32]byte{}, func() error {
		for tick := 0; tick < 600*1000/int(h.sim.tick()) && h.incarnation == incarnation; tick++ {
			if err := h.deliver(protocol.Ticked{}); err != nil {
				return err
			}
		}
		return nil
	})
}

// noteRecovery reports that a fault is over.
func (h *hospital) noteRecovery(f Fault, early bool) {
	h.sim.log(h.party, "recovers from %s", f.Kind)
	h.note(Note{What: Recovered, Fault: &f, Early: early})
	h.sim.progress = h.sim.now
}

// undo removes the effect of a kind of fault.
func (h *hospital) undo(kind string) error {
	switch kind {
	case Kill, DiskFull:
		if h.alive {
			return nil
		}
		return h.start()
	case Pause:
		return h.resume()
	case Disconnect:
		h.isolated = false
	case Partition:
		h.sim.apart = protocol.Set{}
	default:
		h.activeFaults[kind] = false
	}
	return nil
}

// partition splits the network, so that hospitals reach only those on their side.
func (s *sim) partition(f Fault) {
	s.apart = f.Apart
	s.partitionedAt = s.now
	if s.apart == (protocol.Set{}) {
		s.apart.Add(f.Party)
	}

	for _, p := range s.apart.Parties() {
		s.faulty.Add(p)
	}
}

// partitioned reports whether a partition separates two hospitals.
func (s *sim) partitioned(a, b *hospital) bool { return s.apart.Has(a.party) != s.apart.Has(b.party) }

// resume continues a paused hospital: it completes the interrupted step, then delivers the events that arrived meanwhile.
func (h *hospital) resume() error {
	if !h.paused {
		return nil
	}

	h.paused = false
	pending := h.pending
	frozen := h.frozen
	h.pending = nil
	h.frozen = nil
	if frozen != nil {
		if err := h.carryOut(*frozen); err != nil {
			return err
		}
	}

	for _, e := range pending {
		if err := h.deliver(e); err != nil {
			return err
		}
	}
	return nil
}

// crash stops a hospital, which loses everything that is not on its disk.
func (h *hospital) crash() {
	h.pastEvidence = h.evidence()
	h.alive = false
	h.incarnation++
	h.awaySince = h.sim.now
	h.sim.log(h.party, "crashes after %d records", len(h.disk.records))
}

// blackout crashes this hospital, or all if it is in Options.Blackout, and schedules the restarts.
func (h *hospital) blackout() {
	for _, other := range h.sim.hospitals[1:] {
		if other == h || h.sim.opt.Blackout.Has(h.party) && other.alive {
			other.crash()
			other.restartAfter(h.sim.opt.RestartAfter)
		}
	}
}

func (h *hospital) restartAfter(delay int64) {
	if delay < 0 {
		h.permanent = true
		return
	}

	h.sim.after(delay, "restart", h.party, [32]byte{}, func() error {
		if h.alive {
			return nil
		}
		h.sim.progress = h.sim.now
		h.sim.log(h.party, "restarts")
		return h.start()
	})
}

// away reports whether a hospital is down, paused or unreachable.
func (h *hospital) away() bool {
	return !h.alive || h.paused || h.isolated || h.sim.apart.Has(h.party)
}

func (h *hospital) goneForGood() bool { return h.away() && h.permanent }

// suspectedBy is the failure detector of h: it returns the hospitals that have been unreachable for noticeAfter. A paused hospital
// is not suspected, since it looks like a slow one.
func (s *sim) suspectedBy(h *hospital) protocol.Set {
	var set protocol.Set
	for _, other := range s.hospitals[1:] {
		if other != h && ((!other.alive || other.isolated || h.isolated) && s.now-other.awaySince >= noticeAfter ||
			s.partitioned(h, other) &&
				s.now-s.partitionedAt >= noticeAfter) {
			set.Add(other.party)
		}
	}
	return set
}

// drawFaults draws random faults for hospitals.
func (s *sim) drawFaults() {
	for _, h := range s.hospitals[1:] {
		if !s.random.chance(s.opt.RandomFaults) {
			continue
		}

		s.faulty.Add(h.party)
		// The fault begins within 600 ms for each round and lasts up to four seconds. A kill is timed by the records saved instead.
		at := s.random.between(0, 600*int64(s.opt.Rounds))
		span := s.random.between(10, 4000)
		switch kind := []string{Kill, Kill, Kill, Pause, Disconnect, Slow, Lossy, Corrupt, Duplicate, ClockSkew}[s.random.IntN(10)]; kind {
		case Kill:
			h.crashAt = int(s.random.between(1, 30*int64(s.opt.Rounds)))
			s.opt.RestartAfter = max(s.opt.RestartAfter, span)
		default:
			f := Fault{Kind: kind, Party: h.party, For: 1}
			s.after(at, "fault", h.party, [32]byte{}, func() error {
				if h.alive && !h.away() {
					s.injectFor(h, f, span)
				}
				return nil
			})
		}
	}
}

// injectFor injects a fault now, and ends it after span milliseconds.
func (s *sim) injectFor(h *hospital, f Fault, span int64) {
	s.log(h.party, "random fault %s for %d ms", f.Kind, span)
	h.note(Note{What: Struck, Fault: &f})

	switch f.Kind {
	case Pause:
		h.paused = true
	case Disconnect:
		h.isolated = true
		h.awaySince = s.now
	default:
		h.activeFaults[f.Kind] = true
	}

	s.after(span, "recovery", h.party, [32]byte{}, func() error {
		h.noteRecovery(f, false)
		return h.undo(f.Kind)
	})
}
