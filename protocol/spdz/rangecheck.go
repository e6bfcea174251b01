package spdz

import (
	"fmt"
	"math"
	"slices"

	"consilium/sharing/wide"
)

// A mask hides only values within the assumed bound, and the bounds assume that pre-activations stay in their intervals. A
// malicious party could choose rows that make training diverge within a few steps, so that values outgrow their masks before a
// periodic guard runs. With malicious security a range check therefore precedes every opening whose bound depends on it.

// Promise is a range check that all entries lie in [−1, 1]. If one does not, every later reduction is blinded until Broken reports
// the failure. Entries within ±0.8 always pass (within ±0.57 if there are many PRSS sets), and larger ones up to ±1 may pass or
// fail. Promise takes about five rounds.
//
// The truncated square of a small entry is one of a few integers, so the polynomial with those roots vanishes on it. A random
// linear combination of these polynomial values is added to the secret B that blinds later openings (see openProven).
func (e *Engine) Promise(list ...*Secret) error {
	e.Name("promise")
	return e.checkAtMostOne(e.squaresOf(list))
}

func (e *Engine) squaresOf(list []*Secret) (squares []*Product) {
	for _, s := range list {
		squares = append(squares, e.Hadamard(s, s))
	}
	return squares
}

// checkAtMostOne range-checks that none of the given sums of even powers exceeds 1, which bounds their terms too.
func (e *Engine) checkAtMostOne(powers []*Product) error {
	u := e.rangeUnits()
	total := 0
	for _, p := range powers {
		total += len(p.share)
		// Scale and truncate so that the stored integer of the result is u.one times the value.
		p.Times(math.Ldexp(float64(u.one), -u.bits), u.bits).Keep(u.bits)
	}
	results, err := e.Reduce(powers...)
	if err != nil {
		return fmt.Errorf("range check: %w", err)
	}

	squares := e.newSecret(total, 1, u.bits, 0)
	at := 0
	for _, s := range results {
		squares.copyFrom(s, at, 0, s.Len())
		at += s.Len()
	}

	if e.plain {
		return e.recordViolationClear(squares, u)
	}
	violation, err := e.testMembership(squares, u.low, u.high)
	if err != nil {
		return fmt.Errorf("range check: %w", err)
	}
	return e.recordViolation(violation)
}

// recordViolationClear performs the membership test and recordViolation in the clear.
func (e *Engine) recordViolationClear(units *Secret, u rangeUnits) error {
	e.checker.violated = e.checker.violated || slices.ContainsFunc(units.share, func(v wide.Element) bool {
		n, fits := v.Int()
		return !fits || n < int64(u.low) || n > int64(u.high)
	})
	if e.Dishonest && e.checker.violated {
		e.checker.violated = false
		return ErrOutOfRange // as on a Backend
	}
	return nil
}

// Sizes of the groups of entries that share one range check on a Backend, where every product is expensive.
const (
	squareGroup = 64
	fourthGroup = 8
)

// checkRangeBatched is a cheaper Promise for a Backend, which checks that the fourth powers of each group of consecutive entries of
// a column sum to at most 1. That holds if all entries are within ±0.59, or if a single non-zero one is within ±1. Allowing for
// rounding, these limits are 0.53 and 0.9. The squares are stored with their entries, because polynomials need them.
//
// Fourth powers of large values could outgrow their masks, or wrap around the field and look small. Sums of squares cannot, so they
// are checked first, which bounds every entry by 12.
func (e *Engine) checkRangeBatched(list ...*Secret) error {
	e.Name("promise")
	squares, err := e.Reduce(e.squaresOf(list)...)
	if err != nil {
		return err
	}

	var sums, fourths []*Product
	for _, s := range squares {
		for _, part := range e.splitIntoGroups(s, squareGroup) {
			// A sum of squares is checked against 2·squareGroup, so a group within [−1, 1] uses only half of the range and passes.
			sums = append(sums, e.asProduct(e.groupSums(part, min(part.Rows, squareGroup))).
				Times(0.5/squareGroup, factorPrecision(0.5/squareGroup)))
		}
	}
	if err := e.checkAtMostOne(sums); err != nil {
		return err
	}

	for _, s := range squares {
		for _, part := range e.splitIntoGroups(s.Within(2*squareGroup), fourthGroup) {
			fourths = append(fourths, e.groupDots(part, part, min(part.Rows, fourthGroup)))
		}
	}
	if err := e.checkAtMostOne(fourths); err != nil {
		return err
	}

	for i, s := range squares {
		list[i].square = s.Within(1)
	}
	return nil
}

// recordViolation takes a secret that is zero unless a range check has failed. With Shamir sharing it is added to B, which blinds
// all later openings. A Backend has no such blinding, so the secret is opened at once, and ErrOutOfRange stops the computation
// before the checked values are used.
func (e *Engine) recordViolation(violation *Secret) error {
	if e.backend == nil {
		e.checker.violation = wide.Add(e.checker.violation, violation.share[0])
		return nil
	}

	opened, err := e.openElements(violation)
	if err != nil {
		return fmt.Errorf("open the result of a range check: %w", err)
	}
	if !opened[0].IsZero() {
		return ErrOutOfRange
	}
	return nil
}

// rangeUnits describes the coarse integer scale on which squares are range-checked.
type rangeUnits struct {
	one  int // the integer that represents 1
	bits int // one ≤ 2ᵇⁱᵗˢ
	low  int // the smallest and
	high int // the largest truncated square that passes
}

