package protocol

import (
	"bytes"
	"cmp"
	"slices"
)

// attestState holds the latest attestation of a hospital.
type attestState struct {
	message Message
	payload attestPayload
	set     Set              // dealers whose deals it holds
	early   Set              // dealers whose deals it has lacked since before this hospital voted
	since   map[Party]uint64 // tick since when it has lacked each deal
}

// attestations holds what hospitals have attested: the deals that they hold and have verified. In scheme masked there are further
// ones for masked updates. Each of the two agreements of a round is about what was attested before it.
type attestations struct {
	r      *Round
	slot   Slot           // of the first attestation; View counts further ones
	latest []*attestState // by party
	said   Set            // hospitals that have attested something
	first  [][]firstList  // by party
	began  uint64         // tick of this hospital's latest attestation

	slicing *slicing // of the attested content, or nil
}

func newAttestations(r *Round, slot Slot) *attestations {
	return &attestations{
		r:       r,
		slot:    slot,
		latest:  make([]*attestState, r.t.Parties+1),
		first:   make([][]firstList, r.t.Parties+1),
		slicing: r.cfg.Description.slicingAt(slot),
	}
}

func (a *attestations) keep(m Message, p attestPayload) {
	if m.Slot.View == 0 {
		a.first[m.From] = append(a.first[m.From], firstList{p.Held, m.payloadHash()})
	}
	known := a.latest[m.From]
	if known != nil && known.message.Slot.View >= m.Slot.View {
		return
	}
	state := &attestState{message: m, payload: p, since: map[Party]uint64{}}
	for _, e := range p.Held {
		state.set.Add(e.Party)
	}
	for _, p := range a.r.all.Minus(state.set).Parties() {
		state.since[p] = a.r.tick
		if known != nil && !known.set.Has(p) {
			state.since[p] = known.since[p]
		}
		if !a.r.dealBallot().started || known != nil && known.early.Has(p) {
			state.early.Add(p)
		}
	}
	a.latest[m.From] = state
	a.said.Add(m.From)
}

// attest says which deals this hospital holds and has verified, until the dealers are decided.
func (r *Round) attest() error {
	if !r.settled() || r.dealBallot().decided != nil {
		return nil
	}
	held := r.dealers(dealHeld)
	if !r.cfg.Description.commits() { // with commitments the lists have left them out already
		held = held.Minus(r.cfg.Barred)
	}
	missing := r.expectedDeals().Minus(held).Minus(r.dealers(dealInvalid))
	var list []named
	for _, d := range held.Parties() {
		list = append(list, named{d, r.peers[d].deal.root()})
	}
	return r.attests.attest(attestPayload{Held: list}, missing, r.waited(missing, r.began[Deal], r.patienceFor(missing)))
}

// patienceFor returns how many ticks to wait for deals before attesting without them. Where a complaint never costs a published
// part, it comes early enough for its answer. So a hospital that lacks a deal that others hold says so early.
func (r *Round) patienceFor(missing Set) uint32 {
	deadline := r.cfg.Description.Deadlines.Deal
	if r.t.Liars == 0 && missing.Within(r.attests.attested()) {
		return deadline / 2
	}
	return deadline
}

// attested returns the dealers whose deals at least one hospital holds.
func (a *attestations) attested() (set Set) {
	for _, h := range a.said.Parties() {
		set = set.Or(a.latest[h].set)
	}
	return set
}

// attest posts what this hospital holds: when everything is here, or when little is missing and overdue. It attests again when
// more arrives, each time after a longer pause. After a restart less may be here for a while. To attest that would be a complaint,
// so it waits.
func (a *attestations) attest(p attestPayload, missing Set, overdue bool) error {
	r, deadlines := a.r, a.r.cfg.Description.Deadlines
	slot, last := a.slot, a.own()
	if last == nil {
		if len(p.Held) < r.smallest || missing.Len() > r.t.Parties-r.t.LeastHolders() || !overdue {
			return nil
		}
		if a.voted() || !r.cfg.admits(r.all) { // then this is no first attestation, so no hospital opens without a vote
			slot.View = 1
		}
	} else {
		grown := !p.Claim.within(last.payload.Claim)
		if !last.payload.Claim.within(p.Claim) || !grown && (attestsAll(last.payload, p.Held) ||
			r.tick-a.began < uint64(deadlines.Attest) && !a.awaited(p.Held)) {
			return nil
		}
		if r.tick-a.began < uint64(last.message.Slot.View) {
			return nil // all hospitals verify each attestation, and deals may come one by one
		}
		slot.View = last.message.Slot.View + 1
	}
	a.began = r.tick
	return r.say(slot, p.encode())
}

// own returns this hospital's latest attestation, or nil.
func (a *attestations) own() *attestState { return a.latest[a.r.cfg.Self] }

// voted reports whether this hospital has voted in the agreement that uses these attestations.
func (a *attestations) voted() bool {
	b := a.r.ballot
	if a == a.r.attests {
		b = a.r.dealBallot()
	}
	return b.highest[a.r.cfg.Self] >= 0
}

// complete reports whether the attestations that are here are enough to continue.
func (a *attestations) complete(deadline uint64) bool {
	return a.own() != nil && a.r.ready(a.said, a.r.described, a.began, uint32(deadline))
}

// awaited reports whether others wait for this hospital to attest one of these deals, which it has not attested yet. That is so
// if more than f hospitals hold the deal. It is also so if its dealer publishes the part that this hospital lacks.
func (a *attestations) awaited(held []named) bool {
	last := a.own().payload
	complained := a == a.r.attests && a.r.unasked()
	return slices.ContainsFunc(held, func(e named) bool {
		return !attestsAll(last, []named{e}) && (complained || a.holdersOf([]named{e}).Len() > a.r.t.Liars)
	})
}

