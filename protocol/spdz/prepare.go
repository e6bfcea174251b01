package spdz

import (
	"fmt"

	"consilium/sharing/wide"
)

// This file holds the preprocessing for the comparisons of compare.go: random masks whose bits are shared too, and random bits that convert
// a binary result back to the field. Neither depends on the compared values, so many can be made in one batch.

// comparisonMask holds the masks r = Σ r_A of 64·words comparisons, where r_A is the bounded value of PRSS set A. Each mask is
// shared additively, and its low bits are also shared as bits.
type comparisonMask struct {
	words    int
	summands [][]wide.Element // the r_A of the sets for which this party is designated
	low      bitShare         // bit planes of r
}

// daBits are random bits that are shared both in binary and in the field (doubly shared bits).
type daBits struct {
	bits    bitShare
	numbers *Secret
}

// stock holds the preprocessed randomness for comparisons. Whatever is taken is removed, so nothing is used twice.
type stock struct {
	masks       map[int]*comparisonMask // by width
	daBits      *daBits
	taken       map[int]int // comparisons since the last Refill, by width
	daBitsTaken int         // since the last Refill
}

// Prepare preprocesses the masks for count comparisons of width bits, and coins random bits for converting their results to field
// elements. Without it a comparison makes both on demand, in 4 + ⌈log₂(bits)⌉ more rounds.
func (e *Engine) Prepare(count, width, coins int) error {
	if e.plain {
		return nil
	}

	if count > 0 {
		h, err := e.makeMask((count+63)/64, width)
		if err != nil {
			return fmt.Errorf("prepare comparisons: %w", err)
		}
		e.stock.masks[width] = h
	}

	if coins > 0 {
		c, err := e.makeDaBits((coins + 63) / 64)
		if err != nil {
			return fmt.Errorf("prepare comparisons: %w", err)
		}
		e.stock.daBits = c
	}
	return nil
}

// Refill preprocesses times as much randomness as was used since the last call. For a Backend, see Rehearse.
func (e *Engine) Refill(times int) error {
	if e.backend != nil {
		return nil
	}

	taken := e.stock.taken
	tossed := e.stock.daBitsTaken
	e.stock.taken = map[int]int{}
	e.stock.daBitsTaken = 0
	if times < 1 {
		return nil
	}

	for width := range e.magnitude + 1 { // in the same order at every party
		if err := e.Prepare(times*taken[width], width, 0); err != nil {
			return err
		}
	}
	return e.Prepare(0, 0, times*tossed)
}

// makeMask draws the masks of 64·words comparisons, and adds up the low bits of their summands in a binary circuit.
func (e *Engine) makeMask(words, width int) (*comparisonMask, error) {
	h := &comparisonMask{words: words}
	numbers := make([]bitShare, len(e.sets))
	for i := range numbers {
		numbers[i] = e.newBitShare(width * words)
	}
	for k, set := range e.ownSets {
		own := make([]wide.Element, 64*words)
		for i := range own {
			own[i] = set.comparisons.Below(e.magnitude + e.Hiding)
		}
		bitSlice(numbers[set.index][k], own, width)
		if set.designated {
			h.summands = append(h.summands, own)
		}
	}

	var err error
	h.low, err = e.sumBits(numbers, width, words)
	return h, err
}

// takeMask removes the masks for count comparisons from the stock, or makes new ones if it has too few.
func (e *Engine) takeMask(count, width int) (*comparisonMask, error) {
	words := (count + 63) / 64
	e.stock.taken[width] += 64 * words
	h := e.stock.masks[width]
	if h == nil || h.words < words {
		return e.makeMask(words, width)
	}

	first := &comparisonMask{words: words}
	rest := &comparisonMask{words: h.words - words}
	for _, r := range h.summands {
		first.summands, rest.summands = append(first.summands, r[:64*words]), append(rest.summands, r[64*words:])
	}
	first.low = e.newBitShare(0)
	rest.low = e.newBitShare(0)
	for p := range width {
		first.low = concatBits(first.low, h.low.part(p*h.words, p*h.words+words))
		rest.low = concatBits(rest.low, h.low.part(p*h.words+words, (p+1)*h.words))
	}

	e.stock.masks[width] = rest
	return first, nil
}

