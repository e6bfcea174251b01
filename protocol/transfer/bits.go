package transfer

import (
	"errors"
	"fmt"

	"consilium/sharing/wide"
)

// This file authenticates a prover's bits to a verifier with information-theoretic MACs: tag = key + δ·bit in the field. A choice
// in an OT is a bit whatever the receiver does, so a number composed of such bits is in range without a proof. Each bit costs one
// OT and one field element, the correction r₀ − r₁ + δ that the verifier sends for the OT's two outputs.
//
// A verifier that alters a correction could learn the bit from the prover's next message (a selective failure attack). δ and the
// extension's secret s are therefore used for one list of bits only. The prover commits to its response, the verifier reveals both
// secrets, and the prover recomputes the verifier's messages and opens its commitment only if they were correct (Jawurek,
// Kerschbaum and Orlandi, "Zero-knowledge using garbled circuits", CCS 2013). That check leaks nothing, because its result does not
// depend on the bits.

// ShownSize is the length in bytes of the verifier's revealed secrets (BitKeys.Show).
const ShownSize = baseTransfers*KeySize + wide.Size

var errInconsistent = errors.New("messages about bits that were not made as agreed")

// Bits is the prover's side of a list of authenticated bits.
type Bits struct {
	Tags        []wide.Element // by bit, once Answer was called
	pairs       [][2]Key
	bits        []Key
	rows        []Key
	corrections []wide.Element
	hasher      fixedKeyHash
}

// NewBits starts the authentication of count bits, packed 128 to a Key. pairs are the outputs of 128 OTs in which this party was
// the sender, and hiding is 128 random bits. It also returns a message of ChoiceSize(count) bytes for the verifier.
func NewBits(pairs [][2]Key, session []byte, bits []Key, count int, hiding Key) (*Bits, []byte) {
	rows, message := NewChooser(pairs, session).choose(bits, count, hiding)
	return &Bits{pairs: pairs, bits: bits, rows: rows}, message
}

// Answer computes the Tags from the verifier's corrections.
func (b *Bits) Answer(message []byte) error {
	b.corrections = make([]wide.Element, len(b.rows))
	b.Tags = make([]wide.Element, len(b.rows))
	if err := wide.Decode(b.corrections, message); err != nil {
		return err
	}

	for i, row := range b.rows {
		mask := b.mask(i)
		b.Tags[i] = wide.Add(b.hasher.hash(row, uint64(i)).element(), wide.Element(Key(b.corrections[i]).and(mask)))
	}
	return nil
}

// mask returns all ones if bit i is set, and otherwise zero.
func (b *Bits) mask(i int) uint64 { return -uint64(b.bits[i/128].bit(i % 128)) }

// Check verifies, from the secrets that the verifier has revealed, that all its corrections were computed honestly.
func (b *Bits) Check(shown []byte) error {
	if len(shown) != ShownSize {
		return fmt.Errorf("decode what was shown: %d bytes, not %d", len(shown), ShownSize)
	}

	var delta [1]wide.Element
	if err := wide.Decode(delta[:], shown[baseTransfers*KeySize:]); err != nil {
		return err
	}

	// Recover s. The verifier can know only the key that it chose in each OT.
	var s Key
	for i, pair := range b.pairs {
		k := keyAt(shown[i*KeySize:])
		if k != pair[0] && k != pair[1] {
			return errInconsistent
		}
		if k == pair[1] && i < 64 {
			s.Lo |= 1 << i
		} else if k == pair[1] {
			s.Hi |= 1 << (i - 64)
		}
	}

	var wrong Key
	for i, row := range b.rows {
		// The verifier's row is q = t ⊕ bit·s (see extension.go). Differences are collected without a branch, since the bits are secret.
		q := row.xor(s.and(b.mask(i)))
		difference := Key(wide.Sub(b.corrections[i], correction(&b.hasher, q, s, delta[0], i)))
		wrong.Lo |= difference.Lo
		wrong.Hi |= difference.Hi
	}

	if wrong != (Key{}) {
		return errInconsistent
	}
	return nil
}

// correction returns the verifier's message for bit i: r₀ − r₁ + δ.
func correction(m *fixedKeyHash, q, s Key, delta wide.Element, i int) wide.Element {
	return wide.Add(wide.Sub(m.hash(q, uint64(i)).element(), m.hash(q.xor(s), uint64(i)).element()), delta)
}

// BitKeys is the verifier's side of a list of authenticated bits: the global MAC key δ, and a local key for each bit.
type BitKeys struct {
	Delta  wide.Element
	Keys   []wide.Element // by bit
	chosen []Key
}

// NewBitKeys processes the prover's message. choices and chosen come from 128 OTs in which this party was the receiver, and delta
// must be random and used for nothing else. It also returns the corrections for the prover.
func NewBitKeys(choices Key, chosen []Key, session, message []byte, count int, delta wide.Element) (*BitKeys, []byte, error) {
	o := NewOfferer(choices, chosen, session)
	rows, err := o.offer(message, count)
	if err != nil {
		return nil, nil, err
	}

	k := &BitKeys{Delta: delta, Keys: make([]wide.Element, count), chosen: chosen}
	answers := make([]wide.Element, count)
	for i, q := range rows {
		k.Keys[i] = o.hasher.hash(q, uint64(i)).element()
		answers[i] = correction(&o.hasher, q, choices, delta, i)
	}
	return k, wide.Append(nil, answers), nil
}

// Show returns the verifier's secrets. Send them only after the prover has committed to its response.
func (k *BitKeys) Show() []byte {
	return wide.Append(AppendKeys(nil, k.chosen...), []wide.Element{k.Delta})
}
