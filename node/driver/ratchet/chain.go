package ratchet

import (
	"crypto/hkdf"
	"crypto/sha256"
	"slices"

	"consilium/protocol"
)

const (
	keySize = protocol.KeySize
	tagSize = 8

	// lifetime is the number of steps of a chain, and so of the later rounds that a stolen chain key opens.
	lifetime = 100

	// lookahead is how many steps a dealer tries. It falls behind in each round in which it deals nothing.
	lookahead = 8
)

// chain is one direction of a pair's ratchet. The zero value has ended.
type chain struct {
	key       [keySize]byte
	remaining int // steps
}

// step is what a chain yields for one round.
type step struct {
	key [keySize]byte
	tag [tagSize]byte
}

// start seeds the chain from a KEM's secret, which it erases, and returns the key of the box that carries the encapsulation.
func (c *chain) start(secret []byte) (boxKey []byte) {
	defer clear(secret)
	derived := expand(secret, "consilium/ratchet/start/1", 2*keySize)
	defer clear(derived)

	*c = chain{[keySize]byte(derived), lifetime}
	return slices.Clone(derived[keySize:])
}

// advance takes the next step, or returns false if the chain has ended.
func (c *chain) advance() (step, bool) {
	if c.remaining == 0 {
		*c = chain{}
		return step{}, false
	}

	derived := expand(c.key[:], "consilium/ratchet/step/1", 2*keySize+tagSize)
	defer clear(derived)

	*c = chain{[keySize]byte(derived), c.remaining - 1}
	return step{[keySize]byte(derived[keySize:]), [tagSize]byte(derived[2*keySize:])}, true
}

// seek advances to the step with the given tag, and returns false if that is not among the next few. The chain must then be started
// again.
func (c *chain) seek(tag [tagSize]byte) (step, bool) {
	for range lookahead {
		if s, ok := c.advance(); !ok || s.tag == tag {
			return s, ok
		}
	}
	return step{}, false
}

// expand is HKDF-Expand, for keys that are uniform already.
func expand(key []byte, info string, length int) []byte {
	derived, err := hkdf.Expand(sha256.New, key, info, length)
	if err != nil {
		panic(err) // only for lengths above 8,160 bytes
	}
	return derived
}

// Chains holds one hospital's chains with all others. It is not safe for concurrent use, and neither are its sealers.
type Chains struct {
	self     protocol.Party
	inbound  []chain // by dealer
	outbound []chain // by recipient
}

// New returns the chains of a hospital among so many. None has started.
func New(self protocol.Party, parties int) *Chains {
	return &Chains{self, make([]chain, parties+1), make([]chain, parties+1)}
}

// Erase ends all chains.
func (c *Chains) Erase() {
	clear(c.inbound)
	clear(c.outbound)
}
