package protocoltest

import (
	"crypto/sha256"
	"maps"
	"slices"

	"consilium/protocol"
)

// conclude ends the round at this hospital and begins the next.
func (h *hospital) conclude(o protocol.Outcome) error {
	h.seen = append(h.seen, h.session.Round().Evidence()...)
	if o.Aborted != "" || o.Spoiled != "" {
		return h.end(o)
	}
	if o.Unopened != "" {
		h.sim.log(h.party, "round %d was aborted: %s", h.disk.round, o.Unopened)
		h.note(Note{What: Summed, Outcome: &o})
		h.sim.results[h.disk.round] = add(h.sim.results[h.disk.round], o.Set, protocol.Set{})
		return h.after(o.Set, h.sim.tries[h.disk.state]+1)
	}
	if h.sim.liars().Has(h.party) {
		h.note(Note{What: Summed, Outcome: &o})
		return h.after(o.Hash, 0)
	}
	if err := h.sim.judge(h.disk.round, o); err != nil {
		return err
	}
	h.sim.log(h.party, "sum of %v", protocol.NewSet(o.Included...))
	h.note(Note{What: Summed, Outcome: &o})
	return h.after(o.Hash, 0)
}

// end ends the study at this hospital. Either a quorum has ended the round without a result, or a false update is in the opened
// sum. Hospitals that were to return in a later round return now.
func (h *hospital) end(o protocol.Outcome) error {
	h.sim.log(h.party, "the study ends in round %d: %s", h.disk.round, o.Aborted+o.Spoiled)
	h.finished = true
	h.note(Note{What: Ended, Outcome: &o})
	for _, w := range h.sim.waiting {
		if w.round > h.sim.furthest {
			h.sim.after(0, "recovery", 0, [32]byte{}, w.do)
		}
	}
	h.sim.waiting = nil
	switch {
	case h.sim.liars().Has(h.party):
	case o.Spoiled != "":
		h.sim.aborted[h.disk.round] = SpoiledSum
		return h.sim.judge(h.disk.round, o)
	default:
		h.sim.aborted[h.disk.round] = o.Aborted
	}
	return nil
}

// after begins the next round, and keeps what was posted in this one. tries counts the rounds just before it that had no result.
func (h *hospital) after(outcome protocol.Hash, tries int) error {
	state := protocol.Hash(sha256.Sum256(append(h.disk.state[:], outcome[:]...)))
	h.sim.tries[state], h.sim.unopened[state] = tries, h.sim.unopened[h.disk.state]
	if tries > 0 {
		h.sim.unopened[state]++
	}
	posts := h.session.Round().Posts()
	maps.Copy(h.disk.parts, h.serving)
	h.turn(h.disk.round+1, state)
	h.disk.posts = posts
	return h.begin()
}

// add adds an entry to a map, which it makes if there is none.
func add[V any](to map[protocol.Hash]V, key protocol.Hash, value V) map[protocol.Hash]V {
	if to == nil {
		to = map[protocol.Hash]V{}
	}
	to[key] = value
	return to
}

// turn moves the disk on to another round, and erases the secrets of the old one.
func (h *hospital) turn(round uint64, state protocol.Hash) {
	h.disk.round, h.disk.state, h.disk.records = round, state, nil
	h.disk.before, h.disk.posts, h.disk.parts = h.disk.parts, nil, map[protocol.Hash]protocol.Source{}
}

func (h *hospital) evidence() []protocol.Evidence {
	if h.session.Round() == nil || h.session.Round().Outcome() != nil {
		return h.seen
	}
	return append(h.seen, h.session.Round().Evidence()...)
}

// posted counts the size of a post. A post that is sent again after a restart counts again.
func (s *sim) posted(m protocol.Message) {
	s.res.Messages++
	s.res.Bytes += int64(m.Outlined(s.opt.Thresholds).Size())
	s.overhear(m)
	if m.Slot == (protocol.Slot{Phase: protocol.Commit}) {
		s.firstSaid(m.Round, m.From)
	}
	if m.Slot == (protocol.Slot{Phase: protocol.Deal}) {
		s.firstSaid(m.Round, 0)
	}
	if m.Slot.Phase == protocol.Open && !s.liars().Has(m.From) {
		s.opened[m.Round] = add(s.opened[m.Round], protocol.Hash(m.Payload[:32]), true)
	}
}

// firstSaid notes when a hospital first committed to its deal. As hospital 0 it notes when any hospital first showed one.
func (s *sim) firstSaid(round uint64, p protocol.Party) {
	if key := [2]uint64{round, uint64(p)}; s.said[key] == 0 {
		s.said[key] = s.now + 1
	}
}

// copied reports whether a hospital in the sum could have copied another's update, because it committed after a deal was shown.
func (s *sim) copied(round uint64, included []protocol.Party) bool {
	shown := s.said[[2]uint64{round, 0}]
	return slices.ContainsFunc(included, func(p protocol.Party) bool { return s.said[[2]uint64{round, uint64(p)}] > shown })
}

// judge compares a result with the plain sum of its set.
func (s *sim) judge(round uint64, o protocol.Outcome) error {
	s.results[round] = add(s.results[round], o.Hash, protocol.NewSet(o.Included...))
	s.res.Copied = s.res.Copied || s.copied(round, o.Included)
	if o.Spoiled != "" { // a hospital in the set contributed a false update
		s.res.Wrong = s.res.Wrong || protocol.NewSet(o.Included...).And(s.falsifiers(round)) == (protocol.Set{})
		return nil
	}
	plain := make(protocol.Vector, len(o.Sum))
	for _, p := range o.Included {
		update, err := s.update(p, round)
		if err != nil {
			return err
		}
		for i, v := range update {
			plain[i] += v
		}
	}
	for i := range plain {
		if s.opt.Wraps {
			plain[i] = int64(int32(plain[i]))
		}
		if plain[i] != o.Sum[i] {
			s.res.Wrong = true
		}
	}
	if len(o.Included) < s.opt.Thresholds.SmallestSet() {
		s.res.Wrong = true
	}
	return nil
}
