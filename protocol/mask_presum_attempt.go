package protocol

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
)

// attempt is one try at adding up the masked updates of a set before the opening. The first is over all hospitals that joined, and
// each later one over those that answer its roll call. The View of its slots is its number.
//
// Hospitals close a roll call on their own, so a dropout in the middle of it can leave them with different sets. The adders
// therefore name their set, and a difference fails the attempt.
type attempt struct {
	s        *presum
	number   uint32
	answered Set                     // hospitals that have called or answered the roll
	posted   map[Party]presumPayload // by adder
	calledAt uint64                  // tick at which this hospital answered

	// The following are set when the roll call is closed.
	set     Set
	repeats bool            // the previous attempt had the same set
	began   uint64          // tick of the first attempt over this set
	slices  map[Party][]int // by adder, in ascending order

	withoutUpdate Set          // members whose update has not arrived, as far as this hospital adds it
	withoutSum    Set          // members whose checksum or slices of the masked sum have not arrived
	own           map[int]Part // by slice: this hospital's sums; nil until it has added them
	sums          []Source     // by slice

	choice  choice // without holders; empty until all updates and roots are posted
	id      Hash   // of choice
	checked bool   // the masked sum has arrived and was compared with the checksums
}

func (a *attempt) slot(step uint8) Slot { return Slot{Phase: Mask, View: a.number, Step: step} }

// survivors returns the members of the previous set that have answered the roll call and posted their updates, and reports whether
// the wait for the others is over. An update has been due since the masking began, and an answer since this hospital's own.
func (a *attempt) survivors() (set Set, complete bool) {
	m := a.s.m
	r := a.s.m.r
	deadlines := r.cfg.Description.Deadlines

	var unposted Set
	for _, p := range a.s.closed.set.Parties() {
		if a.s.update(p) == nil {
			unposted.Add(p)
		}
	}
	silent := a.s.closed.set.Minus(unposted).Minus(a.answered)

	return a.s.closed.set.Minus(unposted).Minus(silent),
		r.doneFetching(unposted, m.began, deadlines.Deal, m.attemptBytes()) && r.doneWaiting(silent, a.calledAt, deadlines.Attest)
}

// close fixes the set of the attempt, and assigns its slices.
func (a *attempt) close(set Set) {
	s := a.s
	r := a.s.m.r
	a.set = set
	a.began = r.tick
	a.withoutUpdate = set
	a.withoutSum = set
	if s.closed != nil && s.closed.set == set { // otherwise calling the roll again and again would postpone the deadline
		a.repeats = true
		a.began = s.closed.began
	}
	s.closed = a
	r.changed = true

	a.slices = map[Party][]int{}
	a.sums = make([]Source, s.m.slicing.count)
	for i, adder := range s.m.slicing.assignAdders(s.attempts[0].set, set) {
		a.slices[adder] = append(a.slices[adder], i)
	}
}

// assignAdders returns the adder of each slice among the survivors of those that joined. It is the first hospital in the slice's
// order, if that has joined, and the other slices are spread evenly. The slices of a dropout go to survivors by rendezvous hashing
// (Thaler and Ravishankar, 1998), so a survivor keeps every slice that it has fetched, however many drop out after it.
func (s *slicing) assignAdders(joined, survivors Set) []Party {
	members := joined.Parties()
	adders := make([]Party, s.count)
	next := int(s.round % uint64(len(members)))
	for i := range adders {
		if adders[i] = s.partyAt(i, 0); !joined.Has(adders[i]) {
			adders[i] = members[next]
			next = (next + 1) % len(members)
		}
		if survivors.Has(adders[i]) {
			continue
		}

		var highest Hash
		for _, p := range survivors.Parties() {
			// The survivor with the highest hash of round, slice and hospital wins. Party(i) only serves to encode the slice in two
			// bytes.
			weight := Digest("consilium/adder/1", binary.BigEndian.AppendUint64(nil, s.round), Party(i).Append(nil), p.Append(nil))
			if bytes.Compare(weight[:], highest[:]) >= 0 {
				adders[i] = p
				highest = weight
			}
		}
	}
	return adders
}

// add fetches this hospital's slices of the updates of the set, adds them up, and posts the roots.
func (a *attempt) add() error {
	r := a.s.m.r
	m := a.s.m
	mine := a.slices[r.cfg.Self]
	if len(mine) == 0 || a.own != nil || a.recoverSums(mine) {
		return nil
	}

	wanted := m.slicing.newClaim(mine...)
	for _, p := range a.withoutUpdate.Parties() {
		switch state := a.s.update(p); {
		case state == nil:
		case !slices.ContainsFunc(mine, func(i int) bool { return state.slice(i) == nil }):
			a.withoutUpdate = a.withoutUpdate.Minus(NewSet(p))
		case p != r.cfg.Self && !wanted.within(state.requested): // its own update is computed again after a restart
			m.requestSlices(p, state, wanted.has)
		}
	}
	if a.withoutUpdate != (Set{}) {
		return nil
	}

	posted := presumPayload{}
	own := map[int]Part{}
	if a.number > 0 {
		posted.Set = a.set
	}
	for _, i := range mine {
		var updates []Source
		for _, p := range a.set.Parties() {
			updates = append(updates, a.s.update(p).slice(i))
		}
		first, count := m.slicing.span(i)
		parts, err := r.cfg.Keep.store(a.s.adder.AddMasked(updates, first, count))
		if err != nil {
			return fmt.Errorf("add up slice %d: %w", i, err)
		}
		own[i] = parts[0]
		posted.Roots = append(posted.Roots, parts[0].Ref.Root)
		r.out.Serve = append(r.out.Serve, parts[0])
	}
	a.own = own
	r.changed = true
	return r.broadcast(a.slot(stepPresum), posted.encode())
}

