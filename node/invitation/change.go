package invitation

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"consilium/internal/base/words"
	"consilium/node/roster"
	"consilium/protocol"
)

// Valid is how long an invitation is valid.
const Valid = 14 * 24 * time.Hour

// Found begins a federation of this hospital and the invited ones.
func (s *State) Found(federation string, names []string) ([]*Invitation, error) {
	if s.Current != nil {
		return nil, fmt.Errorf("this home belongs to %s already: name another one with --home", s.Current.Federation)
	}
	if err := Founders(federation, s.Name, names); err != nil {
		return nil, err
	}

	// Founding again starts afresh. The earlier invitations are remembered only so that their holders can be told why they are
	// refused.
	s.void(func(*Invited) bool { return true }, asWithdrawn)
	s.saved = saved{Federation: federation, Voided: s.Voided, Offers: map[string]string{}}
	return s.Invite(names)
}

// Tolerate sets how many dishonest and how many offline members the federation tolerates that this home is founding. A negative
// number of dropouts stands for as many as possible.
func (s *State) Tolerate(liars, dropouts int) error {
	if s.Federation == "" {
		return errors.New("this home is not founding a federation")
	}

	chosen := &faults{liars, dropouts}
	if err := chosen.thresholds(1 + len(s.Invited)).ValidateFederation(); err != nil {
		return err
	}
	s.Faults = chosen
	return s.propose()
}

// Join saves the invitation by which this home will become a member. A different invitation discards the state of an earlier one.
func (s *State) Join(i *Invitation) error {
	if s.Current != nil {
		return fmt.Errorf("this home belongs to %s already: name another one with --home", s.Current.Federation)
	}
	if s.Federation != "" {
		return fmt.Errorf("this home has founded %s: join with another one", s.Federation)
	}
	if s.Invitation != i.String() {
		s.saved = saved{Invitation: i.String(), Offers: map[string]string{}}
	}
	return nil
}

// Founders returns an error if the federation's name is invalid, or this hospital and the invited ones are too few or too many.
func Founders(federation, name string, invited []string) error {
	if err := roster.CheckName(federation); err != nil {
		return fmt.Errorf("federation name %q: use lower-case letters, digits and '-'", federation)
	}
	n := 1 + len(invited)
	// Only the number of hospitals is checked here, under the default thresholds. Tolerate checks those that the founder chooses.
	return protocol.Thresholds{Parties: n, Dropouts: max(0, protocol.MostDropouts(n, 0))}.ValidateFederation()
}

// Invite makes an invitation for each name. A hospital that was invited before has to use the new one. Without names, Invite
// only brings this hospital's proposed roster up to date.
func (s *State) Invite(names []string) ([]*Invitation, error) {
	// A newcomer of a signed change may need another invitation to fetch and sign it, since a restore has dropped the first.
	final := s.finalOffer()
	changesFinal := func(name string) bool { return !slices.Contains(Names(final), name) }
	if err := s.mayChange(); err != nil && (final == nil || len(names) == 0 || slices.ContainsFunc(names, changesFinal)) {
		return nil, err
	}
	if len(names) > 0 && len(s.card.Addresses) == 0 {
		return nil, errors.New("a hospital that invites others must be reachable, and this one has no address: ask a member with an " +
			"address to invite them, or write `addresses` into config.toml")
	}

	var list []*Invitation
	for _, name := range names {
		if err := roster.CheckName(name); err != nil {
			return nil, err
		}
		if slices.Contains(s.Removed, name) {
			return nil, fmt.Errorf("%s is already a member until its removal is confirmed: to keep it, type `hospital-node remove --cancel %[1]s`", name)
		}
		if name == s.Name || s.isMember(name) ||
			slices.ContainsFunc(list, func(i *Invitation) bool { return i.Name == name }) {
			return nil, fmt.Errorf("%s is already a member, or is named twice: each hospital needs a name of its own", name)
		}
		i, err := New(s.Name, s.id.Public(), s.card.Addresses[0], name, time.Now().Add(Valid))
		if err != nil {
			return nil, err
		}
		s.withdraw(name)
		s.Invited = append(s.Invited, &Invited{Name: name, Key: i.Public(), Until: i.Until})
		list = append(list, i)
	}
	return list, s.propose()
}

