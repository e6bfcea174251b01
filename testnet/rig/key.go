package rig

import (
	"crypto/rand"
	"fmt"
	"slices"

	"consilium/node/identity"
	"consilium/paillier"
	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/scheme"
	"consilium/testnet/input"
)

// TestKeyBits is the default length of the published Paillier key. The key is short and its factors are known, so it protects nothing.
const TestKeyBits = 1024

// Key is the threshold Paillier key of a testnet, from a trusted dealer. This process holds all shares, so it hides nothing from
// the person who runs it.
type Key struct {
	Public       *paillier.ThresholdKey
	shares       []*paillier.KeyShare
	withoutShare *scheme.PaillierKey // the public part, to which Of adds a share
	published    bool                // its factors are public
}

// NewKey wraps a dealt key. published says that it is one of the test keys.
func NewKey(public *paillier.ThresholdKey, shares []*paillier.KeyShare, published bool) (*Key, error) {
	first, err := scheme.NewPaillierKey(public, nil)
	return &Key{Public: public, shares: shares, withoutShare: first, published: published}, err
}

// DealKey shares a key among holders with threshold k: the published test key of that length, or a fresh key of at least minBits.
func DealKey(bits int, fresh bool, minBits, holders, k int) (*paillier.ThresholdKey, []*paillier.KeyShare, error) {
	if !fresh {
		if !slices.Contains(testkey.Lengths(), bits) {
			return nil, nil, &input.Error{Cause: fmt.Errorf("--bits %d: the published keys have %v bits; for another length use "+
				"`demo --fresh-key`, or `reproduce` with at least %d bits", bits, testkey.Lengths(), paillier.MinBits)}
		}
		return testkey.Deal(bits, holders, k)
	}

	private, err := paillier.GenerateKey(rand.Reader, bits, minBits)
	if err != nil {
		return nil, nil, &input.Error{Cause: err}
	}
	return paillier.Deal(rand.Reader, private, holders, k)
}

// Of returns the public key with one hospital's share, or nil for a nil Key.
func (k *Key) Of(p protocol.Party) *scheme.PaillierKey {
	if k == nil {
		return nil
	}
	own := *k.withoutShare
	if int(p) <= len(k.shares) {
		own.Share = k.shares[p-1]
	}
	return &own
}

// WriteShares stores each share in its holder's home.
func (k *Key) WriteShares(homes []string) error {
	for i, share := range k.shares {
		if err := identity.KeepShare(homes[i], share); err != nil {
			return err
		}
	}
	return nil
}

// Describe says how much protection the key gives.
func (k *Key) Describe() string {
	if k.published {
		return fmt.Sprintf("The Paillier key is the built-in test key of %d bits, whose factors everybody knows: it protects nothing",
			k.Public.Bits())
	}
	return fmt.Sprintf("The Paillier key of %d bits was dealt in this process, which knows its factors", k.Public.Bits())
}
