package transfer

import (
	"errors"

	"consilium/sharing/wide"
)

// This file computes additive shares of b·x, where one party holds the secret factor b and the other holds x. In Gilboa's
// multiplication ("Two party RSA key generation", Crypto 1999), which is COPEe in MASCOT (Keller, Orsini and Scholl 2016, protocol
// Π_COPEe), an OT for each bit of b gives its holder one of two random elements r₀ and r₁, and the other party sends r₀ − r₁ + x.
// That costs 127 elements for each product.
//
// Here one element covers a digit of four bits, as in Roy's small-field VOLE (SoftSpokenOT, sections 3.1 and 3.2), which saves
// three quarters of the traffic. The holder of x has 16 random elements rᵢ, and the holder of digit d has all but r_d. The latter
// can still compute Σ(d−i)·rᵢ, in which r_d has coefficient 0, and the correction x − Σrᵢ turns that into a share of d·x. The
// all-but-one OT of 16 seeds is built from four OTs and a GGM tree (Goldreich, Goldwasser and Micali 1986).
//
// Nothing is checked here. A malicious holder of x can use another x for one digit, or send wrong sums for a tree. The product then
// has an error that depends on b, and whether the error is noticed leaks bits of b (selective failure). If b is a MAC key, the
// adversary must still guess the rest of it. If b hides a value, it must afterwards be combined from several factors (MASCOT,
// Π_Triple, Combine).
const (
	digitBits = 4
	leaves    = 1 << digitBits
	digits    = 128 / digitBits
)

// FactorTransfers is the number of OTs that one factor consumes.
const FactorTransfers = 128

// TreeSize is the number of bytes that the holder of x sends once for each factor, and ProductSize the number for each product.
const (
	TreeSize    = digits * (digitBits - 1) * 2 * KeySize
	ProductSize = digits * wide.Size
)

var errLength = errors.New("decode products: the message has the wrong length")

// FactorChoices returns the choice bits for the OTs of factor b. They are the complement of b, so that its holder learns the
// siblings of the path to each digit's leaf.
func FactorChoices(b wide.Element) Key { return Key{^b.Lo, ^b.Hi} }

// forest holds the leaves of one GGM tree for each digit. The lowest bit of a leaf's index is its branch at the first level.
type forest struct {
	nodes  [digits][leaves]Key
	used   uint64 // outputs of each leaf's generator so far
	hasher fixedKeyHash
}

// Factor is the side of the party that holds the secret factor b.
type Factor struct {
	forest
	value wide.Element
}

// Numbers is the side of the party whose numbers x are multiplied by another's Factor.
type Numbers struct{ forest }

// NewNumbers builds the GGM trees from the sender's keys of a factor's OTs. It appends to message the XOR of the left and of the
// right nodes of each level, encrypted under that level's two keys.
func NewNumbers(pairs [][2]Key, message []byte) (*Numbers, []byte) {
	n := &Numbers{}
	for d := range digits {
		nodes := &n.nodes[d]
		pairs := pairs[d*digitBits:]
		nodes[0], nodes[1] = pairs[0][0], pairs[0][1]
		for level := 1; level < digitBits; level++ {
			first, second := n.grow(nodes, level)
			message = AppendKeys(message, first.xor(pairs[level][0]), second.xor(pairs[level][1]))
		}
	}
	return n, message
}

// grow replaces each node by its two children, and returns the XOR of all left and of all right children.
func (f *forest) grow(nodes *[leaves]Key, level int) (first, second Key) {
	for i := range 1 << level {
		k := nodes[i]
		nodes[i] = f.hasher.expand(k, 0)
		nodes[i+1<<level] = f.hasher.expand(k, 1)
		first = first.xor(nodes[i])
		second = second.xor(nodes[i+1<<level])
	}
	return first, second
}

