package invitation

import (
	"slices"

	"consilium/internal/base/words"
	"consilium/node/roster"
)

// A member may sign an offer before it learns that the proposer has withdrawn it. Its consent is final, and keeps it out of all studies
// until a successor is in force. Three rules keep it from being stranded:
//
//   - The proposer offers no other roster until enough members for a quorum have answered that they have not signed. Otherwise the
//     consents could be split so that neither roster ever has a quorum.
//   - The signer keeps the offer. The proposer reinstates it, and if the proposer does not, the signer offers it to the others itself.
//   - If a quorum consents to another roster all the same, the signer may follow it: see consent.go.

// withdrawals is what a proposer remembers of its offers under the current roster.
type withdrawals struct {
	Withdrawn  []string `json:"withdrawn,omitempty"`  // hashes of the offers that may be reinstated
	Recipients []string `json:"recipients,omitempty"` // members that have been sent the present offer
	Unheard    []string `json:"unheard,omitempty"`    // members that have not answered since one was withdrawn, or have signed it
	HasRevoked bool     `json:"revoked,omitempty"`    // Withdrawn lacks some offers: see revoke

	isRevoking bool   // in this update
	lastHeard  string // the member that has answered in this update, and still has to drop the offer
}

// add notes that an offer is no longer made. If anybody has received it, all others have to answer: one that has not received it may be
// gone for good, and the next offer would then need the consent of a member that has signed this one.
func (w *withdrawals) add(r *roster.Roster, others []string) {
	if !w.isRevoking {
		w.Withdrawn = words.Add(w.Withdrawn, r.Hash().String())
	}
	if len(w.Recipients) > 0 {
		w.Unheard = others
	}
	w.Recipients = nil
}

// revoke keeps all offers so far from being reinstated, since no other member may revive an invitation that an operator has withdrawn.
func (w *withdrawals) revoke() {
	w.Withdrawn = nil
	w.HasRevoked, w.isRevoking = true, true
}

// permit reports whether a successor of the current roster may be offered, since enough members for a quorum have answered, and have signed
// no other.
func (w *withdrawals) permit(r *roster.Roster) bool {
	unheard := slices.DeleteFunc(slices.Clone(w.Unheard), func(name string) bool { return hasSigned(r.Consents, name) })
	if slices.Equal(w.Withdrawn, []string{r.Hash().String()}) && !w.HasRevoked { // there has been no other
		w.Recipients, unheard = unheard, nil
	}
	if len(unheard) > 0 && len(r.Before.Members)-len(unheard) < r.Before.Thresholds().Quorum() {
		return false
	}
	w.Unheard = unheard
	return true
}

// withdrawOwn withdraws this hospital's offer, unless it is the roster next, which may be nil.
func (s *State) withdrawOwn(next *roster.Roster) error {
	own, err := s.Own()
	if own == nil || next != nil && next.Hash() == own.Hash() {
		return err
	}

	delete(s.Offers, s.Name)
	if s.Current != nil { // the signatures of a founding are not final
		s.withdrawals.add(own, slices.DeleteFunc(Names(s.Current), func(name string) bool { return name == s.Name }))
	}
	if s.Confirmed == own.Hash().String() {
		s.Confirmed = ""
	}
	return nil
}

// wasWithdrawnTooLate reports whether r is a withdrawn offer that somebody has signed.
func (s *State) wasWithdrawnTooLate(r *roster.Roster) bool {
	return len(r.Consents) > 0 && slices.Contains(s.withdrawals.Withdrawn, r.Hash().String())
}

// reinstate replaces this hospital's offer by one that was withdrawn too late, as soon as enough members have answered. Somebody may have
// signed the replaced one, too.
func (s *State) reinstate() error {
	if err := s.withdrawOwn(nil); err != nil {
		return err
	}
	if _, r := s.findOffer(func(r *roster.Roster) bool { return s.wasWithdrawnTooLate(r) && s.withdrawals.permit(r) }); r != nil {
		return s.setOffer(s.Name, r)
	}
	return nil
}

// noteAnswer is called when a member's message has been merged. It stops waiting for that member, unless it has consented to an offer.
func (s *State) noteAnswer(by string) error {
	w := &s.withdrawals
	if len(w.Withdrawn)+len(w.Unheard) == 0 {
		return nil
	}

	_, signed := s.findOffer(func(r *roster.Roster) bool { return hasSigned(r.Consents, by) })
	if at := slices.Index(w.Unheard, by); at >= 0 && signed == nil {
		w.Unheard = slices.Delete(w.Unheard, at, at+1)
		w.lastHeard = by
	}
	return s.propose()
}

// hearWithdrawal handles an offer that is missing from its proposer's message.
func (s *State) hearWithdrawal(by string, m *Message) error {
	held, err := s.offer(by)
	if held == nil || s.Current == nil || m.has(held) {
		return err
	}

	// The proposer is about to learn from the reply that the offer is unsigned here, so that has to stay true.
	if len(held.Consents) == 0 && slices.Contains(m.Waiting, s.Name) {
		delete(s.Offers, by)
		if s.Confirmed == held.Hash().String() {
			s.Confirmed = ""
		}
	}
	return s.takeOverIfSigned(by)
}

// hearReinstatement stores a signed offer as a member's, although another member has brought it first. Signatures go only to those that
// make an offer, so the change would otherwise wait whenever that other member is offline.
func (s *State) hearReinstatement(by string, m *Message) error {
	_, r := s.findOffer(func(r *roster.Roster) bool { return len(r.Consents) > 0 && !hasQuorumOfConsents(r) && m.has(r) })
	if r == nil || bringsKey(r) || s.isOfferOf(by, r) || s.isOfferOf(s.Name, r) {
		return nil
	}

	if err := s.takeOverIfSigned(by); err != nil {
		return err
	}
	return s.setOffer(by, r)
}

func (s *State) isOfferOf(by string, r *roster.Roster) bool {
	held, _ := s.offer(by) // Settle reports the error
	return held != nil && held.Hash() == r.Hash()
}

// takeOverIfSigned makes a member's offer this hospital's own, if this hospital has consented to it.
func (s *State) takeOverIfSigned(by string) error {
	held, err := s.offer(by)
	if held == nil || !hasSigned(held.Consents, s.Name) {
		return err
	}

	consented, err := s.consented()
	if err != nil || consented != held.Hash().String() {
		return err
	}
	if err := s.withdrawOwn(held); err != nil {
		return err
	}
	delete(s.Offers, by)
	s.withdrawals.Unheard = nil // this hospital can offer no other roster
	return s.setOffer(s.Name, held)
}

// has reports whether a message carries a roster, with whichever signatures.
func (m *Message) has(r *roster.Roster) bool {
	return slices.ContainsFunc(m.Rosters, func(text string) bool {
		sent, err := parseRoster(text)
		return err == nil && sent.Hash() == r.Hash()
	})
}