// takeDaBits removes 64·words doubly shared bits from the stock, or makes new ones if it has too few.
func (e *Engine) takeDaBits(words int) (*daBits, error) {
	e.stock.daBitsTaken += 64 * words
	c := e.stock.daBits
	if c == nil || c.numbers.Rows < 64*words {
		return e.makeDaBits(words)
	}
	all := c.numbers.Rows / 64
	e.stock.daBits = &daBits{bits: c.bits.part(words, all), numbers: c.numbers.Part(64*words, 64*all)}
	return &daBits{bits: c.bits.part(0, words), numbers: c.numbers.Part(0, 64*words)}, nil
}

// makeDaBits draws 64·words doubly shared bits. Each PRSS set draws a bit, and their XOR is computed in the field as a + b − 2ab,
// in a binary tree.
func (e *Engine) makeDaBits(words int) (*daBits, error) {
	c := &daBits{bits: e.newBitShare(words)}
	list := make([]*Secret, len(e.sets))
	for i := range list {
		list[i] = e.newSecret(64*words, 1, 0, 1)
	}
	for k, set := range e.ownSets {
		set.bits.Words(c.bits[k])
		share := list[set.index].share
		for i := range share {
			bit := wide.Element{Lo: c.bits[k][i/64] >> (i % 64) & 1}
			share[i] = wide.Mul(set.weight, bit)
		}
	}

	for len(list) > 1 {
		var products []*Product
		for i := 0; i+1 < len(list); i += 2 {
			sum := e.Add(list[i], list[i+1])
			products = append(products, e.Hadamard(list[i], list[i+1]).Times(-2, 0).PlusSecret(e, sum))
		}

		next, err := e.Reduce(products...)
		if err != nil {
			return nil, err
		}
		for _, s := range next {
			s.Reach = 1
		}
		if len(list)%2 == 1 {
			next = append(next, list[len(list)-1])
		}
		list = next
	}

	c.numbers = list[0]
	return c, nil
}

// bitsToField converts shared bits to shares of the field elements 0 and 1, by opening their XOR with doubly shared bits.
func (e *Engine) bitsToField(b bitShare, count int) ([]wide.Element, error) {
	c, err := e.takeDaBits(len(b[0]))
	if err != nil {
		return nil, err
	}
	opened, err := e.openBits(e.additive(e.xor(b, c.bits)), firstParties(e.n))
	if err != nil {
		return nil, err
	}

	numbers := make([]wide.Element, count)
	for i := range numbers {
		bit := wide.Element{Lo: opened[i/64] >> (i % 64) & 1}
		// For the opened bit c and the shared random bit b, the result is c + b − 2cb.
		flipped := wide.Sub(wide.FromInt(1), wide.Add(bit, bit))
		numbers[i] = wide.Add(bit, wide.Mul(flipped, c.numbers.share[i]))
	}
	return numbers, nil
}

// anyRepeats is the number of random parities that openAny opens. If a bit is set, all are zero with probability 2⁻⁴⁰.
const anyRepeats = 40

// openAny reveals whether any bit is set. It opens the parities of secret random subsets of the bits, which are uniform if a bit is
// set and zero otherwise.
func (e *Engine) openAny(b bitShare) (bool, error) {
	words := len(b[0])
	choices := e.newBitShare(anyRepeats * words)
	repeated := e.newBitShare(0)
	for k, set := range e.ownSets {
		set.bits.Words(choices[k])
	}
	for range anyRepeats {
		repeated = concatBits(repeated, b)
	}
	chosen, err := e.and(choices, repeated)
	if err != nil {
		return false, err
	}

	sums := e.newBitShare(anyRepeats)
	for k := range sums {
		for i, w := range chosen[k] {
			sums[k][i/words] ^= w
		}
		for i, w := range sums[k] {
			sums[k][i] = parity(w)
		}
	}

	opened, err := e.openBits(e.additive(sums), firstParties(e.n))
	if err != nil {
		return false, err
	}
	for _, w := range opened {
		if w&1 == 1 {
			return true, nil
		}
	}
	return false, nil
}

// parity returns the XOR of all bits of w.
func parity(w uint64) uint64 {
	for shift := 32; shift > 0; shift /= 2 {
		w ^= w >> shift
	}
	return w & 1
}