// Remove proposes a roster without a member, or withdraws an invitation.
func (s *State) Remove(name string) (member bool, err error) {
	member = s.isMember(name)
	if final := s.finalOffer(); member && name != s.Name && final != nil && !slices.Contains(Names(final), name) {
		return true, nil // the command repeats a removal that is signed already
	}
	if err := s.mayChange(); err != nil {
		return false, err
	}

	switch {
	case name == s.Name:
		return false, errors.New("a hospital cannot remove itself: ask another member to do so, or stop its node")
	case member:
		s.withdraw(name) // drops the invitation by which the member came
		s.Removed = words.Add(s.Removed, name)
	case !s.withdraw(name):
		return false, fmt.Errorf("%s is neither a member nor invited by this hospital", name)
	// An invitation was withdrawn during the founding, and those that remain must still be enough for the chosen thresholds.
	case s.Current == nil:
		if err := s.Faults.thresholds(1 + len(s.Invited)).ValidateFederation(); err != nil {
			return false, fmt.Errorf("%w; invite another one first", err)
		}
	}
	return member, s.propose()
}

// withdraw ends the invitation of a hospital at an operator's request, and reports whether there was one.
func (s *State) withdraw(name string) bool {
	if slices.ContainsFunc(s.joined(), func(c roster.Card) bool { return c.Name == name }) {
		s.withdrawals.revoke()
	}
	return s.void(func(i *Invited) bool { return i.Name == name }, asWithdrawn)
}

// void ends the invitations that match, keeps the refusal with which each is answered from now on, and reports whether any matched.
func (s *State) void(matches func(*Invited) bool, refusal func(*Invited) Refused) bool {
	before := len(s.Voided)
	for _, i := range s.Invited {
		if matches(i) {
			s.Voided = append(s.Voided, voided{i.Key, i.Until, refusal(i)})
		}
	}
	s.Invited = slices.DeleteFunc(s.Invited, matches)
	return len(s.Voided) > before
}

func asWithdrawn(*Invited) Refused { return Refused{Why: withdrawn} }

func asUsed(i *Invited) Refused { return Refused{Why: Used, Since: i.Used, Key: i.Card.Fingerprint()} }

func (s *State) isMember(name string) bool {
	return s.Current != nil && slices.ContainsFunc(s.Current.Members, func(m roster.Member) bool { return m.Name == name })
}

// mayChange refuses to change a roster that a member has confirmed: a member consents to only one successor of a roster.
func (s *State) mayChange() error {
	if s.Current == nil {
		if s.Federation == "" {
			return errors.New("this home belongs to no federation yet: `hospital-node found` creates one, and `join` accepts an invitation")
		}
		return nil
	}

	consented, err := roster.Consented(s.home, s.Current)
	if err != nil {
		return err
	}
	own, err := s.offer(s.Name)
	if err != nil {
		return err
	}
	if consented != "" || own != nil && len(own.Consents) > 0 {
		return errors.New("a change of the members is being confirmed: let the others confirm it first, and then make the next one")
	}
	return nil
}

// propose replaces this hospital's offer by the roster that follows from its invitations and removals, unless a change is final.
func (s *State) propose() error {
	if s.finalOffer() != nil {
		return nil
	}
	next, err := s.wanted()
	if err != nil {
		return err
	}
	if _, returned := s.findOffer(s.wasWithdrawnTooLate); returned != nil {
		return s.reinstate()
	}

	if err := s.withdrawOwn(next); err != nil {
		return err
	}
	if next == nil || s.Offers[s.Name] != "" || !s.withdrawals.permit(next) {
		return nil
	}
	return s.setOffer(s.Name, next)
}

// wanted returns the roster that follows from this hospital's invitations and removals. There is none while an invited hospital has not
// joined, or if nothing would change.
func (s *State) wanted() (*roster.Roster, error) {
	joined := s.joined()
	if len(s.Missing()) > 0 || len(joined)+len(s.Removed) == 0 || s.lacksFounders() {
		return nil, nil
	}
	return s.next(joined)
}

// joined returns the hospitals that have used their invitations, and are no members yet.
func (s *State) joined() (cards []roster.Card) {
	for _, i := range s.Invited {
		if i.Card != nil && !s.isMember(i.Name) {
			cards = append(cards, *i.Card)
		}
	}
	return cards
}

