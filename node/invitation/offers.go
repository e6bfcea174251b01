package invitation

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node/roster"
)

// offer returns the roster that a hospital proposes, or nil.
func (s *State) offer(by string) (*roster.Roster, error) {
	text, ok := s.Offers[by]
	if !ok {
		return nil, nil
	}
	r, err := parseRoster(text)
	if err != nil {
		return nil, fmt.Errorf("%s: what %s proposes: %w", filepath.Join(s.home, File), by, err)
	}
	return r, nil
}

// hasAllSignatures reports whether this home's copies of a roster already have all signatures of r, so that there is nothing to verify or to
// save. Every member passes a roster on, so that is true of most copies that arrive.
func (s *State) hasAllSignatures(r *roster.Roster) bool {
	covers := func(held *roster.Roster) bool {
		return held != nil && held.Hash() == r.Hash() &&
			!slices.ContainsFunc(r.Signatures, func(g roster.Signature) bool { return !slices.Contains(held.Signatures, g) }) &&
			!slices.ContainsFunc(r.Consents, func(g roster.Signature) bool { return !slices.Contains(held.Consents, g) })
	}
	if covers(s.Current) {
		return true
	}

	// Several hospitals may offer the same roster, and each of these copies has to be up to date.
	found := false
	for by := range s.Offers {
		held, err := s.offer(by)
		if err != nil || held.Hash() == r.Hash() && !covers(held) {
			return false
		}
		found = found || covers(held)
	}
	return found
}

// setOffer stores a roster as the offer of a hospital.
func (s *State) setOffer(by string, r *roster.Roster) error {
	text, err := encodeRoster(r)
	if err == nil {
		s.Offers[by] = text
	}
	return err
}

// Own returns the roster that this hospital proposes, or nil.
func (s *State) Own() (*roster.Roster, error) { return s.offer(s.Name) }

// Find returns the roster with a code, or nil if there is none. others are the rosters that people could have meant.
func (s *State) Find(code string) (r *roster.Roster, others []*roster.Roster, err error) {
	for _, by := range slices.Sorted(maps.Keys(s.Offers)) {
		r, err := s.offer(by)
		if err != nil {
			return nil, nil, err
		}
		if bringsKey(r) {
			continue
		}
		of, err := Code(r.Hash())
		if err != nil {
			return nil, nil, err
		}
		if of == code {
			return r, nil, nil
		}
		others = append(others, r)
	}
	return nil, others, nil
}

// Hear merges another hospital's message into the state. from is the key that authenticated its connection: that of an invitation for
// a guest, and otherwise the hospital's own. refused is the answer for a guest that is not admitted. An error means an invalid
// message, or a fault of this disk.
func (s *State) Hear(from ed25519.PublicKey, m *Message) (refused *Refused, err error) {
	if at := slices.IndexFunc(s.Invited, func(i *Invited) bool { return i.Key.Equal(from) }); at >= 0 {
		if refused, err = s.hearGuest(s.Invited[at], m); err != nil || refused != nil {
			return refused, err
		}
		return nil, s.hearRosters("", m.Rosters)
	}

	if at := slices.IndexFunc(s.Voided, func(v voided) bool { return v.Key.Equal(from) }); at >= 0 {
		return new(s.Voided[at].Refused), nil
	}

	by, err := s.nameOf(from)
	if err != nil {
		return nil, err
	}
	if s.Current == nil { // from is the hospital that has invited this home
		s.Refused = m.Refused
		s.Waiting = m.Waiting
	}
	if err := s.hearWithdrawal(by, m); err != nil {
		return nil, err
	}
	if err := s.hearRosters(by, m.Rosters); err != nil {
		return nil, err
	}
	if err := s.hearReinstatement(by, m); err != nil {
		return nil, err
	}
	return nil, s.noteAnswer(by)
}

// nameOf returns the name of a member, or of the hospital that has invited this home.
func (s *State) nameOf(key ed25519.PublicKey) (string, error) {
	if s.Current != nil {
		if p, ok := s.Current.Find(key); ok {
			return s.Current.Name(p), nil
		}
	} else if i, err := s.Invitee(); err != nil {
		return "", err
	} else if i != nil && i.ByKey.Equal(key) {
		return i.By, nil
	}
	return "", errors.New("the sender is neither a member nor invited")
}