// NewFactor rebuilds the GGM trees, except for each digit's own leaf, in constant time. keys are the outputs of the OTs with
// FactorChoices(value), and message is the TreeSize bytes from NewNumbers.
func NewFactor(value wide.Element, keys []Key, message []byte) (*Factor, error) {
	if len(message) != TreeSize {
		return nil, errLength
	}

	f := &Factor{value: value}
	bits := Key(value)
	for d := range digits {
		nodes := &f.nodes[d]
		keys := keys[d*digitBits:]
		digit := bits.digit(d)
		// The first OT gave the node of level 0 that is off the digit's path: node 0 if the digit's lowest bit is set, and otherwise
		// node 1. one and second are masks of all ones or zeros, which select without a branch on the secret digit.
		one := -(digit & 1)
		nodes[0], nodes[1] = keys[0].and(one), keys[0].and(^one)

		for level := 1; level < digitBits; level++ {
			// The node on the digit's path is unknown and kept at zero. Its child off the path is the decrypted XOR of that side,
			// minus all the known nodes of that side.
			path := digit & (1<<level - 1)
			second := ^-(digit >> level & 1)
			sums := [2]Key{keyAt(message), keyAt(message[KeySize:])}
			message = message[2*KeySize:]
			missing := keys[level].xor(sums[0].and(^second)).xor(sums[1].and(second))

			f.grow(nodes, level)
			for i := range 1 << level {
				known := ^equalMask(uint64(i), path)
				nodes[i], nodes[i+1<<level] = nodes[i].and(known), nodes[i+1<<level].and(known)
				missing = missing.xor(nodes[i].and(^second)).xor(nodes[i+1<<level].and(second))
			}

			for i := range 1 << level {
				onPath := equalMask(uint64(i), path)
				nodes[i] = nodes[i].xor(missing.and(onPath &^ second))
				nodes[i+1<<level] = nodes[i+1<<level].xor(missing.and(onPath & second))
			}
		}
	}

	return f, nil
}

// digit returns digit d of k in base 16.
func (k Key) digit(d int) uint64 {
	if d < digits/2 {
		return k.Lo >> (d * digitBits) & (leaves - 1)
	}
	return k.Hi >> (d*digitBits - 64) & (leaves - 1)
}

// equalMask returns all ones if a = b and otherwise zero, in constant time. Both must be below 2⁶³.
func equalMask(a, b uint64) uint64 { return -(((a ^ b) - 1) >> 63) }

// sums draws the next len(sum) elements rᵢ from each leaf i of digit d, and sets sum to Σrᵢ and weighted to Σi·rᵢ. The latter is a
// sum of suffix sums, which needs no multiplication.
func (f *forest) sums(d int, sum, weighted []wide.Element) {
	clear(sum)
	clear(weighted)
	for from := 0; from < len(sum); from += batchSize {
		sum := sum[from:]
		weighted := weighted[from:]
		sum = sum[:min(batchSize, len(sum))]
		for i := leaves - 1; i >= 0; i-- {
			k := f.nodes[d][i]
			first := f.used + uint64(from)
			batch := f.hasher.encryptBatch(k, first, len(sum))
			for at := range sum {
				r := keyAt(batch[at*KeySize:]).xor(k).xor(Key{Lo: first + uint64(at)}).element()
				sum[at] = wide.Add(sum[at], r)
				if i > 0 {
					weighted[at] = wide.Add(weighted[at], sum[at])
				}
			}
		}
	}
}

var radix = wide.Element{Lo: leaves}

// Multiply returns this party's additive shares of b·x for each x, and appends to message the corrections from which the holder of
// b computes its own.
func (n *Numbers) Multiply(x []wide.Element, message []byte) ([]wide.Element, []byte) {
	parts := make([]wide.Element, len(x))
	sum := make([]wide.Element, len(x))
	weighted := make([]wide.Element, len(x))
	for d := digits - 1; d >= 0; d-- {
		n.sums(d, sum, weighted)
		for i := range parts {
			// Horner's rule in base 16 combines the digits' shares, from the highest digit down.
			parts[i] = wide.Add(wide.Mul(parts[i], radix), weighted[i])
			sum[i] = wide.Sub(x[i], sum[i])
		}
		message = wide.Append(message, sum)
	}

	n.used += uint64(len(x))
	return parts, message
}

// Multiply returns this party's additive shares of the products of its factor with count numbers of the other party, whose message
// has ProductSize bytes for each.
func (f *Factor) Multiply(count int, message []byte) ([]wide.Element, error) {
	if len(message) != count*ProductSize {
		return nil, errLength
	}

	parts := make([]wide.Element, count)
	sum := make([]wide.Element, count)
	weighted := make([]wide.Element, count)
	corrections := make([]wide.Element, count)
	for d := digits - 1; d >= 0; d-- {
		f.sums(d, sum, weighted)
		if err := wide.Decode(corrections, message[:count*wide.Size]); err != nil {
			return nil, err
		}
		message = message[count*wide.Size:]
		digit := wide.Element{Lo: Key(f.value).digit(d)}
		for i := range parts {
			// The placeholder for the unknown leaf cancels, since its coefficient is digit − digit.
			product := wide.Sub(wide.Mul(digit, wide.Add(sum[i], corrections[i])), weighted[i])
			parts[i] = wide.Add(wide.Mul(parts[i], radix), product)
		}
	}

	f.used += uint64(count)
	return parts, nil
}