// lacksFounders reports whether a founding has too few invitations for its thresholds, as it does after a restore.
func (s *State) lacksFounders() bool {
	return s.Federation != "" && s.Faults.thresholds(1+len(s.Invited)).ValidateFederation() != nil
}

// next returns the first roster of a new federation, or the successor of the current one, with the hospitals that have joined.
func (s *State) next(joined []roster.Card) (*roster.Roster, error) {
	if s.Current == nil {
		cards := append(joined, s.card)
		slices.SortFunc(cards, func(a, b roster.Card) int { return cmp.Compare(a.Name, b.Name) })
		t := s.Faults.thresholds(len(cards))
		return roster.New(s.Federation, cards, t.Liars, t.Dropouts)
	}

	members := slices.DeleteFunc(slices.Clone(s.Current.Members), func(m roster.Member) bool { return slices.Contains(s.Removed, m.Name) })
	for _, c := range joined {
		members = append(members, memberOf(c))
	}

	now := s.Current.Thresholds()
	return s.Current.SuccessorOf(members, now.Liars, nextDropouts(now, len(members)))
}

// nextDropouts returns the c of a federation that changes to n members. One that tolerates fewer dropouts than the default keeps that
// choice, and one that tolerates more keeps the majority.
func nextDropouts(now protocol.Thresholds, n int) int {
	switch usual := DefaultDropouts(now.Parties, now.Liars); {
	case now.Dropouts < usual:
		return min(now.Dropouts, DefaultDropouts(n, now.Liars))
	case now.Dropouts > usual:
		return max(0, protocol.MostDropouts(n, now.Liars))
	}
	return DefaultDropouts(n, now.Liars)
}

// hearGuest binds an invitation to the card in a guest's message, or returns why it is refused.
func (s *State) hearGuest(i *Invited, m *Message) (*Refused, error) {
	now := time.Now().UTC()
	switch {
	case !m.proves(i.Key):
		return &Refused{Why: Foreign}, nil
	case i.Card != nil && i.Card.Key != m.Card.Key:
		return new(asUsed(i)), nil
	case i.Card != nil: // the same hospital polls again, which it may do even after the expiry
		return nil, nil
	case now.After(i.Until):
		return &Refused{Why: Expired, Since: i.Until}, nil
	case m.Card.Name != i.Name:
		return &Refused{Why: Foreign}, nil
	case s.knows(keyOf(*m.Card)):
		return &Refused{Why: IsMember}, nil
	}

	holder, err := s.holderOf(m.Card.Addresses)
	if err != nil {
		return nil, err
	}
	if holder != "" {
		return &Refused{Why: addressTaken, Holder: holder}, nil
	}
	i.Card = m.Card
	i.Used = now
	return nil, s.propose()
}

// holderOf returns the hospital of the next roster that is reached at one of these addresses, or "".
func (s *State) holderOf(addresses []string) (string, error) {
	if roster.AddressesOverlap(addresses, s.card.Addresses) {
		return s.Name, nil
	}
	for _, i := range s.Invited {
		if i.Card != nil && !s.isMember(i.Name) && roster.AddressesOverlap(addresses, i.Card.Addresses) {
			return i.Name, nil
		}
	}
	if s.Current == nil {
		return "", nil
	}

	for i, member := range s.Current.Members {
		current, err := roster.LatestAddresses(s.home, s.Current, protocol.Party(i+1)) // the roster's may be vacant by now
		if err != nil {
			return "", err
		}
		if !slices.Contains(s.Removed, member.Name) && roster.AddressesOverlap(addresses, current) {
			return member.Name, nil
		}
	}
	return "", nil
}

// knows reports whether a key is that of a member, of this hospital, or of a hospital that has used one of its invitations.
func (s *State) knows(key []byte) bool {
	if s.Current != nil {
		if _, member := s.Current.Find(key); member {
			return true
		}
	}
	return bytes.Equal(key, s.id.Public()) ||
		slices.ContainsFunc(s.Invited, func(i *Invited) bool { return i.Card != nil && bytes.Equal(keyOf(*i.Card), key) })
}