// hearRosters merges the signatures of known rosters, and stores a new one as the offer of the sender by. For a guest by is "": it
// may add signatures, but cannot propose a roster.
func (s *State) hearRosters(by string, texts []string) error {
	for _, text := range texts {
		r, err := parseRoster(text)
		if err == nil && s.hasAllSignatures(r) {
			continue
		}
		if err == nil {
			_, err = r.Unsigned() // it checks all signatures
		}
		if err != nil {
			return fmt.Errorf("the proposed roster is invalid: %w", err)
		}

		if missed := s.missedOnTheWayTo(r); missed != nil {
			r = missed
			if text, err = encodeRoster(r); err != nil {
				return err
			}
		}

		known, err := s.merge(r)
		if err != nil {
			return err
		}
		switch {
		// Nothing more to do: merge has taken the signatures of a known roster, and a guest cannot propose one.
		case known || by == "":
		case s.mayComeIntoForce(r):
			if err := s.takeOverIfSigned(by); err != nil {
				return err
			}
			s.Offers[by] = text
		case s.Current == nil:
			return fmt.Errorf("%s proposes a roster in which this hospital has a different identity, or different addresses from "+
				"those in config.toml: ask for a new invitation", by)
		}
	}
	return nil
}

// missedOnTheWayTo returns the predecessor of r that people here have confirmed, but which has not come into force here, or nil.
// Members offer only their latest roster. A hospital that has consented to an earlier one can sign no other, so it has to adopt that
// one first, unless r already has its signature.
func (s *State) missedOnTheWayTo(r *roster.Roster) *roster.Roster {
	if s.Current == nil || s.signed(r) {
		return nil
	}

	consented, _ := s.consented() // Settle reports the error
	for before := r.Before; before != nil && before.Epoch > s.Current.Epoch; before = before.Before {
		if hash := before.Hash().String(); hash == consented || hash == s.Confirmed {
			return before
		}
	}
	return nil
}

// merge adds the signatures of r to every copy of that roster here, and reports whether there is one.
func (s *State) merge(r *roster.Roster) (known bool, err error) {
	if s.Current != nil && s.Current.Hash() == r.Hash() {
		return true, s.saveLateSignatures(r)
	}
	for by := range s.Offers {
		held, err := s.offer(by)
		if err != nil {
			return false, err
		}
		if held.Hash() != r.Hash() {
			continue
		}
		known = true
		if err := held.Merge(r); err != nil {
			return false, err
		}
		if err := s.setOffer(by, held); err != nil {
			return false, err
		}
	}
	return known, nil
}

// saveLateSignatures saves signatures that arrive after the roster has come into force. A hospital that is restored from an older
// backup can then find its own signature in a member's copy, and need not confirm the roster again.
func (s *State) saveLateSignatures(r *roster.Roster) error {
	had := len(s.Current.Signatures) + len(s.Current.Consents)
	if err := s.Current.Merge(r); err != nil {
		return err
	}
	if len(s.Current.Signatures)+len(s.Current.Consents) == had {
		return nil
	}
	text, err := s.Current.Encode()
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(s.home, rosterFile), text, 0o600)
}

// mayComeIntoForce reports whether a roster may come into force here. It has to come after the current one. In a home that joins, it must
// have this hospital and the one that has invited it.
func (s *State) mayComeIntoForce(r *roster.Roster) bool {
	if s.Current != nil {
		for before := r.Before; before != nil; before = before.Before {
			if before.Hash() == s.Current.Hash() {
				return true
			}
		}
		return false
	}
	i, err := s.Invitee()
	if err != nil || i == nil {
		return s.Federation == r.Federation // a federation that this home founds
	}
	_, has := r.Find(i.ByKey)
	return has && s.containsSelf(r)
}

// containsSelf reports whether a roster contains this hospital with its current card.
func (s *State) containsSelf(r *roster.Roster) bool {
	p, ok := r.Find(s.id.Public())
	if !ok {
		return false
	}
	m := r.Members[p-1]
	return m.Name == s.card.Name && slices.Equal(m.Addresses, s.card.Addresses)
}

