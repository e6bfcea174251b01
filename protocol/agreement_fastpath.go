package protocol

import "slices"

// This file implements the fast path. If the first attestations of all n hospitals list the same n deals, they form a certificate
// by themselves, and a hospital that holds them opens without the three steps of a vote. This is one-step consensus (Brasileiro,
// Greve, Mostefaoui and Raynal, "Consensus in one communication step", 2001), except that it needs all n hospitals instead of n−f.
// "The fast path" in docs/design/optimisations.md explains why no other set can then be certified.
//
// If one hospital attests twice, as a cloned home does, only some see the certificate. The second attestation then counts if a majority
// attests the same, and is passed on. The others vote meanwhile and reach the same set, because they ask a dealer before excluding it on
// a complaint. Progress is not guaranteed if messages also take longer than a view. For even n, or with the safe quorum, two sums still cannot
// be opened, which would take at least n+2 openings where there are n+1.

// firstAttestation is an attestation with sequence number 0. An equivocating hospital has more than one.
type firstAttestation struct {
	held   []partyHash
	digest Hash // of the payload
}

// firstBy returns the hospitals whose first attestation has this payload digest.
func (a *attestations) firstBy(digest Hash) (set Set) {
	for p, lists := range a.first {
		if slices.ContainsFunc(lists, func(l firstAttestation) bool { return l.digest == digest }) {
			set.Add(Party(p))
		}
	}
	return set
}

// needsConflict reports whether a conflicting first attestation must count. It does if a majority attests the same, because others
// may have taken the fast path with it.
func (a *attestations) needsConflict(m Message) bool {
	by := a.firstBy(m.payloadHash())
	return a.allowsFastPath() && m.Slot.View == 0 && 2*by.Len() > a.r.t.Parties && !by.Has(m.From)
}

// allowsFastPath reports whether the agreement may decide without a vote. That requires f = 0. It excludes scheme paillier, where
// the lists of commitments decide which deals count, and sliced updates, whose holders attest again when they take over a slice.
//
// With the safe quorum it excludes packed shares too. A hospital that attests twice can lead a few others onto the fast path while the
// rest decide otherwise. Their openings are fewer than k, which hides everything only if a polynomial has one value.
func (a *attestations) allowsFastPath() bool {
	d := &a.r.cfg.Description
	return d.Thresholds.Liars == 0 && !d.commitsFirst() && a.slicing == nil && (d.Packing <= 1 || !d.Thresholds.SafeQuorum)
}

// fastPathChoice returns the full set if the first attestations of all hospitals agree on it.
func (b *byzantineAgreement) fastPathChoice() (choice, bool) {
	a := b.attests
	if !a.allowsFastPath() || a.senders != b.r.all {
		return choice{}, false
	}

	for _, l := range a.first[1] { // a unanimous attestation is also that of hospital 1
		if len(l.held) == b.r.t.Parties && a.firstBy(l.digest) == b.r.all {
			return choice{Holders: b.r.all, Included: l.held}, true
		}
	}
	return choice{}, false
}

// actedOnAnother reports whether this hospital has already precommitted, opened, or masked its update for another choice. That can
// have happened if a member attests twice, or before a restart, when this hospital had not yet received all attestations.
func (b *byzantineAgreement) actedOnAnother(id Hash) bool {
	r := b.r
	if b.lockedView >= 0 && b.locked != id {
		return true
	}
	if m := r.masking; m != nil && b == m.join {
		mine := m.posts[r.cfg.Self]
		return len(mine) > 0 && mine[0].payload.Joined != id
	}
	mine := r.peers[r.cfg.Self].opening
	return mine != nil && mine.payload.Set != id
}

// possiblyDecided returns this hospital's first attestation if others may have decided it on the fast path. locked means that this
// hospital must vote for nothing else: every other hospital has attested the same or is convicted, or none of the rest has attested
// yet.
func (a *attestations) possiblyDecided() (list []partyHash, locked bool) {
	r := a.r
	own := a.first[r.cfg.Self]
	if !a.allowsFastPath() || len(own) == 0 || len(own[0].held) < r.t.Parties {
		return nil, false
	}

	others := r.all.Minus(a.firstBy(own[0].digest))
	locked = others.Within(r.convicted) || others.And(a.senders) == (Set{})
	// Somebody has attested another list, which rules out the fast path unless that hospital has equivocated. This possibility is kept
	// open only until the wait for attestations is over.
	if !locked && a.complete(uint64(r.cfg.Description.Deadlines.Attest)) {
		return nil, false
	}
	return own[0].held, locked
}

// toExclude returns the convicted hospitals, whose deals are kept out of a set. It returns none while a set may have been
// decided on the fast path.
func (a *attestations) toExclude() Set {
	if _, locked := a.possiblyDecided(); locked {
		return Set{}
	}
	return a.r.convicted
}

// decline sends an empty attestation if this hospital has voted without attesting. It will then not contribute to the fast path, and those
// who have done so are locked until they learn that.
func (a *attestations) decline() error {
	if a.own() != nil || !a.voted() || !a.locksOthersInVain() {
		return nil
	}

	slot := a.slot
	slot.View = 1
	a.began = a.r.tick
	return a.r.broadcast(slot, attestPayload{}.encode())
}

// locksOthersInVain reports whether some hospital has attested the deals of all, although the round is due to be given up because it needs
// a hospital that has lost its log.
func (a *attestations) locksOthersInVain() bool {
	listsAll := func(own []firstAttestation) bool { return len(own) > 0 && len(own[0].held) == a.r.t.Parties }
	_, due := a.r.needsSitter()
	return due && a.allowsFastPath() && slices.ContainsFunc(a.first, listsAll)
}
