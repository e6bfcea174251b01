package protocoltest

import (
	"fmt"

	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// TestKeys returns the threshold Paillier keys of all hospitals, by party from 1. A hospital that is no holder gets no share, nor does
// entry 0. They are dealt from PUBLISHED primes of bits/2 bits, and protect nothing.
func TestKeys(bits int, t protocol.Thresholds) ([]*scheme.PaillierKey, error) {
	public, shares, err := testkey.Deal(bits, scheme.Holders(t), scheme.HolderThreshold(t))
	if err != nil {
		return nil, fmt.Errorf("deal a test key: %w", err)
	}
	first, err := scheme.NewPaillierKey(public, nil)
	if err != nil {
		return nil, err
	}

	keys := make([]*scheme.PaillierKey, t.Parties+1)
	for party := range keys {
		// The copies share one Encryptor, whose table is expensive to compute.
		key := *first
		if party >= 1 && party <= len(shares) {
			key.Share = shares[party-1]
		}
		keys[party] = &key
	}
	return keys, nil
}
