package protocol

import "slices"

// A hospital that has lost its log sits the round out: it deals, attests, proposes and opens nothing. If it is one of a bare quorum, the
// others could then neither finish the round nor give it up. Where that is safe, it therefore seconds their votes for nil and for the
// empty choice, but never a vote for a set.
//
// It may have forgotten a lock, so it counts as one equivocator. "A lost log" in docs/design/protocol.md has the argument.

// maxSecondedViews limits the views in which a hospital seconds. If the others have not given the round up by then, they are locked on a
// set, and further views would only use up maxPosts while they wait for a member to return.
const maxSecondedViews = 64

// overlap returns how many hospitals any two quorums share at least.
func (t Thresholds) overlap() int { return 2*t.Quorum() - t.Parties }

// toleratesLostLog reports whether the agreement stays safe if an honest hospital forgets its votes.
func (t Thresholds) toleratesLostLog() bool { return t.Liars == 0 && t.overlap() >= 2 }

// leadersAfterLostLog returns how many others must describe a later round for a hospital that has lost its log to follow them. It cannot
// complete a certificate that includes its own votes, and the next round may be waiting for its description. Where a lost log is
// tolerated, one of q−1 others is honest, and has seen the round end.
func (t Thresholds) leadersAfterLostLog() int {
	if t.toleratesLostLog() {
		return t.Quorum() - 1
	}
	return t.Quorum()
}

// GuardsRestores reports whether a hospital that was restored from a backup needs the word of a whole quorum of the others before it
// signs again, and not just of q−1. It does wherever its lost log could otherwise complete a coalition that the quorum is meant to
// withstand: where two quorums may share only two hospitals, and under the strict quorum.
func (t Thresholds) GuardsRestores() bool {
	return t.Liars == 0 && (t.StrictQuorum || t.overlap() == 2) && t.Parties > 3
}

// Rejoin tells the round that this hospital enters it after a restore from a backup. It may have forgotten a key or a deal that only some
// peers hold, so a box can be invalid although both sides are honest. The hospital therefore neither rejects a box nor answers a rejection,
// either of which would publish an honest share. Call it before the first Step, and carry out its effects.
func (r *Round) Rejoin() Effects {
	r.out = Effects{}
	r.own.rejoined = true
	r.saveSecret([]byte{secretRejoined})
	return r.takeEffects()
}

// SitOut makes this hospital sit the round out although it has met none of its own messages, because it may have signed some. Call it
// before the first Step, and carry out its effects.
func (r *Round) SitOut() Effects {
	r.out = Effects{}
	r.sitOut()
	return r.takeEffects()
}

// SitsOut reports whether this hospital has lost its log of the round. The caller must tell the others: see [Ticked].
func (r *Round) SitsOut() bool { return r.own.lostLog }

// sitOut stops this hospital from signing, also after a restart.
func (r *Round) sitOut() {
	if !r.own.lostLog {
		r.own.lostLog = true
		r.saveSecret([]byte{secretLostLog})
	}
}

// maySecond reports whether this hospital, which has lost its log, is needed for a quorum and may safely vote.
func (r *Round) maySecond() bool {
	if !r.t.toleratesLostLog() {
		return false
	}
	// This hospital and the dishonest ones may have opened a sum with all that are absent now. No witness need have noticed, and a retry
	// would reveal the difference. That is ruled out if one of the absent has never taken part.
	if r.t.GuardsRestores() && r.rejected.Within(r.own.witnesses) {
		return false
	}

	q := r.t.Quorum()
	present := r.all.Minus(r.absent).Minus(NewSet(r.cfg.Self))
	return present.Len() < q && r.own.witnesses.Len() >= q-1
}

// lacksWitnesses reports whether it is too early to prevote a choice, because no peer could remind this hospital of that vote after a
// restore. A set has the attestations of a quorum, but the empty choice needs none, and a forgotten prevote for it could release the locks
// on a set that is certified later. That yields a second sum only where fewer openings than a quorum's reveal something, so only there
// does the empty choice wait until a quorum has voted, which costs one view.
func (b *byzantineAgreement) lacksWitnesses(c choice) bool {
	r := b.r
	if !c.aborts() || !r.t.GuardsRestores() {
		return false
	}
	if _, needed := r.scheme.Openers(); needed >= r.t.Quorum() && r.cfg.Description.Packing <= 1 {
		return false
	}

	witnesses := NewSet(r.cfg.Self)
	for p := range r.all.members {
		if b.highest[p] >= 0 {
			witnesses.Add(p)
		}
	}
	return witnesses.Len() < r.t.Quorum()
}

// isEmptyChoice reports whether a vote of a view is for an empty choice. One that lists abstainers is known only by its proposal.
func (b *byzantineAgreement) isEmptyChoice(v *viewState, id Hash) bool {
	proposesIt := func(p *proposalState) bool { return p.id == id && p.payload.Choice.aborts() }
	return id == choice{}.id(b.r.hash) || slices.ContainsFunc(v.proposals, proposesIt)
}

// earlierBackersOfEmptyChoice returns the hospitals that have prevoted an empty choice before the current view.
func (b *byzantineAgreement) earlierBackersOfEmptyChoice() (all Set) {
	for view, v := range b.views {
		for id, backers := range v.backers[stepPrevote] {
			if view < b.view && b.isEmptyChoice(v, id) {
				all = all.Or(backers)
			}
		}
	}
	return all
}

// second casts the votes of a hospital that has lost its log. It votes in a step once q−1 witnesses have.
func (b *byzantineAgreement) second() error {
	r := b.r
	b.skipAhead()
	if !r.maySecond() {
		return nil
	}
	if b.secondsFrom == 0 {
		return b.leaveForgottenViews()
	}
	if b.view >= b.secondsFrom+maxSecondedViews {
		return nil
	}

	v := b.viewAt(b.view)
	lacksOnlySelf := func(voters Set) bool { return voters.And(r.own.witnesses).Len() >= r.t.Quorum()-1 }
	for _, step := range []uint8{stepPrevote, stepPrecommit} {
		if !lacksOnlySelf(v.voters[step]) {
			continue
		}

		var vote votePayload
		for id, backers := range v.backers[step] {
			if lacksOnlySelf(backers) && b.isEmptyChoice(v, id) {
				vote.Value = id
			}
		}
		if err := r.sign(Slot{Phase: b.phase, View: b.view, Step: step}, vote.encode()); err != nil {
			return err
		}
	}
	return nil
}

// leaveForgottenViews leads the others to a view in which this hospital cannot have signed, once q−1 witnesses have been voting for the
// timeout of a view. Entering a view takes a quorum of precommits in the one before, and a witness is in every quorum, so this hospital
// has been at most one view ahead of them.
func (b *byzantineAgreement) leaveForgottenViews() error {
	r := b.r
	voting := 0
	for p := range r.own.witnesses.members {
		if b.highest[p] >= 0 {
			voting++
		}
	}
	if voting < r.t.Quorum()-1 {
		b.viewStart = r.tick
	}

	view := slices.Max(b.highest) + 2
	if r.tick-b.viewStart < uint64(r.cfg.Description.Deadlines.View) || view > maxView {
		return nil
	}
	b.secondsFrom = uint32(view)
	return r.sign(Slot{Phase: b.phase, View: b.secondsFrom, Step: stepPrevote}, votePayload{}.encode())
}
