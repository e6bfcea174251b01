package protocol

import "fmt"

// This file holds the start of a round, up to the point at which it is known whose deals to wait for. Every hospital signs the description,
// and prepares its deal once its update is ready. Only scheme paillier really commits first (commitsFirst). In the other schemes phase
// commit carries only abstentions and reports that a hospital is still training.

// describe begins the round by broadcasting the description and an ephemeral public key for boxes.
func (r *Round) describe() error {
	if r.hasPosted(Slot{Phase: Describe}) || r.own.lostLog {
		return nil
	}

	private, public, err := r.cfg.Sealer.NewKey()
	if err != nil {
		return fmt.Errorf("make a sealing key: %w", err)
	}
	r.own.key = private
	r.saveSecret(append([]byte{secretKey}, private...))

	return r.broadcast(Slot{Phase: Describe}, describePayload{r.cfg.Description.Encode(), public}.encode())
}

// commitsFirst reports whether the scheme needs commit-and-reveal. Paillier ciphertexts are malleable, so a rushing adversary could
// derive its deal from one that it has seen. The deals of shamir and masked are encrypted to their recipients and bound to the
// dealer, who must therefore know its shares.
func (d Description) commitsFirst() bool { return d.Scheme == SchemePaillier }

// mayDeal reports whether this hospital may deal, or commit to a deal. A quorum must have signed the same description. Without
// commitments the dealer also waits for all other descriptions until their deadline, because it needs a recipient's key to seal a
// box, and a box that was never sent is lost if the dealer drops out.
func (r *Round) mayDeal() bool {
	return r.began[Describe] > 0 && !r.own.lostLog && (r.cfg.Description.commitsFirst() || !r.awaitsDescriptions())
}

// awaitsDescriptions reports whether to wait for hospitals that have not described the round.
func (r *Round) awaitsDescriptions() bool {
	// began[Describe] holds its tick plus one (see reportTraining).
	return !r.doneWaiting(r.all.Minus(r.described), r.began[Describe]-1, r.cfg.Description.Deadlines.Commit)
}

// hasDealt reports whether this hospital has dealt, committed to a deal, or abstained.
func (r *Round) hasDealt() bool {
	return r.hasPosted(Slot{Phase: Commit}) || r.hasPosted(Slot{Phase: Deal})
}

// commit prepares this hospital's deal, and broadcasts a commitment to it if the scheme needs one. A hospital without an update
// abstains by committing to zero.
func (r *Round) commit() error {
	if r.hasDealt() || !(r.own.trained || r.own.deal != nil) || !r.mayDeal() {
		return nil
	}

	slot := Slot{Phase: Commit, Step: stepCommitment}
	r.began[Commit] = r.tick
	if r.own.deal == nil && r.own.update == nil {
		return r.broadcast(slot, commitPayload{}.encode())
	}

	if r.own.deal == nil {
		// The proof of an opening is derived from the deal's seed. One that was made without a deal must stay so after a restart.
		if r.cfg.Description.commitsFirst() && (r.own.openTask.started || r.hasPosted(Slot{Phase: Open})) {
			return nil
		}
		if err := r.prepareDeal(); err != nil || r.own.deal == nil {
			return err
		}
	}

	if !r.cfg.Description.commitsFirst() {
		return nil // reveal posts it
	}
	return r.broadcast(slot, commitPayload{r.own.deal.commitment}.encode())
}

// reportTraining starts the timeout for descriptions once a quorum of them has arrived. If this hospital has no update after a
// quarter of that timeout, it reports that it is still training, so that the others apply the longer Deadlines.Training.
func (r *Round) reportTraining() error {
	if r.described.Len() < r.t.Quorum() {
		return nil
	}
	if r.began[Describe] == 0 {
		r.began[Describe] = r.tick + 1 // offset by one, since 0 means not started
	}

	ready := r.own.deal != nil || r.own.trained && r.own.preparing == nil // encrypting counts as training
	if ready || r.own.lostLog || r.tick+1-r.began[Describe] < uint64(r.cfg.Description.Deadlines.Commit)/4 {
		return nil
	}
	return r.broadcast(Slot{Phase: Commit, Step: stepTraining}, trainingPayload{}.encode())
}

