package invitation

import (
	"slices"

	"consilium/internal/base/words"
	"consilium/node/roster"
)

// A member may confirm a removal before it learns that the proposer has taken it back. Its consent is final, and keeps it out of all
// studies until that roster is in force. So the proposer offers the roster again when such a consent arrives.

// noteWithdrawal remembers the hash of this hospital's offer, which is about to be replaced. It leaves out a roster with a newcomer,
// since no other member may revive a withdrawn invitation.
func (s *State) noteWithdrawal() error {
	own, err := s.Own()
	if err != nil || own == nil || bringsKey(own) {
		return err
	}

	if !slices.ContainsFunc(Names(own), func(name string) bool { return !s.isMember(name) }) {
		s.withdrawn = words.Add(s.withdrawn, own.Hash().String())
	}
	return nil
}

// wasWithdrawnTooLate reports whether r is a withdrawn removal that somebody has confirmed, and no other offer has taken its place.
func (s *State) wasWithdrawnTooLate(r *roster.Roster) bool {
	return len(r.Consents) > 0 && s.Offers[s.Name] == "" && slices.Contains(s.withdrawn, r.Hash().String()) && s.mayComeIntoForce(r)
}

// reinstate makes a withdrawn removal this hospital's offer again.
func (s *State) reinstate(r *roster.Roster) error {
	s.Removed = slices.DeleteFunc(Names(s.Current), func(name string) bool { return slices.Contains(Names(r), name) })
	return s.setOffer(s.Name, r)
}
