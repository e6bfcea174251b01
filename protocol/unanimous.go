package protocol

import "slices"

// The first attestations of all hospitals may name the deals of all, and the same ones. Then there is nothing left to agree on. A
// hospital that holds these attestations opens at once, which saves the three steps of a vote. This is consensus in one step, as
// in Brasileiro, Greve, Mostefaoui and Raynal 2001, "Consensus in one communication step". Here all hospitals are needed, and not
// n−f. docs/protocol.md explains under "The fast path" why no other set is certified then.

// firstList holds a hospital's first attestation. A hospital that contradicts itself has two.
type firstList struct {
	held []named
	name Hash // of the payload
}

// firstBy returns the hospitals that have attested this first.
func (a *attestations) firstBy(name Hash) (set Set) {
	for p, lists := range a.first {
		if slices.ContainsFunc(lists, func(l firstList) bool { return l.name == name }) {
			set.Add(Party(p))
		}
	}
	return set
}

// admits reports whether a second first attestation must count. Most hospitals attest the same, and some may have opened that
// because of this attestation.
func (a *attestations) admits(m Message) bool {
	by := a.firstBy(m.payloadHash())
	return a.voteless() && m.Slot.View == 0 && 2*by.Len() > a.r.t.Parties && !by.Has(m.From)
}

// voteless reports whether the round may do without a vote. No liars may be tolerated. In scheme paillier the lists decide which
// deals count, and they need a vote. Holders of slices attest again after they have taken over another one.
func (a *attestations) voteless() bool {
	return a.r.t.Liars == 0 && !a.r.cfg.Description.commits() && a.slicing == nil
}

// unanimous returns what all hospitals have attested first.
func (b *ballot) unanimous() (choice, bool) {
	a := b.attests
	if !a.voteless() || a.said != b.r.all {
		return choice{}, false
	}
	for _, l := range a.first[1] { // hospital 1 has attested what all have
		if len(l.held) == b.r.t.Parties && a.firstBy(l.name) == b.r.all {
			return choice{Holders: b.r.all, Included: l.held}, true
		}
	}
	return choice{}, false
}

// actedOnAnother reports whether this hospital has opened another choice, or masked for it. That can happen before a restart,
// when it had not yet received all attestations.
func (b *ballot) actedOnAnother(id Hash) bool {
	r := b.r
	if m := r.masking; m != nil && b == m.join {
		mine := m.posts[r.cfg.Self]
		return len(mine) > 0 && mine[0].payload.Joined != id
	}
	mine := r.peers[r.cfg.Self].opening
	return mine != nil && mine.payload.Set != id
}

// mayBeOpen returns this hospital's first attestation, if others may have opened that without a vote. sure means to vote for
// nothing else: all hospitals but proved liars have attested the same, or the others have attested nothing yet.
func (a *attestations) mayBeOpen() (list []named, sure bool) {
	r := a.r
	own := a.first[r.cfg.Self]
	if !a.voteless() || len(own) == 0 || len(own[0].held) < r.t.Parties {
		return nil, false
	}
	others := r.all.Minus(a.firstBy(own[0].name))
	sure = others.Within(r.liars) || others.And(a.said) == (Set{})
	if !sure && a.complete(uint64(r.cfg.Description.Deadlines.Attest)) {
		return nil, false
	}
	return own[0].held, sure
}

// shunned returns the proved liars, whose deals are left out. It returns none while a set with them may be open.
func (a *attestations) shunned() Set {
	if _, sure := a.mayBeOpen(); sure {
		return Set{}
	}
	return a.r.liars
}