// awaitsDealers reports whether to wait for further dealers.
func (r *Round) awaitsDealers() bool {
	deadlines := r.cfg.Description.Deadlines
	missing := r.all.Minus(r.committed)
	began := r.began[Commit]
	if !r.hasDealt() { // this hospital is still training, so count from the descriptions
		began = max(1, r.began[Describe]) - 1
	}

	training := missing.And(r.training)
	silent := missing.Minus(r.training)
	if !r.cfg.Description.commitsFirst() { // mayDeal has already waited for hospitals without a description
		silent = silent.And(r.described)
	}

	if r.othersHaveStoppedWaiting() {
		training = r.justListed(training)
	}

	// The round never goes on without more than f+c hospitals. Fewer are awaited until their deadline, which is longer for those that
	// have reported that they are training.
	return missing.Len() > r.t.Missing() || !r.mayDeal() ||
		!r.doneWaiting(silent, began, saturate32(uint64(deadlines.Commit)+uint64(r.cfg.Slack))) ||
		!r.doneWaiting(training, began, max(deadlines.Commit, deadlines.Training))
}

// othersHaveStoppedWaiting reports whether so many hospitals have closed their dealers that dishonest ones could complete a quorum. If
// the rest kept waiting for a member that has reported its training only to them, that member's list or attestation would choose the set.
func (r *Round) othersHaveStoppedWaiting() bool {
	closed := r.attests.senders.Or(r.listed).Len()
	tolerated := max(r.t.Liars, 1)
	return closed > tolerated && closed >= r.t.Quorum()-tolerated
}

// justListed returns those of the hospitals whose commitment has only just appeared on a list, which may have overtaken it. The wait
// is short, because a dishonest hospital can commit to some and not to the rest.
func (r *Round) justListed(hospitals Set) (listed Set) {
	deadlines := r.cfg.Description.Deadlines
	grace := uint64(min(deadlines.View, deadlines.Deal)) / 2
	for p := range hospitals.members {
		if on := r.peers[p].onLists; on.total > 0 && r.tick-on.since < grace {
			listed.Add(p)
		}
	}
	return listed
}

// awaitsTraining reports whether this hospital has dealt, and waits within Deadlines.Training for another that is still training. That
// time does not count towards Deadlines.Stall, which may be shorter: a retry would only begin the same training again.
func (r *Round) awaitsTraining() bool {
	training := r.training.Minus(r.committed)
	return !r.own.listed && r.hasDealt() && !r.doneWaiting(training, r.began[Commit], r.cfg.Description.Deadlines.Training)
}

// closeDealers fixes the set of dealers that this hospital waits for. With commitments it broadcasts the list of those that it
// holds. A deal counts only if its commitment is on q lists, and no deal is revealed before q lists exist. By then a quorum has
// closed its lists, so nobody can commit after seeing another's deal. Without commitments, attestation can begin at once.
//
// A hospital that is neither listed nor attested cannot enter the sum later, so this is where the round waits for the hospitals
// that Config.Admits requires, and drops those in Config.Barred.
func (r *Round) closeDealers() error {
	slot := Slot{Phase: Commit, Step: stepList}
	commits := r.cfg.Description.commitsFirst()
	counted := r.committed.Minus(r.cfg.Barred)
	dealers := counted.Minus(r.abstained)
	if r.own.listed || commits && !r.hasPosted(Slot{Phase: Commit}) || dealers.Len() < r.minSet ||
		r.awaitsDealers() || !r.admits(dealers) {
		return nil
	}

	r.own.listed = true
	r.changed = true
	r.began[Deal] = r.tick
	if !commits {
		return nil
	}

	var held []partyHash
	for _, p := range counted.Parties() {
		held = append(held, partyHash{p, r.peers[p].commit.Commitment})
	}
	return r.broadcast(slot, listPayload{held}.encode())
}

// dealersKnown reports whether it is known which deals to wait for.
func (r *Round) dealersKnown() bool {
	if r.cfg.Description.commitsFirst() {
		return r.listed.Len() >= r.t.Quorum()
	}
	return r.own.listed
}

// tally counts the lists on which a hospital's commitment appears. An equivocating hospital may have several commitments.
type tally struct {
	byCommitment map[Hash]int
	total        int    // lists with any of its commitments
	since        uint64 // the tick at which the first of them arrived
}

// tallyList counts the commitments on a sender's first list.
func (r *Round) tallyList(from Party, p listPayload) {
	r.listed.Add(from)
	for _, e := range p.Commitments {
		if e.Hash == (Hash{}) || int(e.Party) >= len(r.peers) {
			continue
		}
		t := &r.peers[e.Party].onLists
		if t.byCommitment == nil {
			t.byCommitment = map[Hash]int{}
			t.since = r.tick
		}
		t.byCommitment[e.Hash]++
		t.total++
	}
}

// quorumCommitment returns the commitment of p that is on q lists, which need not be the one that p sent to this hospital. There is
// at most one, because two quorums share an honest hospital and its list has only one entry for p.
func (r *Round) quorumCommitment(p Party) (Hash, bool) {
	for h, on := range r.peers[p].onLists.byCommitment {
		if on >= r.t.Quorum() {
			return h, true
		}
	}
	return Hash{}, false
}
