package invitation

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/words"
	"consilium/node/ceremony"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/paillier"
)

// bringsKey reports whether a roster is the result of a key ceremony. People never confirm such a roster: their node endorses it.
func bringsKey(r *roster.Roster) bool { return r.JointKey && !r.OnlyMoves() }

// offerKey completes a key ceremony that was interrupted in its last step. An endorsement binds a hospital to the new roster, so from
// then on that roster travels like any other offer and needs only a quorum. A hospital that holds its share and has not endorsed does
// so once more than f members have: one of them is honest, and an honest member endorses only when all hold their shares.
//
// In a federation with more members than holders, this is also how the others accept the key. Nobody consents there until all holders
// have endorsed it.
//
// consented is the hash of the successor to which this hospital has consented, or "".
func (s *State) offerKey(consented string, studying bool) error {
	var offered []*roster.Roster
	for _, by := range slices.Sorted(maps.Keys(s.Offers)) {
		r, err := s.offer(by)
		if err != nil {
			return err
		}
		if bringsKey(r) {
			offered = append(offered, r)
		}
	}

	// A first consent would end all studies under the current roster, so it waits while one runs.
	if s.Current == nil || consented == "" && (studying || len(offered) == 0) {
		return nil
	}

	next, err := s.expectedKey(offered)
	if next == nil || err != nil || consented != "" && consented != next.Hash().String() {
		return err
	}

	for _, r := range offered {
		if r.Hash() != next.Hash() {
			continue
		}
		if err := next.Merge(r); err != nil {
			return err
		}
	}

	// More than f consents include an honest one. Where only some members hold the key, all of these must have signed instead, and
	// TookPart then returns nil.
	endorsed := len(next.Consents) > s.Current.Liars
	if len(next.Members) > paillier.MaxHolders {
		endorsed = next.TookPart(s.home) == nil
	}
	if consented == "" && !endorsed {
		return nil
	}

	if err := next.Consent(s.home, s.id); err != nil {
		return err
	}
	if err := next.Sign(s.id); err != nil {
		return err
	}
	return s.setOffer(s.Name, next)
}

// expectedKey returns the roster with a key that this hospital may sign, or nil. For a holder that is the key of its own ceremony.
// For another member it is an offered one that all holders have endorsed, on the terms that its people have agreed to. Having
// withdrawn that agreement since does not count: the holders have consented by then, and can go on under no other roster.
func (s *State) expectedKey(offered []*roster.Roster) (*roster.Roster, error) {
	if s.holdsKey() {
		return ceremony.Successor(s.home, s.id, s.Current), nil
	}

	request, err := ReadKeyRequest(s.home, s.Current.Hash().String())
	if request == nil || err != nil {
		return nil, nil // the key maker reports a damaged request
	}
	for _, r := range offered {
		key, err := r.PaillierKey()
		if err != nil {
			return nil, err
		}
		if r.Previous == s.Current.Hash().String() && key.Bits() == request.Bits && r.TookPart(s.home) == nil {
			return r, nil
		}
	}
	return nil, nil
}

// holdsKey reports whether this hospital is among the members that make and hold a key.
func (s *State) holdsKey() bool {
	self, _ := s.Current.Find(s.id.Public())
	return self <= paillier.MaxHolders
}

// describeKeyOffer says what a roster with a new key waits for, or returns "" if it is about to come into force.
func (s *State) describeKeyOffer(r *roster.Roster) (string, error) {
	key, err := r.PaillierKey()
	if err != nil {
		return "", err
	}
	if s.Current != nil && !s.holdsKey() && r.TookPart(s.home) == nil {
		if expected, err := s.expectedKey([]*roster.Roster{r}); expected == nil {
			terms := Terms{Bits: key.Bits(), Insecure: r.InsecureTestKey}
			return fmt.Sprintf("The holders have made %s, to which this hospital has not agreed. To accept it: `%s`", terms, terms.Command()), err
		}
	}

	missing, err := r.Unsigned()
	if err != nil || len(missing) == 0 {
		return "", err
	}
	return fmt.Sprintf("A Paillier key is made. Its roster waits for the nodes of %s.", words.And(missing)), nil
}

// keepShare moves the share of a roster's key from the ceremony's checkpoint into the home, unless the home has it already.
func (s *State) keepShare(r *roster.Roster) error {
	key, err := r.PaillierKey()
	if err != nil || !r.JointKey {
		return err
	}
	if share, err := identity.LoadShare(s.home, key); err == nil && share != nil {
		return nil
	}

	_, err = ceremony.Adopt(s.home, s.id, key)
	return err
}

// AdoptSuccessor puts into force the latest successor of the current roster that lies in the home as a .toml file, has enough
// signatures, and bears this hospital's own. It returns that roster, or nil if there is none. No node may run on the home.
func (s *State) AdoptSuccessor() (*roster.Roster, error) {
	if consented, err := s.consented(); err != nil || consented == "" {
		return nil, err
	}

	var latest *roster.Roster
	entries, err := os.ReadDir(s.home)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".toml" {
			continue
		}
		r, err := roster.Read(filepath.Join(s.home, entry.Name()))
		if err != nil || !s.mayComeIntoForce(r) || !s.signed(r) { // most files are no rosters
			continue
		}
		_, member := r.Find(s.id.Public())
		if missing, err := r.Unsigned(); err == nil && len(missing) == 0 && member && (latest == nil || r.Epoch > latest.Epoch) {
			latest = r
		}
	}

	if latest == nil {
		return nil, nil
	}
	return latest, s.Adopt(latest)
}
