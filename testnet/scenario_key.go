package testnet

import (
	"fmt"

	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/scheme"
	"consilium/testnet/rig"
)

// TestKeyBits is the length of a testnet's built-in Paillier key, if no other is chosen. The key is short and its factors are
// published, so it protects nothing.
const TestKeyBits = rig.TestKeyBits

// defaultKeyBits is TestKeyBits, except in this package's tests.
var defaultKeyBits = TestKeyBits

// dealKey deals the key that the scheme needs: the published one of that length, or a fresh one.
func (s *scenario) dealKey() (err error) {
	bits := s.keyBits
	fresh := s.freshKey
	if s.study.Scheme != protocol.SchemePaillier {
		if bits != 0 || fresh {
			return fmt.Errorf("--bits and --fresh-key only apply to scheme paillier; the scheme is %s", s.study.Scheme)
		}
		return nil
	}
	// The published key is short by default, to keep demonstrations fast. A fresh one has the length of real keys.
	if bits == 0 {
		bits = defaultKeyBits
		if fresh {
			bits = paillier.DefaultBits
		}
	}
	holders := scheme.Holders(s.t)
	k := scheme.HolderThreshold(s.t)
	if err := scheme.CheckHolders(s.t, holders, k); err != nil {
		return err
	}

	public, shares, err := DealKey(bits, fresh, paillier.InsecureTestBits, holders, k)
	if err != nil {
		return err
	}
	s.key, err = rig.NewKey(public, shares, !fresh)
	return err
}

// DealKey shares a Paillier key among holders, of whom k can decrypt: the published test key of that length, or a fresh key, whose
// length must not be below least.
func DealKey(bits int, fresh bool, least, holders, k int) (*paillier.ThresholdKey, []*paillier.KeyShare, error) {
	return rig.DealKey(bits, fresh, least, holders, k)
}
