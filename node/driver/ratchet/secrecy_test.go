package ratchet

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
	"consilium/protocol"
)

// No key of a chain is another key or a public tag, and all of them change with the KEM's secret.
func TestAllThatAChainYieldsIsIndependent(t *testing.T) {
	secrecy.DependsOnSeed(t, "the keys and tags of a chain", func(secret [32]byte) []byte {
		var c chain
		all := c.start(secret[:])
		for range 5 {
			all = append(all, c.key[:]...)
			next, _ := c.advance()
			all = slices.Concat(all, next.key[:], next.tag[:])
		}
		return all
	})

	fixed := secrecy.Seed()
	secrecy.DependsOnSeed(t, "a box's key by round key", func(key [32]byte) []byte { return boxKey(key[:], fixed[:], fixed[:]) })
	secrecy.DependsOnSeed(t, "a box's key by salt", func(salt [32]byte) []byte { return boxKey(fixed[:], salt[:], fixed[:]) })
	secrecy.DependsOnSeed(t, "a box's key by context", func(info [32]byte) []byte { return boxKey(fixed[:], fixed[:], info[:]) })
}

// recordingKEM is insecure: its secret is a hash of the encapsulation. It keeps the secrets that it has handed out.
type recordingKEM struct {
	protocol.Sealer
	handedOut [][]byte
}

func (k *recordingKEM) handOut(labels ...any) []byte {
	secret := secrecy.Seed(labels...)
	k.handedOut = append(k.handedOut, secret[:])
	return secret[:]
}

func (k *recordingKEM) NewKey() (private, public []byte, err error) {
	return k.handOut(len(k.handedOut)), nil, nil
}

func (k *recordingKEM) Seal(_, _ []byte) (encapsulation, key []byte, err error) {
	return []byte{1}, k.handOut([]byte{1}), nil
}

func (k *recordingKEM) Open(_, encapsulation, _ []byte) ([]byte, error) {
	return k.handOut(encapsulation), nil
}

func (k *recordingKEM) Forget() {}

func TestASealerPublishesNoKeyAndErasesItsSecrets(t *testing.T) {
	kem := &recordingKEM{}
	dealer, recipient := New(1, 2), New(2, 2)
	var pool secrecy.Pool
	for round := range 4 {
		private, public, err := recipient.Sealer(kem, true).NewKey()
		require.NoError(t, err)
		encapsulation, key, err := dealer.Sealer(kem, true).Between(2).Seal(public, nil)
		require.NoError(t, err)
		_, err = recipient.Sealer(kem, true).Between(1).Open(private, encapsulation, nil)
		require.NoError(t, err)

		name := fmt.Sprintf("round %d: the ", round)
		pool.Add(t, name+"box's key", key)
		pool.Add(t, name+"chain key", recipient.inbound[1].key[:])
		if round > 0 {
			_, roundKeys := split(private)
			pool.Add(t, name+"round key", entry(roundKeys, 1, keySize))
			pool.Add(t, name+"salt", encapsulation)
		}
		pool.CheckHidden(t, name+"public key", public)
	}

	for i, secret := range kem.handedOut {
		if !bytes.Equal(secret, make([]byte, keySize)) {
			t.Errorf("secret %d of the KEM is not erased", i)
		}
	}
	dealer.Erase()
	recipient.Erase()
	if dealer.outbound[2] != (chain{}) || recipient.inbound[1] != (chain{}) {
		t.Error("Erase leaves a chain")
	}
}