// candidate returns the best choice that the present attestations allow. Every holder holds every included deal, there are enough
// holders, and as many deals as possible are included. Dealers with an open complaint are left out, because an honest dealer
// answers. Proved liars are left out as long as enough dealers remain. There is no candidate if a slice has too few holders, or
// if this hospital does not admit the set.
func (a *attestations) candidate() (choice, bool) {
	r, dealers := a.r, a.r.all
	if a == r.attests {
		dealers = dealers.Minus(r.disputed(true))
	}
	c, ok := a.candidateOf(dealers.Minus(a.shunned()))
	if !ok && a.shunned() != (Set{}) {
		c, ok = a.candidateOf(dealers)
	}
	return c, ok && len(a.uncovered(c.Holders)) == 0 && r.cfg.admits(c.set())
}

func (a *attestations) candidateOf(dealers Set) (choice, bool) {
	included := a.commonRoots(dealers)
	for len(included) >= a.r.smallest {
		holders := a.holdersOf(included)
		if a.r.t.Liars > 0 && holders.Len() >= a.r.t.LeastHolders() {
			holders = a.concise(holders)
		}
		if holders.Len() >= a.r.t.LeastHolders() {
			return choice{Holders: holders, Included: included}, true
		}
		included = a.withoutLeastHeld(included)
	}
	return choice{}, false
}

// commonRoots returns, for each dealer, the root that most hospitals attest. A dealer that has posted different deals to
// different hospitals has several.
func (a *attestations) commonRoots(dealers Set) []named {
	votes := map[named]int{}
	for _, h := range a.said.Parties() {
		for _, e := range a.latest[h].payload.Held {
			votes[e]++
		}
	}
	var best []named
	for _, p := range dealers.Parties() {
		var top named
		for _, h := range a.said.Parties() {
			root, ok := find(a.latest[h].payload.Held, p)
			if e := (named{p, root}); ok && votes[e] > votes[top] {
				top = e
			}
		}
		if top.Party != 0 {
			best = append(best, top)
		}
	}
	return best
}

// holdersOf returns the hospitals that attest all of these deals.
func (a *attestations) holdersOf(included []named) Set {
	var holders Set
	for _, h := range a.said.Parties() {
		if attestsAll(a.latest[h].payload, included) {
			holders.Add(h)
		}
	}
	return holders
}

// concise leaves out holders whose attestations would make a proposal's table of roots too long. Liars can attest invented deals,
// each with its own root. Honest hospitals attest one root of each dealer, and more than f hospitals attest the same in the end.
// So honest ones come first.
func (a *attestations) concise(holders Set) Set {
	votes := map[named]int{}
	for _, h := range a.said.Parties() {
		for _, e := range a.latest[h].payload.Held {
			votes[e]++
		}
	}
	odd := func(h Party) (count int) {
		for _, e := range a.latest[h].payload.Held {
			if votes[e] <= a.r.t.Liars {
				count++
			}
		}
		return count
	}
	order := holders.Parties()
	slices.SortStableFunc(order, func(g, h Party) int { return odd(g) - odd(h) })
	table, kept := map[named]bool{}, Set{}
	for _, h := range order {
		var added []named
		for _, e := range a.latest[h].payload.Held {
			if !table[e] {
				added = append(added, e)
			}
		}
		if len(table)+len(added) > a.mostRoots() {
			continue
		}
		kept.Add(h)
		for _, e := range added {
			table[e] = true
		}
	}
	return kept
}

// mostRoots limits the length of a proposal's table. In a sliced round claims need room, too.
func (a *attestations) mostRoots() int {
	if a.slicing != nil {
		return a.r.t.Parties + MaxParties/4
	}
	return maxRoots
}

func attestsAll(p attestPayload, included []named) bool {
	for _, e := range included {
		if root, ok := find(p.Held, e.Party); !ok || root != e.Hash {
			return false
		}
	}
	return true
}

// withoutLeastHeld drops the deal that the fewest hospitals attest.
func (a *attestations) withoutLeastHeld(included []named) []named {
	least, fewest := 0, len(a.r.all)*64+1
	for i, e := range included {
		if holders := a.holdersOf([]named{e}).Len(); holders < fewest {
			least, fewest = i, holders
		}
	}
	rest := append([]named{}, included[:least]...)
	return append(rest, included[least+1:]...)
}

// justify attaches the attestations of the holders to a choice.
func (a *attestations) justify(c choice) proposalPayload {
	p := proposalPayload{Choice: c}
	if c.aborts() {
		return p
	}
	for _, h := range c.Holders.Parties() {
		p.Roots = append(p.Roots, a.latest[h].payload.Held...)
	}
	slices.SortFunc(p.Roots, func(a, b named) int {
		return cmp.Or(cmp.Compare(a.Party, b.Party), bytes.Compare(a.Hash[:], b.Hash[:]))
	})
	p.Roots = slices.Compact(p.Roots)
	for _, h := range c.Holders.Parties() {
		said := a.latest[h]
		row := attestRow{
			From:      h,
			View:      said.message.Slot.View,
			Held:      make([]byte, (len(p.Roots)+7)/8),
			Signature: said.message.Signature,
			Claim:     said.payload.Claim,
		}
		for i, e := range p.Roots {
			if root, ok := find(said.payload.Held, e.Party); ok && root == e.Hash {
				row.Held[i/8] |= 1 << (i % 8)
			}
		}
		p.Attests = append(p.Attests, row)
	}
	return p
}
