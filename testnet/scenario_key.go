package testnet

import (
	"fmt"

	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/scheme"
	"consilium/testnet/rig"
)

// defaultKeyBits is rig.TestKeyBits, except in this package's tests.
var defaultKeyBits = rig.TestKeyBits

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

	public, shares, err := rig.DealKey(bits, fresh, paillier.InsecureTestBits, holders, k)
	if err != nil {
		return err
	}
	s.key, err = rig.NewKey(public, shares, !fresh)
	return err
}