// Say returns the message for another hospital, identified by its key as in Hear. It notes who gets this hospital's offer, so call it
// within Update.
func (s *State) Say(to ed25519.PublicKey) (*Message, error) {
	m := &Message{}

	// A guest gets the roster in force if it is a member of that by now, and otherwise this hospital's offer.
	if at := slices.IndexFunc(s.Invited, func(i *Invited) bool { return i.Key.Equal(to) }); at >= 0 {
		m.Waiting = s.Missing()
		if card := s.Invited[at].Card; card != nil && s.Current != nil {
			if _, member := s.Current.Find(keyOf(*card)); member {
				return m, m.add(s.Current)
			}
		}
		if final := s.finalOffer(); final != nil {
			return m, m.add(final)
		}
		own, err := s.Own()
		if err != nil || own == nil {
			return m, err
		}
		return m, m.add(own)
	}

	// The recipient is a member, or the inviter of this home, which needs the home's card.
	by, err := s.nameOf(to)
	if err != nil {
		return nil, err
	}
	if i, err := s.Invitee(); err != nil {
		return nil, err
	} else if i != nil && s.Current == nil {
		m.Card = &s.card
		m.Proof = prove(s.id, i.Public())
	}

	if err := s.addOwn(m, by); err != nil {
		return nil, err
	}

	// It gets its own offer back once that has this hospital's signatures.
	theirs, err := s.offer(by)
	if theirs != nil && s.signed(theirs) {
		err = m.add(theirs)
	}
	if err != nil {
		return nil, err
	}

	// The roster in force lets a member catch up that has missed a change.
	if s.Current != nil && s.Current.Epoch > 1 {
		err = m.add(s.Current)
	}
	return m, err
}

// addOwn adds this hospital's offer to the message for a member. One that may have signed a withdrawn offer is first asked to answer,
// so that the new offer cannot replace its only copy of that one.
func (s *State) addOwn(m *Message, to string) error {
	own, err := s.Own()
	if err != nil {
		return err
	}

	if slices.Contains(s.withdrawals.Unheard, to) && (own == nil || !hasQuorumOfConsents(own)) {
		m.Waiting = []string{to}
		return nil
	}
	if own == nil {
		if to == s.withdrawals.lastHeard {
			m.Waiting = []string{to}
		}
		return nil
	}
	if len(own.Consents) == 0 { // a signed offer is never withdrawn
		s.withdrawals.Recipients = words.Add(s.withdrawals.Recipients, to)
	}
	return m.add(own)
}

func (m *Message) add(r *roster.Roster) error {
	text, err := encodeRoster(r)
	m.Rosters = append(m.Rosters, text)
	return err
}

// signed reports whether this hospital has given every signature that it can: as a member of r, and as one of the epoch before.
func (s *State) signed(r *roster.Roster) bool {
	by := func(list []roster.Signature, members *roster.Roster) bool {
		if members == nil {
			return true
		}
		p, member := members.Find(s.id.Public())
		return !member || hasSigned(list, members.Name(p))
	}
	return by(r.Signatures, r) && (by(r.Consents, r.Before) || s.isExemptFromConsent(r))
}

// Settle signs the offer that an operator here has confirmed, and returns an offer that is ready for Adopt, or nil. Such a roster has
// enough signatures, including this hospital's own if it is still a member. While a study runs, Settle signs no successor, because a
// hospital that has consented to one may not compute under the old roster.
func (s *State) Settle(studying bool) (*roster.Roster, error) {
	consented, err := s.consented()
	if err != nil {
		return nil, err
	}
	if err := s.offerKey(consented, studying); err != nil {
		return nil, err
	}
	if consented, err = s.consented(); err != nil { // offerKey may have consented
		return nil, err
	}

	for _, by := range slices.Sorted(maps.Keys(s.Offers)) {
		r, err := s.offer(by)
		if err != nil {
			return nil, err
		}

		// A hospital consents to only one successor of a roster.
		another := consented != "" && consented != r.Hash().String() && !s.isOvertakenBy(r)
		if s.Confirmed == r.Hash().String() && !s.signed(r) && !(studying && r.Before != nil) && !another {
			if err := s.sign(r); err != nil {
				return nil, err
			}
			if err := s.setOffer(by, r); err != nil {
				return nil, err
			}
		}

		missing, err := r.Unsigned()
		// A roster that removes this hospital comes into force without its signature.
		if _, in := r.Find(s.id.Public()); err == nil && len(missing) == 0 && (s.signed(r) || !in) {
			return r, nil
		}
	}
	return nil, nil
}

// Confirm records that people here have confirmed a roster, which Settle signs when it can. A roster has only one successor, so a
// second change waits for the first.
func (s *State) Confirm(r *roster.Roster) error {
	consented, err := s.consented()
	if err == nil && consented != "" && consented != r.Hash().String() && !s.isOvertakenBy(r) {
		err = errors.New("this hospital has confirmed another change of the members already: let the others confirm that one, too, and " +
			"then propose this one again")
	}
	if err == nil {
		s.Confirmed = r.Hash().String()
	}
	return err
}

