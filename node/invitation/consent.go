package invitation

import (
	"maps"
	"slices"

	"consilium/node/roster"
)

// A hospital consents to only one successor of a roster. This file has what follows from that for the offers in a home.

// consented returns the hash of the next roster that this hospital has signed for, or "".
func (s *State) consented() (string, error) {
	if s.Current == nil {
		return "", nil
	}
	return roster.Consented(s.home, s.Current)
}

// Consented reports whether this hospital has consented to a roster that may come into force here, or holds one that has overtaken it.
func (s *State) Consented() (bool, error) {
	hash, err := roster.Consented(s.home, s.Current)
	if err != nil || hash == "" {
		return false, err
	}
	_, r := s.findOffer(func(r *roster.Roster) bool { return r.Hash().String() == hash || s.isOvertakenBy(r) })
	return r != nil, nil
}

// finalOffer returns the offer that keeps this hospital from proposing another, or nil. That is the one to which it has consented, or
// else its own if another member has consented to it.
func (s *State) finalOffer() *roster.Roster {
	if hash, _ := s.consented(); hash != "" { // Settle reports the error
		if _, r := s.findOffer(func(r *roster.Roster) bool { return r.Hash().String() == hash }); r != nil {
			return r
		}
	}
	if own, _ := s.Own(); own != nil && len(own.Consents) > 0 {
		return own
	}
	return nil
}

// isOvertakenBy reports whether this hospital has consented to one successor of the current roster, while a quorum has consented to
// another, which is r or a predecessor of r. Any two quorums share an honest member, so the first can never come into force. The
// hospital may then sign r as one of its members, and needs no second consent.
func (s *State) isOvertakenBy(r *roster.Roster) bool {
	consented, _ := s.consented() // Settle reports the error
	if consented == "" {
		return false
	}

	for ; r.Before != nil; r = r.Before {
		if r.Before.Hash() == s.Current.Hash() {
			return r.Hash().String() != consented && hasQuorumOfConsents(r)
		}
	}
	return false
}

// isExemptFromConsent reports whether r is the successor of the current roster that has overtaken this hospital's consent.
func (s *State) isExemptFromConsent(r *roster.Roster) bool {
	return s.isOvertakenBy(r) && r.Epoch == s.Current.Epoch+1
}

// hasQuorumOfConsents only counts the consents, since Hear has verified them.
func hasQuorumOfConsents(r *roster.Roster) bool {
	return r.Before != nil && len(r.Consents) >= r.Before.Thresholds().Quorum()
}

func hasSigned(signatures []roster.Signature, name string) bool {
	return slices.ContainsFunc(signatures, func(g roster.Signature) bool { return g.Member == name })
}

// findOffer returns the first offer that matches, with the hospital that makes it, or nil. It skips a damaged one.
func (s *State) findOffer(matches func(*roster.Roster) bool) (by string, r *roster.Roster) {
	for _, by := range slices.Sorted(maps.Keys(s.Offers)) {
		if r, err := s.offer(by); err == nil && matches(r) {
			return by, r
		}
	}
	return "", nil
}
