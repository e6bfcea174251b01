package invitation

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/node/ceremony"
	"consilium/node/identity"
	"consilium/node/roster"
)

// bringsKey reports whether a roster is the result of a key ceremony. People never confirm such a roster: their node endorses it.
func bringsKey(r *roster.Roster) bool { return r.JointKey && !r.OnlyMoves() }

// offerKey completes a key ceremony that was interrupted in its last step. An endorsement binds a hospital to the new roster, so
// from then on that roster travels like any other offer and needs only a quorum. A hospital that holds its share and has not
// endorsed does so once more members have endorsed than may be dishonest: an honest member endorses only when all hold their shares.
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
	if s.Current == nil || consented == "" && (studying || len(offered) == 0) {
		return nil
	}

	next := ceremony.Successor(s.home, s.id, s.Current)
	if next == nil || consented != "" && consented != next.Hash().String() {
		return nil
	}
	for _, r := range offered {
		if r.Hash() != next.Hash() {
			continue
		}
		if err := next.Merge(r); err != nil {
			return err
		}
	}
	if consented == "" && len(next.Consents) <= s.Current.Liars {
		return nil
	}

	if err := next.Consent(s.home, s.id); err != nil {
		return err
	}
	if err := next.Sign(s.id); err != nil {
		return err
	}
	return s.keep(s.Name, next)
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
		if err != nil || !s.follows(r) || !s.signed(r) { // most files are no rosters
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
