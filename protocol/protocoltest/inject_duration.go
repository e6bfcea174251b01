package protocoltest

import (
	"cmp"
	"slices"

	"consilium/protocol"
	"consilium/protocol/pacing"
)

// This file decides when the faults of Options.Faults end. inject.go has what they do.

// Times of the quorum watch, in milliseconds.
const (
	watchEvery = 100
	shortPause = 2000 // without a quorum, after which a fault that waits for a later round ends
)

// script has the scripted faults that have begun.
type script struct {
	injections   []*injection
	watching     bool  // the quorum is being watched
	paused       bool  // the quorum was missing at the last look
	blockedSince int64 // since when only the end of a fault counted in rounds can bring it back; 0 if that is not so

	numbering pacing.Numbering
}

// seenFrom returns a fault with the numbers of the protocol, to be compared with the given round only.
func (s *script) seenFrom(round uint64, f Fault) Fault {
	if f.Training {
		f.Round = s.numbering.Locate(f.Round, round)
	}
	return f
}

// endOf returns the first round in which a fault is over, as far as the run has come, or 0 if it is not counted in rounds.
func (s *sim) endOf(f Fault) uint64 { return s.seenFrom(s.furthest, f).End() }

// injection is a fault that has begun.
type injection struct {
	Fault
	over   bool
	undone bool // its effect is gone, which waits for the faults that overlap it
}

// isOutage reports whether the fault takes its one hospital away.
func (f Fault) isOutage() bool { return KindOf(f.Kind).Away && f.Kind != Partition }

// overlaps reports whether two faults have one effect, so that it lasts until both are over.
func (f Fault) overlaps(other Fault) bool {
	if f.Kind == Partition {
		return other.Kind == Partition
	}
	return f.Party == other.Party && (f.Kind == other.Kind || f.isOutage() && other.isOutage())
}

// ongoing returns the matching faults that are not over.
func (s *sim) ongoing(match func(Fault) bool) (list []*injection) {
	for _, in := range s.injections {
		if !in.over && match(in.Fault) {
			list = append(list, in)
		}
	}
	return list
}

// track notes that a fault begins, and schedules its end.
func (s *sim) track(f Fault) {
	in := &injection{Fault: f}
	s.injections = append(s.injections, in)
	if !f.Lie() {
		s.faulty.Add(f.Party)
	}

	switch {
	case f.Lasts > 0:
		s.healsAt = max(s.healsAt, s.now+f.Lasts)
		s.afterIdle(f.Lasts, "recovery", f.Party, func() error { return s.endFault(in, false) })
	case f.For > 0 && s.endOf(f) <= s.furthest:
		s.endSoon(in, false)
	}

	if !KindOf(f.Kind).Away {
		return
	}
	if f.ForGood() {
		for _, p := range f.Parties() {
			s.hospitals[p].permanent = true
		}
	} else if !s.watching {
		s.watching = true
		s.poll(watchEvery, "watch", 0, [32]byte{}, s.watchQuorum)
	}
}

// endSoon ends a fault after the current event.
func (s *sim) endSoon(in *injection, early bool) {
	s.afterIdle(0, "recovery", 0, func() error { return s.endFault(in, early) })
}

// endFault ends a fault, and undoes its effect unless another one prolongs it.
func (s *sim) endFault(in *injection, early bool) error {
	if in.over {
		return nil
	}
	in.over = true
	h := s.hospitals[in.Party]
	h.noteRecovery(in.Fault, early)
	if in.Lie() && in.Lasts > 0 {
		s.endLie(in.Fault)
	}
	if others := s.ongoing(in.overlaps); others != nil {
		// The network has one partition at a time, so the latest of those that last takes the place of the one that has ended.
		if in.Kind == Partition {
			s.partition(others[len(others)-1].Fault)
		}
		return nil
	}

	for _, other := range s.injections {
		if other.undone || !in.overlaps(other.Fault) {
			continue
		}
		other.undone = true
		if err := h.undo(other.Kind); err != nil {
			return err
		}
	}
	return nil
}

// endLie makes the current round the last one of a timed Byzantine fault, since [Lies] are chosen for whole rounds.
func (s *sim) endLie(f Fault) {
	s.opt.Faults = slices.Clone(s.opt.Faults) // other runs share them
	s.opt.Faults[slices.Index(s.opt.Faults, f)].For = s.furthest + 1 - s.seenFrom(s.furthest, f).Round
}