// sign consents to a roster as a member of the epoch before, and signs it as a member of its own, as far as this hospital is either.
func (s *State) sign(r *roster.Roster) error {
	if r.Before != nil && !s.isExemptFromConsent(r) {
		if _, was := r.Before.Find(s.id.Public()); was {
			if err := r.TookPart(s.home); err != nil {
				return err
			}
			if err := r.Consent(s.home, s.id); err != nil {
				return err
			}
		}
	}
	if _, is := r.Find(s.id.Public()); !is {
		return nil
	}
	return r.Sign(s.id)
}

// Adopt puts a roster into force in this home, and removes the state that led to it. The invitations stay until their hospitals
// have connected as members.
func (s *State) Adopt(r *roster.Roster) error {
	if err := s.keepShare(r); err != nil {
		return err
	}

	text, err := r.Encode()
	if err != nil {
		return err
	}
	if err := durable.WriteFile(filepath.Join(s.home, rosterFile), text, 0o600); err != nil {
		return err
	}
	s.dropFulfilledChanges(r)
	s.Current = r
	s.dropObsolete()
	s.withdrawals = withdrawals{}
	if _, err := s.wanted(); err != nil { // too few members would remain, now that others have left
		s.Removed = nil
	}
	return s.propose()
}

// dropFulfilledChanges drops the pending invitations and removals that some roster on the way to a later one has carried out.
// Another member may have proposed it while this hospital was offline, or release 0.13.0 may have restored this home with them.
func (s *State) dropFulfilledChanges(later *roster.Roster) {
	if s.Current == nil {
		return
	}

	for r := later; r != nil && r.Epoch >= s.Current.Epoch; r = r.Before {
		members := Names(r)
		s.Removed = slices.DeleteFunc(s.Removed, func(name string) bool { return !slices.Contains(members, name) })
		s.void(func(i *Invited) bool {
			return slices.Contains(members, i.Name) && !slices.Contains(Names(later), i.Name)
		}, asWithdrawn)
	}
}

// dropSignedChanges drops the pending invitations and removals of a signed offer whose time has passed, whether or not it ever came
// into force. A newcomer that is a member now keeps its invitation until it has arrived.
func (s *State) dropSignedChanges(offer *roster.Roster) {
	s.Removed = slices.DeleteFunc(s.Removed, func(name string) bool { return !slices.Contains(Names(offer), name) })
	s.void(func(i *Invited) bool { return slices.Contains(Names(offer), i.Name) && !s.isMember(i.Name) }, asWithdrawn)
}

// dropObsolete drops what the current roster has made obsolete: the state of founding or joining, offers that do not succeed it,
// the invitations and removals that belonged to such an offer or have happened, and unused invitations of members. Read calls it too,
// since an operator may have copied the roster into the home.
func (s *State) dropObsolete() {
	if s.Current == nil {
		return
	}
	s.Invitation = ""
	s.Federation = ""
	s.Faults = nil
	s.Refused = nil
	s.Waiting = nil
	if own, _ := s.Own(); own != nil && len(own.Consents) > 0 && !s.mayComeIntoForce(own) {
		s.dropSignedChanges(own)
	}
	maps.DeleteFunc(s.Offers, func(by, _ string) bool {
		r, err := s.offer(by)
		return err != nil || !s.mayComeIntoForce(r)
	})
	if s.Confirmed == s.Current.Hash().String() {
		s.Confirmed = ""
	}
	s.Removed = slices.DeleteFunc(s.Removed, func(name string) bool { return !s.isMember(name) })
	s.withdrawals.Unheard = slices.DeleteFunc(s.withdrawals.Unheard, func(name string) bool { return !s.isMember(name) })

	// The hospital has come by another invitation, and no roster is proposed while one is unused.
	for _, m := range s.Current.Members {
		s.void(
			func(i *Invited) bool { return i.Name == m.Name && i.Card == nil },
			func(*Invited) Refused { return Refused{Why: Used, Since: time.Now().UTC(), Key: m.Fingerprint()} },
		)
	}
}

// Arrived removes the invitation of a hospital that has connected as a member.
func (s *State) Arrived(key ed25519.PublicKey) {
	s.void(func(i *Invited) bool { return i.Card != nil && bytes.Equal(keyOf(*i.Card), key) }, asUsed)
}

// NotIn returns a *RefusedError if the hospital that has invited this home refuses it.
func (s *State) NotIn(i *Invitation) error {
	if s.Refused == nil {
		return nil
	}
	return &RefusedError{Refused: *s.Refused, By: i.By, Name: i.Name}
}