// recoverSums requests the sums that this hospital has posted before a restart, and reports whether it has them all. Config.Keep has
// stored them. They are also added up again meanwhile, since a restored home lacks them, and releases up to 0.18.0 did not sync them.
func (a *attempt) recoverSums(mine []int) bool {
	r := a.s.m.r
	roots := a.posted[r.cfg.Self].Roots
	if len(roots) != len(mine) {
		return false
	}

	own := map[int]Part{}
	for at, i := range mine {
		ref := a.s.m.slicing.sumRef(i, roots[at])
		content := r.fetch(r.cfg.Self, ref, nil)
		if content == nil {
			continue
		}
		if found, err := RefOf(content); err == nil && found == ref {
			own[i] = Part{ref, content}
		}
	}
	if len(own) < len(mine) {
		return false
	}

	a.own = own
	a.withoutUpdate = Set{}
	r.changed = true
	return true
}

// agrees reports whether an adder has added over the same set as this hospital.
func (a *attempt) agrees(p presumPayload) bool { return a.number == 0 || p.Set == a.set }

// attest fetches the slices of the masked sum as their roots are posted. When all have arrived and match the checksums, it attests
// the choice. Fetched parts are durable before that message is sent.
func (a *attempt) attest() error {
	s := a.s
	r := a.s.m.r
	if a.checked {
		return nil
	}

	announced := true
	for _, p := range a.withoutSum.Parties() {
		announced = a.fetchSums(p) && announced
	}
	if !announced || s.faulty {
		return nil
	}

	// The choice is known before its content, so that a hospital on a slow line can propose what the others hold.
	// An empty choice here is one that has not been filled in yet.
	if a.choice.aborts() {
		a.choice.Sums = make([]Hash, len(a.sums))
		for _, p := range a.set.Parties() {
			a.choice.Included = append(a.choice.Included, partyHash{p, s.update(p).id})
			for at, i := range a.slices[p] {
				a.choice.Sums[i] = a.posted[p].Roots[at]
			}
		}
		a.id = a.choice.id(r.hash)
		r.changed = true
	}
	if a.withoutSum != (Set{}) {
		return nil
	}

	var checksums [][]byte
	for _, p := range a.set.Parties() {
		checksums = append(checksums, s.update(p).payload.Checksum)
	}
	got, err := s.adder.Checksum(slicedVector{s.m.slicing, a.sums})
	if err != nil && !isInvalid(err) {
		return fmt.Errorf("check the masked sum: %w", err)
	}
	a.checked = true
	s.faulty = err != nil || !bytes.Equal(got, s.adder.AddChecksums(checksums))
	if s.faulty {
		return nil
	}
	return r.broadcast(a.slot(stepHoldsSum), holdsSumPayload{a.id}.encode())
}

// fetchSums fetches the slices that one member has added up, and reports whether it has announced them and its own update.
func (a *attempt) fetchSums(p Party) (announced bool) {
	state := a.s.update(p)
	list := a.slices[p]
	sums, posted := a.posted[p]
	posted = posted && a.agrees(sums)
	if state != nil && state.payload.Checksum == nil || posted && len(sums.Roots) != len(list) {
		a.s.faulty = true
		return false
	}
	if state == nil || !posted && len(list) > 0 {
		return false
	}
	if p == a.s.m.r.cfg.Self && a.own == nil && len(list) > 0 { // after a restart, add finds them again
		return true
	}

	complete := true
	for at, i := range list {
		if a.sums[i] == nil {
			a.sums[i] = a.s.content(i, sums.Roots[at], p)
		}
		complete = complete && a.sums[i] != nil
	}
	if complete {
		a.withoutSum = a.withoutSum.Minus(NewSet(p))
	}
	return true
}

// failed reports whether to call the roll: a member is absent before it has delivered, an adder names another set, or nothing has
// arrived for a deadline. An absent member that has delivered here is left to the hospitals that it has failed.
func (a *attempt) failed() bool {
	owing := a.withoutSum
	if len(a.slices[a.s.m.r.cfg.Self]) > 0 {
		owing = owing.Or(a.withoutUpdate)
	}
	if owing.And(a.s.m.r.absent) != (Set{}) {
		return true
	}

	if a.number > 0 {
		for p, sums := range a.posted {
			if a.set.Has(p) && !a.agrees(sums) {
				return true
			}
		}
	}
	// If the last roll call left the set unchanged, another would not help; hopeless judges such an attempt instead.
	return !a.repeats && a.idle()
}

// idle reports whether nothing has arrived for a deadline, or the attempt has taken longer than its size allows.
func (a *attempt) idle() bool {
	m := a.s.m
	return m.r.transferOverdue(a.began, m.r.cfg.Description.Deadlines.Deal, m.attemptBytes())
}

// hopeless reports whether an attempt is stuck although all its members have answered the roll. Only a hospital whose own download
// stands still can tell. The others may be waiting for an adder on a slow line, so they wait as long as the size allows.
func (a *attempt) hopeless() bool {
	m := a.s.m
	r := a.s.m.r
	if !a.repeats || !a.idle() {
		return false
	}

	downloading := len(a.slices[r.cfg.Self]) > 0 && a.own == nil
	for _, p := range a.withoutSum.Parties() {
		_, posted := a.posted[p]
		downloading = downloading || posted
	}
	return downloading || r.tick-a.began >= uint64(r.cfg.Description.Deadlines.Deal)+r.allowance(m.attemptBytes())
}
