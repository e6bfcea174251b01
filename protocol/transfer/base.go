package transfer

import (
	"crypto/sha512"
	"crypto/subtle"
	"encoding/binary"
	"fmt"

	"github.com/gtank/ristretto255"

	"consilium/sharing/wide"
)

// The base OTs follow Masny and Rindal ("Endemic oblivious transfer", CCS 2019), instantiated with Diffie–Hellman key agreement in
// ristretto255. They are secure against a malicious sender or receiver in the random oracle model, where a simulator can extract
// the receiver's choices from its oracle queries, which Chou and Orlandi's protocol (2015) does not allow. Security is endemic: a
// malicious party may choose its own output keys. That suffices for OT extension, which relies only on the secrecy of the keys that
// a party does not get.
const (
	baseTransfers = 128
	pointSize     = 32
)

// BaseOfferSize and BaseChoiceSize are the lengths of the two messages in bytes.
const (
	BaseOfferSize  = baseTransfers * pointSize
	BaseChoiceSize = 2 * baseTransfers * pointSize
)

// BaseOffer is the sender of the base OTs. The roles swap in the extension, so it becomes a Chooser.
type BaseOffer struct {
	session []byte
	secrets [baseTransfers]*ristretto255.Scalar
	message []byte
}

// NewBaseOffer starts the base OTs as their sender. session must be unique to this pair of parties, direction and run.
func NewBaseOffer(random *wide.Expander, session []byte) *BaseOffer {
	o := &BaseOffer{session: session}
	for i := range o.secrets {
		o.secrets[i] = newScalar(random)
		o.message = append(o.message, point().ScalarBaseMult(o.secrets[i]).Bytes()...)
	}
	return o
}

// Message returns the message for the receiver.
func (o *BaseOffer) Message() []byte { return o.message }

// Chooser completes the base OTs with the receiver's message, and returns the receiver of the extension.
func (o *BaseOffer) Chooser(choice []byte) (*Chooser, error) {
	if len(choice) != BaseChoiceSize {
		return nil, fmt.Errorf("base transfers: %d bytes, not %d", len(choice), BaseChoiceSize)
	}

	pairs := make([][2]Key, baseTransfers)
	for i := range pairs {
		encoded := choice[2*pointSize*i : 2*pointSize*(i+1)]
		for side := range 2 {
			sent, err := point().SetCanonicalBytes(encoded[side*pointSize : (side+1)*pointSize])
			if err != nil {
				return nil, fmt.Errorf("base transfers: no point: %w", err)
			}

			other := encoded[(1-side)*pointSize : (2-side)*pointSize]
			// A side's public key is its point plus the hash of the other point, so the receiver can know the secret key of only one
			// side.
			sent.Add(sent, hashToGroup(o.session, i, side, other))
			pairs[i][side] = baseKey(o.session, i, side, o.message, encoded, sent.ScalarMult(o.secrets[i], sent))
		}
	}

	return NewChooser(pairs, o.session), nil
}

// BaseChoice is the receiver of the base OTs. The roles swap in the extension, so it becomes an Offerer.
type BaseChoice struct {
	session []byte
	choices Key
	secrets [baseTransfers]*ristretto255.Scalar
	message []byte
}

// NewBaseChoice starts the base OTs as their receiver, with random choice bits.
func NewBaseChoice(random *wide.Expander, session []byte) *BaseChoice {
	c := &BaseChoice{session: session, message: make([]byte, 0, BaseChoiceSize)}
	var choices [KeySize]byte
	random.Bytes(choices[:])
	c.choices = keyAt(choices[:])

	for i := range c.secrets {
		side := c.choices.bit(i)

		// The other side's point is random, so that nobody knows the discrete logarithm of its public key.
		var seed [64]byte
		random.Bytes(seed[:])
		other := pointFromSeed(seed[:]).Bytes()
		c.secrets[i] = newScalar(random)
		own := point().ScalarBaseMult(c.secrets[i])
		// The sender takes each side's point plus the hash of the other as that side's public key. Subtracting the hash makes the chosen
		// side's key the one whose secret this party knows.
		own.Subtract(own, hashToGroup(session, i, side, other))

		first := own.Bytes()
		second := other
		conditionalSwap(side, first, second)
		c.message = append(append(c.message, first...), second...)
	}
	return c
}

// Message returns the message for the sender.
func (c *BaseChoice) Message() []byte { return c.message }

// Offerer completes the base OTs with the sender's message, and returns the sender of the extension.
func (c *BaseChoice) Offerer(offer []byte) (*Offerer, error) {
	if len(offer) != BaseOfferSize {
		return nil, fmt.Errorf("base transfers: %d bytes, not %d", len(offer), BaseOfferSize)
	}

	keys := make([]Key, baseTransfers)
	for i := range keys {
		sent, err := point().SetCanonicalBytes(offer[i*pointSize : (i+1)*pointSize])
		if err != nil {
			return nil, fmt.Errorf("base transfers: no point: %w", err)
		}
		keys[i] = baseKey(c.session, i, c.choices.bit(i), offer, c.message[2*pointSize*i:2*pointSize*(i+1)],
			sent.ScalarMult(c.secrets[i], sent))
	}

	return NewOfferer(c.choices, keys, c.session), nil
}

// bit returns bit i of k, for 0 ≤ i < 128.
func (k Key) bit(i int) int {
	if i < 64 {
		return int(k.Lo >> i & 1)
	}
	return int(k.Hi >> (i - 64) & 1)
}

// conditionalSwap exchanges a and b if cond is 1, in constant time.
func conditionalSwap(cond int, a, b []byte) {
	saved := append([]byte(nil), a...)
	subtle.ConstantTimeCopy(cond, a, b)
	subtle.ConstantTimeCopy(cond, b, saved)
}

func newScalar(random *wide.Expander) *ristretto255.Scalar {
	var seed [64]byte
	random.Bytes(seed[:])
	s, err := ristretto255.NewScalar().SetUniformBytes(seed[:])
	if err != nil {
		panic(err) // the length is right
	}
	return s
}

func point() *ristretto255.Element { return ristretto255.NewIdentityElement() }

func pointFromSeed(seed []byte) *ristretto255.Element {
	e, err := point().SetUniformBytes(seed)
	if err != nil {
		panic(err) // the length is right
	}
	return e
}

func hashToGroup(session []byte, i, side int, other []byte) *ristretto255.Element {
	return pointFromSeed(hashOf("point", session, transferIndex(i, side), other))
}

// baseKey derives the key of one side of a base OT from its transcript and the Diffie–Hellman secret.
func baseKey(session []byte, i, side int, offer, choice []byte, shared *ristretto255.Element) Key {
	return keyAt(hashOf("key", session, transferIndex(i, side), offer[i*pointSize:(i+1)*pointSize], choice, shared.Bytes()))
}

func transferIndex(i, side int) []byte { return []byte{byte(i), byte(side)} }

// hashOf is a domain-separated SHA-512 of length-prefixed fields.
func hashOf(purpose string, fields ...[]byte) []byte {
	h := sha512.New()
	for _, f := range append([][]byte{[]byte("consilium/transfer/1 " + purpose)}, fields...) {
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(f))))
		h.Write(f)
	}
	return h.Sum(nil)
}
