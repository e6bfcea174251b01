package spdz

import (
	"math"
	"math/bits"

	"consilium/sharing/wide"
)

// subsetSums is the number of random subset sums of a dealer's inputs that are proved small. If an input is far out of range, each
// sum is out of range with probability at least ½, so the proof passes with probability 2⁻⁴⁰.
const subsetSums = 40

// proveRanges proves that the inputs of all parties are small. The masks of later products hide only small values: without this
// proof, a party that shares 2¹⁰⁰ could read from the openings whatever its input is multiplied by.
//
// Each dealer shares the bits of forty random subset sums of its inputs, and proves that they are bits and add up to those sums.
// The proof has slack: for N inputs with the bound B it establishes the bound 4·N·B.
func (e *Engine) proveRanges(own []wide.Element, list []*Secret) error {
	if err := e.Check(); err != nil { // the inputs must be fixed before the subsets are chosen
		return err
	}
	coins, err := e.tossChallenge()
	if err != nil {
		return err
	}

	dealt := make([]*Secret, e.n+1)
	sums := make([][]wide.Element, e.n+1)
	var ownBits, ownSums []wide.Element
	for party := 1; party <= e.n; party++ {
		width, offset := rangeWidth(list[party])
		choices := make([]uint64, subsetSums*((list[party].Len()+63)/64))
		coins.Words(choices)
		sums[party] = sumSubsets(list[party].share, choices, offset)
		dealt[party] = e.newSecret(subsetSums*width, 1, 0, 1)
		switch {
		case list[party].Len() == 0:
			dealt[party] = e.newSecret(0, 1, 0, 1)
		case party == e.self:
			ownSums = sumSubsets(own, choices, offset)
			ownBits = bitsOf(ownSums, width)
		}
	}

	if err := e.dealShares(ownBits, dealt); err != nil {
		return err
	}
	if err := e.proveBits(ownBits, ownSums, dealt, sums); err != nil {
		return err
	}
	return e.Check()
}

// PromiseRows range-checks the norm of every row, which may be up to about three times what the bound of its entries allows. That
// removes most of the slack of the proof in Input. It does nothing in a passive engine, or on a Backend, which bounds each input
// separately.
func (e *Engine) PromiseRows(list ...*Secret) error {
	if e.Passive || e.Dishonest {
		return nil
	}
	e.Name("promise of rows")
	var lengths []*Product
	for _, s := range list {
		if s.Len() == 0 {
			continue
		}

		flat := s.view()
		flat.Rows = s.Len()
		flat.Cols = 1
		p := e.groupDots(&flat, &flat, s.Cols)
		// p is each row's sum of squares. Dividing by a power of two above four times its bound puts honest rows below ¼, where the
		// check against 1 always passes.
		_, exponent := math.Frexp(p.reach)
		exponent = max(0, exponent) + 2
		lengths = append(lengths, p.Times(math.Ldexp(1, -exponent), exponent))
	}

	if len(lengths) == 0 {
		return nil
	}
	if err := e.checkAtMostOne(lengths); err != nil {
		return err
	}

	if broken, err := e.Broken(); err != nil || !broken {
		return err
	}
	return &CheatError{What: "shared rows out of range"}
}

// proveBits runs every dealer's proof that it has shared bits, and that they add up to its subset sums. The claims are about the
// values at 0.
//
// A proof's challenges depend on no other party's message of this round, since it is not yet known whether all parties received
// those alike. With different challenges the result of an honest proof would be a function of the inputs, and Check would reveal
// it, because it is not masked like the senders' results.
func (e *Engine) proveBits(own, ownSums []wide.Element, dealt []*Secret, sums [][]wide.Element) error {
	masks := make([][]wide.Element, e.n+1)
	proofs := make([][]wide.Element, e.n+1)
	for party := 1; party <= e.n; party++ {
		if count := dealt[party].Len(); count > 0 {
			proofs[party] = make([]wide.Element, proofLength(count))
			masks[party] = e.proofMasks(party, 0, len(proofs[party]))
		}
	}

	// A dealer's challenges come from the transcript as it stood after that dealer's own message (see dealShares).
	ownTranscript := e.checker.dealt[e.self]
	ownTranscript.absorb(e.self, nil)
	if len(proofs[e.self]) > 0 { // send before waiting for the others
		e.sendAll(wide.Append(nil, e.prove(&ownTranscript, e.claimBits(own, ownSums, &ownTranscript), masks[e.self])))
	}

	results := make([]wide.Element, e.n+1)
	for party := 1; party <= e.n; party++ {
		if len(proofs[party]) == 0 {
			continue
		}

		t := ownTranscript
		if party != e.self {
			t = e.checker.dealt[party]
			t.absorb(party, nil)
			if err := e.receiveElements(party, proofs[party]); err != nil {
				return err
			}
			results[party] = e.verify(party, &t, e.claimBits(dealt[party].share, sums[party], &t), masks[party], proofs[party])
		}
		e.checker.view.absorb(party, t[:])
	}

	e.accumulateResults(e.checker.dealerResults, results)
	return nil
}

// rangeWidth returns the bit length of a subset sum of the entries of s, and the offset that makes such a sum non-negative.
func rangeWidth(s *Secret) (width int, offset wide.Element) {
	bound := math.Ceil(math.Ldexp(s.Reach, s.Bits)) * float64(max(1, s.Len()))
	_, exponent := math.Frexp(bound)
	return exponent + 1, wide.PowerOfTwo(exponent)
}

// sumSubsets returns offset plus a subset sum of numbers for each row of choices, which is a bit mask.
func sumSubsets(numbers []wide.Element, choices []uint64, offset wide.Element) []wide.Element {
	words := len(choices) / subsetSums
	sums := make([]wide.Element, subsetSums)
	for row := range sums {
		sums[row] = offset
		for w, word := range choices[row*words : (row+1)*words] {
			if rest := len(numbers) - 64*w; rest < 64 {
				word &= 1<<rest - 1
			}
			for ; word != 0; word &= word - 1 {
				sums[row] = wide.Add(sums[row], numbers[64*w+bits.TrailingZeros64(word)])
			}
		}
	}
	return sums
}

// bitsOf returns the low width bits of each number, least significant first.
func bitsOf(numbers []wide.Element, width int) []wide.Element {
	var list []wide.Element
	for _, v := range numbers {
		for p := range width {
			list = append(list, wide.Element{Lo: bitOf(v, p)})
		}
	}
	return list
}

// claimBits returns a random linear combination of the claims b·(b−1) = 0 for every bit and Σ 2ᵖ·bₚ = sum for every subset sum.
func (e *Engine) claimBits(bit, sums []wide.Element, t *transcript) claim {
	x := wide.NewExpander(t.seed(), 0)
	c := claim{a: make([]wide.Element, len(bit)), b: make([]wide.Element, len(bit))}
	for i, v := range bit {
		c.a[i] = wide.Mul(e.coefficient(x.Element()), v)
		c.b[i] = wide.Sub(v, wide.FromInt(1))
	}

	width := len(bit) / len(sums)
	for row, sum := range sums {
		for p := range width {
			sum = wide.Sub(sum, wide.Mul(wide.PowerOfTwo(p), bit[row*width+p]))
		}
		c.c = wide.Add(c.c, wide.Mul(e.coefficient(x.Element()), sum))
	}
	return c
}
