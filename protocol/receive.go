package protocol

import "fmt"

// receive accepts a message, or returns why not.
func (r *Round) receive(m Message) error {
	if m.From < 1 || int(m.From) >= len(r.peers) {
		return &Refusal{Why: fmt.Sprintf("sender %d is not in a roster of %d", m.From, r.t.Parties)}
	}
	if m.Round != r.cfg.Description.Round {
		return &Refusal{From: m.From, Why: fmt.Sprintf("round %d in round %d", m.Round, r.cfg.Description.Round)}
	}
	if r.holds(&m) {
		return nil
	}
	if !r.cfg.Signer.Verify(m.From, m.signedBytes(r.cfg.Description.Federation, r.cfg.Description.Epoch), m.Signature) {
		return unsigned(m)
	}
	if m.Description != r.hash {
		return r.refuseOther(m)
	}
	if m.outline != nil {
		return r.receiveOutline(m)
	}
	return r.acceptSigned(m)
}

func unsigned(m Message) *Refusal {
	return &Refusal{From: m.From, Unsigned: true, Why: "the signature does not verify in this federation and epoch"}
}

// refuseOther explains a message that was signed for another description of this round.
func (r *Round) refuseOther(m Message) error {
	refusal := &Refusal{From: m.From, Why: "it describes the round differently"}
	if m.Slot.Phase != Describe {
		return refusal
	}
	p, err := decodeDescribe(m.Payload)
	if err != nil {
		return refusal
	}
	other, err := DecodeDescription(p.Description)
	if err != nil || other.Hash() != m.Description {
		return refusal
	}
	refusal.Why += ": " + r.cfg.Description.Differences(other)
	refusal.Described = &other
	return refusal
}

// acceptSigned keeps a message whose signature was verified.
func (r *Round) acceptSigned(m Message) error {
	known, filled := r.peers[m.From].posts[m.Slot.key()]
	if filled && known.message.payloadHash() == m.payloadHash() {
		return nil // the same message, signed again
	}
	if m.From == r.cfg.Self && !filled {
		// This hospital signed the message, and has no record of it. Its store was lost, or restored from a backup. It must not
		// sign in this round again.
		r.own.amnesiac = true
		return &Refusal{
			From: m.From,
			Own:  true,
			Why:  fmt.Sprintf("this hospital signed slot %v and does not remember: it sits out round %d", m.Slot, m.Round),
		}
	}
	content, err := decodePayload(m.Slot, m.Payload)
	if err == nil {
		err = r.rules().accept(m, content)
	}
	if err != nil {
		r.accuse(Malformed, m.From, m)
		return &Refusal{From: m.From, Lie: true, Why: err.Error()}
	}
	if len(r.peers[m.From].posts)+len(r.peers[m.From].seconds) >= r.t.mostPosts() || r.peers[m.From].weight+len(m.Payload) > maxWeight {
		return &Refusal{From: m.From, Why: "more messages in one round than an honest hospital sends"}
	}
	if b := r.ballotFor(m.Slot); b != nil && m.Slot.View > b.view+maxAhead {
		b.highest[m.From] = max(b.highest[m.From], int64(m.Slot.View)) // L55 needs no more
		r.changed = true
		return nil
	}
	r.accept(m, content)
	if filled {
		return &Refusal{
			From: m.From,
			Lie:  true,
			Own:  m.From == r.cfg.Self,
			Why:  fmt.Sprintf("a second message for slot %v", m.Slot),
		}
	}
	return nil
}

// accept saves and keeps a message. For a slot that is filled already it keeps what is needed of the second message.
func (r *Round) accept(m Message, content any) {
	if known, filled := r.peers[m.From].posts[m.Slot.key()]; filled {
		r.acceptSecond(known.message, m, content)
		return
	}
	r.out.Save = append(r.out.Save, Record{Message: &m})
	r.peers[m.From].weight += len(m.Payload)
	r.keep(m, content)
}

// maxView limits the views of an agreement. An honest hospital would need months of timeouts to get there.
const maxView = 1 << 20

// maxAhead is how many views ahead of its own a hospital keeps messages. A hospital that is further behind first moves up. It
// then receives the messages of that view again.
const maxAhead = 64

// ballotFor returns the agreement to which a message of this slot belongs, or nil.
func (r *Round) ballotFor(s Slot) *ballot {
	if s.Phase == Agree || s.Phase == Mask && s.Step <= stepPrecommit {
		return r.ballotOf(s.Phase)
	}
	return nil
}

// keep files a message under its sender and slot, and its content for the rules.
func (r *Round) keep(m Message, content any) {
	r.peers[m.From].posts[m.Slot.key()] = post{m, m.id()}
	r.file(m, content)
}

// file stores the content of a message where the rules look for it.
func (r *Round) file(m Message, content any) {
	from, peer := m.From, &r.peers[m.From]
	if r.outcome != nil { // it is only passed on
		if p, ok := content.(resultPayload); ok {
			peer.results = append(peer.results, p)
			r.blameResult(from)
		}
		return
	}
	r.changed = true
	switch p := content.(type) {
	case describePayload:
		r.described.Add(from)
		peer.key = p.Key
	case trainingPayload:
		r.training.Add(from)
	case commitPayload:
		peer.commit = &p
		r.committed.Add(from)
		if p.Commitment == (Hash{}) && peer.deal == nil {
			r.abstained.Add(from)
		}
	case listPayload:
		r.keepList(from, p)
		r.own.listed = r.own.listed || from == r.cfg.Self
	case dealPayload:
		peer.deal = &dealState{payload: p}
		if !r.cfg.Description.commits() {
			r.committed.Add(from)
			r.abstained = r.abstained.Minus(NewSet(from)) // a hospital that says both is in the sum, or a proved liar
		}
	case boxPayload:
		if from == r.cfg.Self {
			r.own.boxed.Add(m.Slot.Subject)
		}
		if m.Slot.Subject == r.cfg.Self {
			peer.boxes = append(peer.boxes, p)
			if d := peer.deal; d != nil && d.status == dealInvalid {
				d.status = dealPending // this box may open
			}
		}
	case uselessPayload:
		peer.useless[m.Slot.Subject] = r.tick
	case answerPayload:
		peer.answers[m.Slot.Subject] = &answerState{message: m, payload: p}
	case attestPayload:
		r.attestsOf(m.Slot.Phase).keep(m, p)
	case proposalPayload, votePayload:
		r.ballotOf(m.Slot.Phase).keep(m, content)
	case maskedPayload:
		r.masking.keep(from, p)
	case presumPayload:
		r.masking.presum.roots[from] = p.Roots
	case holdsSumPayload:
		r.masking.presum.holding[from] = &m
	case openPayload:
		peer.opening = &openingState{payload: p}
	case sumPayload:
		r.sums.keep(m, p)
	case resultPayload:
		peer.results = append(peer.results, p)
	}
}
