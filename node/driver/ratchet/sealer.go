package ratchet

import (
	"crypto/rand"
	"crypto/subtle"
	"errors"

	"consilium/protocol"
)

// saltSize is the length of the encapsulation of a box under a chain. No KEM's is that short.
const saltSize = 32

// KEM is the sealer that starts chains. Its CheckKey must ignore a key's extension: see KEMKey.
type KEM interface {
	protocol.Sealer
	Forget()
}

// Sealer is the protocol.Sealer of one round.
type Sealer struct {
	KEM
	chains *Chains
	offers bool
	peer   protocol.Party // set by Between
}

// Sealer returns the sealer of the next round. It follows the chains that recipients offer, and offers its own only if offers is set.
func (c *Chains) Sealer(kem KEM, offers bool) Sealer {
	return Sealer{KEM: kem, chains: c, offers: offers}
}

// Between returns the sealer of the boxes to and from one hospital. The round names the peer, so that nobody reaches another's chain
// by copying a tag.
func (s Sealer) Between(peer protocol.Party) protocol.Sealer {
	s.peer = peer
	return s
}

// NewKey makes the round's key pair, and advances the inbound chains.
func (s Sealer) NewKey() (private, public []byte, err error) {
	private, public, err = s.KEM.NewKey()
	if err != nil || !s.offers {
		clear(s.chains.inbound)
		return private, public, err
	}

	inbound := s.chains.inbound[1:]
	tags := make([]byte, 0, len(inbound)*tagSize)
	keys := make([]byte, 0, len(inbound)*keySize)
	for i := range inbound {
		next, _ := inbound[i].advance()
		tags = append(tags, next.tag[:]...)
		keys = append(keys, next.key[:]...)
	}

	defer clear(private)
	defer clear(keys)
	return extend(private, keys), extend(public, tags), nil
}

// Seal returns a fresh key for a box to the peer, from their chain if the peer's tag names one of its next steps.
func (s Sealer) Seal(public, info []byte) (encapsulation, key []byte, err error) {
	_, tags := split(public) // the KEM removes the extension itself, once, as its CheckKey does
	tag := entry(tags, s.chains.self, tagSize)
	outbound := &s.chains.outbound[s.peer]
	if tag == nil {
		*outbound = chain{}
		return s.KEM.Seal(public, info)
	}

	if next, found := outbound.seek([tagSize]byte(tag)); found && s.peer != 0 {
		defer clear(next.key[:])
		salt := make([]byte, saltSize)
		rand.Read(salt)
		return salt, boxKey(next.key[:], salt, info), nil
	}

	encapsulation, secret, err := s.KEM.Seal(public, info)
	if err != nil {
		return nil, nil, err
	}
	return encapsulation, outbound.start(secret), nil
}

// Open recovers the key of a box from the peer. It needs nothing but the private key, so it also works after a restart.
func (s Sealer) Open(private, encapsulation, info []byte) ([]byte, error) {
	private, keys := split(private)
	if len(keys) == 0 {
		return s.KEM.Open(private, encapsulation, info)
	}

	if len(encapsulation) == saltSize {
		roundKey := entry(keys, s.peer, keySize)
		if roundKey == nil || subtle.ConstantTimeCompare(roundKey, make([]byte, keySize)) == 1 {
			return nil, errors.New("no chain was offered to its dealer")
		}
		return boxKey(roundKey, encapsulation, info), nil
	}

	secret, err := s.KEM.Open(private, encapsulation, info)
	if err != nil {
		return nil, err
	}
	return s.chains.inbound[s.peer].start(secret), nil
}

// boxKey derives the key of one box. Its nonces are chunk numbers, so the key must never recur. The salt ensures that even if a
// machine's snapshot takes a chain back to a step that it has used.
func boxKey(roundKey, salt, info []byte) []byte {
	return expand(roundKey, "consilium/ratchet/box/1"+string(salt)+string(info), keySize)
}
