package protocol

import "slices"

// conflictingMessage is a further message for a slot that its sender has already filled (an equivocation), or a malformed message.
// It is stored as evidence and relayed.
//
// Tendermint assumes that whatever one correct process receives, all receive. Other hospitals may have seen this message first and
// acted on it, so it also counts beside the first one whenever this hospital could not otherwise follow them.
type conflictingMessage struct {
	post
	content any  // nil for a malformed message, which is only evidence
	used    bool // it has been dispatched to the rules
}

// acceptConflict records an equivocation as evidence, and lets the conflicting message count if it is needed.
func (r *Round) acceptConflict(first, m Message, content any) {
	r.accuse(Equivocation, m.From, first, m)
	if m.From != r.cfg.Self && !r.hasMessage(&m) && r.needsConflict(m, content) {
		r.storeConflict(m)
	}
	_ = r.admitConflicts() // it returns no errors
}

// storeConflict logs and stores a conflicting or malformed message.
func (r *Round) storeConflict(m Message) {
	r.out.Save = append(r.out.Save, Record{Message: &m})
	r.peers[m.From].storedBytes += len(m.Payload)

	content, err := decodePayload(m.Slot, m.Payload)
	if err != nil || r.validator().check(m, content) != nil {
		content = nil
	}
	stored := post{m, m.id()}
	r.peers[m.From].conflicts = append(r.peers[m.From].conflicts, conflictingMessage{post: stored, content: content})
	r.conflicted.Add(m.From)
	r.index.add(stored, len(r.peers[m.From].conflicts))
}

// hasMessage reports whether exactly this message is stored.
func (r *Round) hasMessage(m *Message) bool {
	if known, ok := r.peers[m.From].posts[m.Slot.key()]; ok && known.message.isSame(m) {
		return true
	}

	for _, s := range r.peers[m.From].conflicts {
		if s.message.isSame(m) {
			return true
		}
	}
	return false
}

// admitConflicts dispatches the stored conflicting messages that have become necessary.
func (r *Round) admitConflicts() error {
	for p := range r.conflicted.members {
		for i := range r.peers[p].conflicts {
			s := &r.peers[p].conflicts[i]
			if !s.used && s.content != nil && p != r.cfg.Self && r.needsConflict(s.message, s.content) {
				s.used = true
				r.dispatch(s.message, s.content)
			}
		}
	}
	return nil
}

// needsConflict reports whether a conflicting message must count for this hospital to follow the others. That holds for the deal
// that binds its dealer, an answer that belongs to that deal, a proposal that others vote for, a vote for a known proposal, an
// opening that replaces a wrong one, an abort, and a result that this or another hospital has reached. Each case depends on the
// messages of honest hospitals, which bounds what an equivocating one can have stored.
func (r *Round) needsConflict(m Message, content any) bool {
	switch p := content.(type) {
	case dealPayload:
		// The new deal must be one that binds its dealer, for which bindingStatus returns dealHeld. It then replaces the known deal if
		// that is invalid or does not bind.
		known := r.peers[m.From].deal
		if r.bindingStatus(m.From, &dealState{payload: p}) != dealHeld || known == nil || known.status == dealHeld &&
			r.bindingStatus(m.From, known) == dealHeld {
			return false
		}
		return known.status == dealInvalid || r.bindingStatus(m.From, known) != dealHeld
	case answerPayload:
		return r.needsAnswer(m, p)
	case attestPayload:
		return r.attestsOf(m.Slot.Phase).needsConflict(m)
	case maskedPayload:
		return r.masking.needsConflict(m.From, p)
	case openPayload:
		known := r.peers[m.From].opening
		return known != nil && p.Set == r.agreement.decidedID && (known.payload.Set != p.Set || known.fault != "")
	case resultPayload: // the sender may have shown others the result that completes their quorum
		return !slices.ContainsFunc(r.peers[m.From].results, p.agrees) &&
			(p.Reason != "" || p.Sum == r.result.hash || r.signers(p.Sum).Len() > 0)
	case proposalPayload:
		return r.agreementOf(m.Slot.Phase).needsProposal(m.Slot.View, p)
	case sumPayload:
		return r.sums != nil && r.sums.needsConflict(m, p)
	case votePayload:
		return r.agreementOf(m.Slot.Phase).needsVote(m, p.Value)
	}
	return false
}

// needsAnswer reports whether a conflicting answer must count: it belongs to the deal, and the first answer was invalid.
func (r *Round) needsAnswer(m Message, p answerPayload) bool {
	d := r.peers[m.From].deal
	known := r.peers[m.From].answers[m.Slot.Subject]
	if d == nil || known == nil || known.status == dealHeld || r.bindingStatus(m.From, d) != dealHeld {
		return false
	}
	return p.belongsTo(d.payload, r.scheme.Shape(m.From), m.Slot.Subject) && known.status == dealInvalid
}

// needsProposal reports whether a leader's conflicting proposal must count. It must be justified and have more than f votes, one of
// which is then honest, and no valid proposal of the same choice may be stored already.
func (b *byzantineAgreement) needsProposal(view uint32, p proposalPayload) bool {
	v := b.viewAt(view)
	id := p.Choice.id(b.r.hash)
	prevotes, _ := v.count(stepPrevote, id)
	precommits, _ := v.count(stepPrecommit, id)
	if max(prevotes, precommits) <= b.r.t.Liars {
		return false
	}

	for _, known := range v.proposals {
		if known.id == id && b.isValid(known) {
			return false
		}
	}
	return b.justified(p)
}

// needsVote reports whether a conflicting vote must count: it is new, and is for nil or for a choice that was proposed in some
// view.
func (b *byzantineAgreement) needsVote(m Message, value Hash) bool {
	if b.viewAt(m.Slot.View).backers[m.Slot.Step][value].Has(m.From) {
		return false
	}
	if value == (Hash{}) {
		return true
	}

	for _, v := range b.order {
		if slices.ContainsFunc(v.proposals, func(p *proposalState) bool { return p.id == value }) {
			return true
		}
	}
	return false
}
