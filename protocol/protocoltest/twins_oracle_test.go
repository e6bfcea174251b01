package protocoltest

import (
	"slices"

	"consilium/protocol"
	"consilium/protocol/scheme"
)

// This file judges a run by what the dishonest members can open, whatever the honest hospitals return. They are granted every message
// that an honest hospital has broadcast, and their own shares or key shares for any set.

// revealed lists what a hospital's scheme has computed for others, in all its restarts.
type revealed struct {
	opened []protocol.Certified
	masked []protocol.Certified // the hospitals for which it has masked its update
}

// watch returns a scheme that behaves as s does, and notes what it reveals. Each case embeds the concrete type, so that the optional
// interfaces stay.
func (v *revealed) watch(s protocol.Scheme) protocol.Scheme {
	switch s := s.(type) {
	case *scheme.Shamir:
		return watchedShamir{s, v}
	case *scheme.Masked:
		return watchedMasked{s, v}
	}
	return watchedPaillier{s.(*standIn), v}
}

type watchedShamir struct {
	*scheme.Shamir
	*revealed
}

func (s watchedShamir) Open(set protocol.Certified, seed protocol.Seed) (protocol.Body, error) {
	s.opened = append(s.opened, set)
	return s.Shamir.Open(set, seed)
}

type watchedPaillier struct {
	*standIn
	*revealed
}

func (s watchedPaillier) Open(set protocol.Certified, seed protocol.Seed) (protocol.Body, error) {
	s.opened = append(s.opened, set)
	return s.standIn.Open(set, seed)
}

type watchedMasked struct {
	*scheme.Masked
	*revealed
}

func (s watchedMasked) Open(set protocol.Certified, seed protocol.Seed) (protocol.Body, error) {
	s.opened = append(s.opened, set)
	return s.Masked.Open(set, seed)
}

func (s watchedMasked) Mask(joined protocol.Certified, update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	s.masked = append(s.masked, joined)
	return s.Masked.Mask(joined, update, seed)
}

// Check skips the Feldman commitments, which would take most of the search's time. Twins deal only valid shares.
func (watchedMasked) Check(protocol.Party, protocol.Body) error { return nil }

func authors(posts []protocol.Post) (set protocol.Set) {
	for _, post := range posts {
		set.Add(post.From)
	}
	return set
}

// exposure is what the dishonest members have gained in a run.
type exposure struct {
	sums     []protocol.Set // the distinct sets of honest hospitals whose sum they can compute
	repeated bool           // they have a sum, and can also have its step summed again
}

// readsUpdate reports whether a sum, or the difference of two, is the update of a single honest hospital.
func (e exposure) readsUpdate() bool {
	for _, a := range e.sums {
		for _, b := range append([]protocol.Set{{}}, e.sums...) {
			if b.Within(a) && a.Minus(b).Len() == 1 {
				return true
			}
		}
	}
	return false
}

func (w *twinNetwork) exposure() (e exposure) {
	sums := w.openedSums
	if w.d.Scheme == protocol.SchemeMasked {
		sums = w.unmaskedSums
	}
	for _, sum := range sums() {
		if sum.Len() > 0 && !slices.Contains(e.sums, sum) {
			e.sums = append(e.sums, sum)
		}
	}

	// A retry begins if a quorum describes it. Others follow that quorum, but a hospital that has opened contributes no second time.
	retrying := w.dishonest
	willing := w.dishonest
	for _, r := range w.honest() {
		if o := r.round.Outcome(); o != nil && o.Unopened != "" {
			retrying++
		}
		if len(r.revealed.opened) == 0 {
			willing++
		}
	}
	t := w.d.Thresholds
	e.repeated = len(e.sums) > 0 && retrying >= t.Quorum() && willing >= t.SmallestSet()
	return e
}

// opens reports whether the dishonest members reach the scheme's threshold, with the honest hospitals that have made a matching opening.
func (w *twinNetwork) opens(matches func(protocol.Certified) bool) bool {
	shares := w.dishonest
	for _, r := range w.honest() {
		if slices.ContainsFunc(r.revealed.opened, matches) {
			shares++
		}
	}

	if w.d.Scheme == protocol.SchemePaillier {
		return shares >= scheme.HolderThreshold(w.d.Thresholds)
	}
	// With l values in a polynomial, any k−l+1 shares reveal linear combinations of them.
	return shares > w.d.Thresholds.Openings()-max(1, int(w.d.Packing))
}

// openedSums returns the honest hospitals of each set with enough openings. Openings of different sets do not combine.
func (w *twinNetwork) openedSums() (sums []protocol.Set) {
	honest := protocol.AllOf(len(w.honest()))
	for _, r := range w.honest() {
		for _, set := range r.revealed.opened {
			if w.opens(func(other protocol.Certified) bool { return other.ID == set.ID }) {
				sums = append(sums, authors(set.Included).And(honest))
			}
		}
	}
	return sums
}

// unmaskedSums returns the sets of honest hospitals from whose masked updates all masks can be removed. Here openings of different sets
// do combine, since each is a list of shares of single secrets.
func (w *twinNetwork) unmaskedSums() (sums []protocol.Set) {
	honest := protocol.AllOf(len(w.honest()))
	var knowsSelf, knowsPair protocol.Set // whose b and whose s can be reconstructed
	for _, p := range honest.Parties() {
		if w.opens(func(set protocol.Certified) bool { return authors(set.Included).Has(p) }) {
			knowsSelf.Add(p)
		}
		if w.opens(func(set protocol.Certified) bool { return authors(set.Joined).Minus(authors(set.Included)).Has(p) }) {
			knowsPair.Add(p)
		}
	}

	for _, r := range w.honest() {
		for _, joined := range r.revealed.masked {
			// A pairwise mask stays hidden if neither end's s is known. It cancels only in a sum with both ends.
			group := authors(joined.Joined).And(honest).Minus(knowsPair)
			if knowsPair.Has(r.cfg.Self) {
				group = protocol.NewSet(r.cfg.Self)
			}
			if group.Within(knowsSelf) && group.Within(w.maskersFor(joined.JoinedID)) {
				sums = append(sums, group)
			}
		}
	}
	return sums
}

// maskersFor returns the honest hospitals that have masked their updates for one agreed set of maskers.
func (w *twinNetwork) maskersFor(id protocol.Hash) (set protocol.Set) {
	for _, r := range w.honest() {
		if slices.ContainsFunc(r.revealed.masked, func(joined protocol.Certified) bool { return joined.JoinedID == id }) {
			set.Add(r.cfg.Self)
		}
	}
	return set
}
