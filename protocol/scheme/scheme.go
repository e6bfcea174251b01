package scheme

import (
	"fmt"

	"consilium/protocol"
	"consilium/sharing"
)

// Phases lists the phases of a round with the scheme of that name, in order.
func Phases(name string) ([]protocol.Phase, error) {
	switch name {
	case protocol.SchemeShamir, protocol.SchemePaillier:
		return []protocol.Phase{protocol.Describe, protocol.Commit, protocol.Deal, protocol.Check, protocol.Attest, protocol.Agree,
			protocol.Open, protocol.Combine}, nil
	case protocol.SchemeMasked:
		return []protocol.Phase{protocol.Describe, protocol.Commit, protocol.Deal, protocol.Check, protocol.Attest, protocol.Mask,
			protocol.Agree, protocol.Open, protocol.Combine}, nil
	}
	return nil, fmt.Errorf("scheme %q is unknown: expected one of %s, %s, %s", name, protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier)
}

// New returns the scheme of a round's description for hospital self. Only scheme paillier needs key. It returns an error if the
// description's thresholds, limit, length or key do not suit the scheme.
func New(self protocol.Party, d protocol.Description, key *PaillierKey) (protocol.Scheme, error) {
	switch d.Scheme {
	case protocol.SchemeShamir:
		s, err := newShamir(self, d.Thresholds, int(d.Length), max(1, int(d.Packing)))

		// Values within such a limit cannot overflow, and a simulated Byzantine hospital must be able to exceed it: see
		// protocol.FalseUpdate.
		if err == nil && 0 < d.Limit && d.Limit <= uint64(s.maxValue) {
			s.maxValue = min(max(s.maxValue, protocol.FalseUpdate(protocol.Vector{0}, d)[0]), sharing.MaxInt)
		}
		return s, err
	case protocol.SchemeMasked:
		return newMasked(self, d)
	case protocol.SchemePaillier:
		if d.Hybrid {
			return newHybrid(self, d, key)
		}
		return newPaillier(self, d, key)
	}
	_, err := Phases(d.Scheme)
	return nil, err
}

// MostDropouts returns the largest c that a scheme tolerates among n hospitals of which f are Byzantine, or a negative number if n
// is too small for f.
func MostDropouts(scheme string, n, f int) int {
	c := protocol.MostDropouts(n, f)
	t := protocol.Thresholds{Parties: n, Liars: f}
	// Beside the quorum, paillier needs enough key holders to decrypt (CheckHolders), and shamir enough openings to correct f wrong
	// ones (CheckCorrection).
	switch {
	case scheme == protocol.SchemePaillier:
		c = min(c, Holders(t)-HolderThreshold(t)-f)
	case scheme == protocol.SchemeShamir && f > 0:
		c = max(-1, min(c, n-t.Openings()-2*f))
	}
	return c
}