// rangeUnits chooses the scale from the truncation error maxError. That is half a unit per PRSS set in the worst case; with many
// sets a tail bound that fails with probability about 2⁻⁴⁰ is used instead. A square above 1 is then truncated to more than high,
// and a square of at most 1 − 2·maxError/one is not.
func (e *Engine) rangeUnits() rangeUnits {
	sets := float64(len(e.sets))
	// The error is a sum of one uniform term for each set, with standard deviation √(sets/12); the tail bound is seven of those. With
	// one = times·maxError, entries up to √(1 − 2/times) always pass, which gives the 0.8 and 0.57 of Promise.
	maxError := (sets + 1) / 2
	times := 6.0
	if many := 7*math.Sqrt(sets/12) + 1; many < maxError {
		maxError = many
		times = 3
	}
	u := rangeUnits{one: int(math.Ceil(times * maxError))}
	u.low = -int(maxError)
	u.high = int(math.Ceil(float64(u.one)-maxError)) - 1
	for 1<<u.bits < u.one {
		u.bits++
	}
	return u
}

// testMembership returns a sharing of zero if all entries of s, read as integers, lie in [low, high], and of a random value
// otherwise.
func (e *Engine) testMembership(s *Secret, low, high int) (*Secret, error) {
	// From here on the values are field elements without a bound, and nothing is truncated. Centring the interval makes its roots
	// symmetric, so the polynomial is one in x².
	centred := e.newSecret(s.Rows, 1, 0, 0)
	applyToShares(centred, s, func(dst, src []wide.Element) { wide.Accumulate(dst, wide.FromInt(2), src) })
	for i := range centred.share {
		e.addPublic(centred, i, wide.FromInt(int64(-low-high)))
	}

	square, err := e.reduceOne(e.Hadamard(centred, centred))
	if err != nil {
		return nil, err
	}
	fourth, err := e.reduceOne(e.Hadamard(square, square))
	if err != nil {
		return nil, err
	}

	random, err := e.randomSecret(s.Rows)
	if err != nil {
		return nil, err
	}
	// The centred value x = 2s − low − high is in range if it is one of −k, −k+2, …, k. The random factor hides everything but whether
	// the product is zero.
	factors := []*Secret{random}
	k := high - low
	for ; k >= 2; k -= 4 { // (x² − k²)·(x² − (k−2)²)
		a, b := float64(k*k), float64((k-2)*(k-2))
		factors = append(factors, e.AddConstant(e.Sub(fourth, e.Scale(square, a+b, 0)), a*b).Within(0))
	}
	if k >= 0 {
		factors = append(factors, e.AddConstant(square, -float64(k*k)).Within(0))
	}

	// Multiply the factors in a binary tree, and sum over the entries in the last product.
	for len(factors) > 2 {
		var products []*Product
		for i := 0; i+1 < len(factors); i += 2 {
			products = append(products, e.Hadamard(factors[i], factors[i+1]))
		}
		next, err := e.Reduce(products...)
		if err != nil {
			return nil, err
		}
		factors = append(next, factors[2*len(products):]...)
	}
	return e.reduceOne(e.groupDots(factors[0], factors[1], s.Rows))
}

// Broken reveals whether a range check has failed since the last call, and nothing else.
func (e *Engine) Broken() (bool, error) {
	if e.backend != nil {
		return false, nil // recordViolation has already reported any failure
	}

	if e.plain {
		broke := e.checker.violated
		e.checker.violated = false
		return broke, nil
	}

	if err := e.Check(); err != nil {
		return false, err
	}
	opened, err := e.openElements(&Secret{Rows: 1, Cols: 1, share: []wide.Element{e.checker.violation}})
	if err != nil {
		return false, fmt.Errorf("open the result of a range check: %w", err)
	}

	e.checker.violation = wide.Element{}
	return !opened[0].IsZero(), nil
}

// groupDots multiplies two columns elementwise and sums each group of consecutive entries.
func (e *Engine) groupDots(a, b *Secret, group int) *Product {
	p := e.newProduct(a.Rows/group, 1, a.Bits+b.Bits, float64(group)*a.Reach*b.Reach)
	p.factors = []factor{{a: a, b: b, elementwise: true, group: group, coefficient: wide.FromInt(1)}}
	for i := range p.share {
		p.share[i] = wide.Dot(a.share[i*group:(i+1)*group], b.share[i*group:(i+1)*group])
	}
	return p
}

// groupSums sums each group of consecutive entries of a column.
func (e *Engine) groupSums(a *Secret, group int) *Secret {
	r := e.newSecret(a.Rows/group, 1, a.Bits, float64(group)*a.Reach)
	applyToShares(r, a, func(dst, src []wide.Element) {
		for i, v := range src {
			dst[i/group] = wide.Add(dst[i/group], v)
		}
	})
	return r
}

// splitIntoGroups flattens s in column-major order and returns up to two parts: the complete groups, and the remainder.
func (e *Engine) splitIntoGroups(s *Secret, group int) (parts []*Secret) {
	column := *e.Transpose(s)
	column.Rows = column.Len()
	column.Cols = 1
	whole := column.Rows / group * group
	for _, part := range []*Secret{column.Part(0, whole), column.Part(whole, column.Rows)} {
		if part.Rows > 0 {
			parts = append(parts, part)
		}
	}
	return parts
}
