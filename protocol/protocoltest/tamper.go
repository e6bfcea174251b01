package protocoltest

import (
	"encoding/binary"

	"consilium/protocol"
)

// tamper returns what h really sends to one recipient in place of m. For a Byzantine hospital that may be nothing, a forged
// message, or several messages.
func (s *sim) tamper(h, to *hospital, m protocol.Message) []protocol.Message {
	if m.From != h.party || h.session.Round() == nil { // only its own messages, and only during a round
		return []protocol.Message{m}
	}

	kinds := h.byzantineFaults(m.Round)
	active := func(kind string) bool { phase, ok := kinds[kind]; return ok && m.Slot.Phase >= phase }
	switch {
	case active(LeaveOut):
		return []protocol.Message{s.censor(h, m)}
	case active(Malformed):
		return s.malformed(h, to, m)
	case active(Equivocate) && s.adversary.votesForAll && protocol.IsVote(m):
		return s.everyVote(h, m)
	case active(Equivocate) && s.adversary.deceived.Has(to.party):
		return s.equivocate(h, m)
	}
	return []protocol.Message{m}
}

// Victim returns the hospital that a censoring one tries to keep out of the sum: its successor among that many parties.
func Victim(of protocol.Party, parties int) protocol.Party { return of%protocol.Party(parties) + 1 }

// censor returns m with the sender's victim omitted. Every recipient gets the same message, so this is no equivocation.
func (s *sim) censor(h *hospital, m protocol.Message) protocol.Message {
	return protocol.WithoutHospital(m, h.session.Round().Described(), h.signer(), Victim(h.party, s.opt.Thresholds.Parties))
}

// malformed corrupts one field of a message. The corrupted copy goes to all hospitals or to one half, in place of the right
// message, before it, or after it.
func (s *sim) malformed(h, to *hospital, m protocol.Message) []protocol.Message {
	// The choice depends only on the seed and the message, so it is the same for every recipient and every retransmission.
	pick := newRandom(s.opt.Seed, 1<<40|binary.BigEndian.Uint64(m.Signature[protocol.SignatureSize-8:])).Uint64()
	// Separate bits of pick decide whether to corrupt (three messages in four), which corruption to use, and how to send it.
	if pick%4 == 0 {
		return []protocol.Message{m}
	}

	key := protocol.Hash(m.Signature[protocol.SignatureSize-32:])
	if _, known := s.adversary.forged[key]; !known {
		s.adversary.forged[key] = &m // where there is nothing to corrupt
		if list := protocol.Corruptions(m); len(list) > 0 {
			other := protocol.Resigned(m, list[pick>>8%uint64(len(list))], h.session.Round().Described(), h.signer())
			s.adversary.forged[key] = &other
		}
	}

	bad := *s.adversary.forged[key]
	deceived := s.adversary.deceived.Has(to.party)
	switch pick >> 2 % 4 {
	case 0:
		return []protocol.Message{bad}
	case 1:
		if deceived {
			return []protocol.Message{bad}
		}
	case 2:
		if deceived {
			return []protocol.Message{bad, m}
		}
		return []protocol.Message{m, bad}
	case 3:
		return []protocol.Message{bad, m}
	}
	return []protocol.Message{m}
}

// everyVote returns a vote followed by one for each other proposed set, so that the Byzantine hospital supports any winner.
func (s *sim) everyVote(h *hospital, m protocol.Message) []protocol.Message {
	votes := []protocol.Message{m}
	for _, set := range s.adversary.proposed[viewKey(m)] {
		if vote, ok := protocol.Forge(m, h.session.Round().Described(), h.signer(), 0, set); ok &&
			string(vote.Payload) != string(m.Payload) {
			votes = append(votes, vote)
		}
	}
	return votes
}

// equivocate returns what the deceived half receives in place of m, which is the same for each of them.
func (s *sim) equivocate(h *hospital, m protocol.Message) []protocol.Message {
	key := protocol.Hash(m.Signature[protocol.SignatureSize-32:])
	other, known := s.adversary.forged[key]
	if !known {
		pick := newRandom(s.opt.Seed, uint64(h.party)<<32|uint64(m.Slot.Phase)<<24|uint64(m.Slot.View)<<8|uint64(m.Slot.Step)).Uint64()
		var vote protocol.Hash // for another set that was proposed, or for none
		// With several proposals the forged vote is for the latest. With one, a bit of pick chooses between it and nil.
		if sets := s.adversary.proposed[viewKey(m)]; len(sets) > 1 || pick&64 > 0 && len(sets) > 0 {
			vote = sets[len(sets)-1]
		}

		if pick&(7<<20) != 0 { // one time in eight it stays silent
			if forged, ok := protocol.Forge(m, h.session.Round().Described(), h.signer(), pick, vote); ok {
				other = &forged
				s.observeProposal(forged)
			}
		}
		s.adversary.forged[key] = other
	}

	if other == nil {
		return nil
	}
	return []protocol.Message{*other}
}