// endTemporaryFaults brings back the hospitals that were to return after the end of the study.
func (s *sim) endTemporaryFaults() {
	for _, in := range s.ongoing(func(f Fault) bool { return !f.ForGood() }) {
		s.endSoon(in, true)
	}
}

// reached records that some hospital has begun a round, and ends the faults that last until then.
func (s *sim) reached(round uint64) {
	if round <= s.furthest {
		return
	}

	s.furthest = round
	for _, in := range s.ongoing(func(f Fault) bool { return s.endOf(f) == round }) {
		s.endSoon(in, false)
	}
	for _, in := range s.ongoing(func(f Fault) bool { return f.isOutage() && s.endOf(f) != round }) {
		s.hospitals[in.Party].mergeDueFaults()
	}
}

// mergeDueFaults begins the faults that are due at a hospital which is away, and so enters no phase. An outage among them prolongs the
// current one.
func (h *hospital) mergeDueFaults() {
	for i, f := range h.scheduled {
		if f == nil || h.sim.seenFrom(h.sim.furthest, *f).Round > h.sim.furthest || f.Kind == Partition {
			continue
		}

		h.scheduled[i] = nil
		h.sim.log(h.party, "fault %s", f)
		h.note(Note{What: Struck, Fault: f})
		h.sim.track(*f)
		if !f.isOutage() {
			h.activeFaults[f.Kind] = true
		}
	}
}

// watchQuorum runs while hospitals are away for a time. It counts the pauses. No round passes in a pause, so it also ends the faults
// that cause one and wait for a later round, the earliest first.
func (s *sim) watchQuorum() error {
	absences := s.ongoing(func(f Fault) bool { return KindOf(f.Kind).Away })
	var away, untimed protocol.Set
	var counted []*injection
	for _, in := range absences {
		parties := protocol.NewSet(in.Parties()...)
		away = away.Or(parties)
		if in.Lasts == 0 {
			untimed = untimed.Or(parties)
		}
		if in.For > 0 {
			counted = append(counted, in)
		}
	}

	paused := s.cannotProceedWithout(away)
	if paused && !s.paused {
		s.res.Pauses++
	}
	s.paused = paused

	if counted == nil || !s.cannotProceedWithout(untimed) {
		s.blockedSince = 0
	} else if s.blockedSince = cmp.Or(s.blockedSince, s.now); s.hasWaitedEnough(untimed) {
		s.endEarliest(counted)
	}

	if s.watching = slices.ContainsFunc(absences, func(in *injection) bool { return !in.ForGood() }); s.watching {
		s.poll(watchEvery, "watch", 0, [32]byte{}, s.watchQuorum)
	}
	return nil
}

// cannotProceedWithout reports whether the current round needs some of these hospitals.
func (s *sim) cannotProceedWithout(away protocol.Set) bool {
	return away.Len() == s.opt.Thresholds.Parties || away.Len() > 0 && s.quorumMissing(away) != ""
}

// hasWaitedEnough reports whether a run that these hospitals block should end faults.
func (s *sim) hasWaitedEnough(away protocol.Set) bool {
	t := s.opt.Thresholds
	switch {
	case t.Parties-away.Len() < t.Quorum():
		return s.now-s.blockedSince >= shortPause
	case away.Len() <= t.Dropouts && s.opt.Timing == nil:
		// Helping the protocol past the dropouts that it tolerates would hide a violation of liveness. Only the steps of a timed run
		// may need more hospitals.
		return false
	}
	// The others may still agree to give up the round, which takes them up to Deadlines.Stall.
	return s.now-max(s.blockedSince, s.progress) >= max(stallAfter/2, 3*s.stall/2)
}

// endEarliest ends those of some faults that would have ended first.
func (s *sim) endEarliest(faults []*injection) {
	first := slices.MinFunc(faults, func(a, b *injection) int { return cmp.Compare(s.endOf(a.Fault), s.endOf(b.Fault)) })
	for _, in := range faults {
		if s.endOf(in.Fault) == s.endOf(first.Fault) {
			s.endSoon(in, true)
		}
	}
}
