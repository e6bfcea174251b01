package spdz

import (
	"fmt"
	"math"
	"slices"

	"consilium/sharing/wide"
)

// A mask only hides numbers of the expected size, and that size rests on assumptions: that pre-activations stay in their intervals.
// A liar could choose rows that make a training explode within a few steps. Its numbers would outgrow their masks before any
// guard runs. So if parties may lie, a range check (a promise, in this package) precedes every opening that rests on one.

// Promise is a range check: no entry may leave [−1, 1]. If one does, all that opens from here on is random, until Broken reports it.
// If all are within ±0.8, nothing changes. With many sets of parties this limit is ±0.57. In between, either may happen.
//
// If an entry is small enough, the first bits of its square are one of a few integers. So a product over those integers is zero.
// The sum of all products, each times a random number, does not open. Times another random number it is added to everything that
// opens (see openProven). Promise takes about five rounds.
func (e *Engine) Promise(list ...*Secret) error {
	e.Name("promise")
	return e.promise(e.squaresOf(list))
}

func (e *Engine) squaresOf(list []*Secret) (squares []*Product) {
	for _, s := range list {
		squares = append(squares, e.Hadamard(s, s))
	}
	return squares
}

// promise makes sure that none of these sums of even powers is above 1, and so no entry is beyond ±1.
func (e *Engine) promise(powers []*Product) error {
	u, total := e.promiseUnits(), 0
	for _, p := range powers {
		total += len(p.share)
		p.Times(math.Ldexp(float64(u.whole), -u.bits), u.bits).Keep(u.bits)
	}
	results, err := e.Reduce(powers...)
	if err != nil {
		return fmt.Errorf("range check: %w", err)
	}
	squares := e.secret(total, 1, u.bits, 0)
	at := 0
	for _, s := range results {
		squares.copyFrom(s, at, 0, s.Len())
		at += s.Len()
	}
	if e.plain {
		return e.keepClear(squares, u)
	}
	broken, err := e.anyOther(squares, u.low, u.high)
	if err != nil {
		return fmt.Errorf("range check: %w", err)
	}
	return e.keep(broken)
}

// keepClear does the work of keep in the clear.
func (e *Engine) keepClear(units *Secret, u promiseUnits) error {
	e.checker.broke = e.checker.broke || slices.ContainsFunc(units.share, func(v wide.Element) bool {
		n, fits := v.Int()
		return !fits || n < int64(u.low) || n > int64(u.high)
	})
	if e.Dishonest && e.checker.broke {
		e.checker.broke = false
		return ErrOutOfRange // as keep
	}
	return nil
}

// Numbers of neighbours that share a promise, where each product takes messages. The first is for squares, the second for fourth
// powers.
const (
	coarse   = 64
	together = 8
)

// promiseTogether makes a promise for neighbours in a column together. Squares stay with their entries, because polynomials need
// them. A sum of fourth powers is at most 1 if all are within ±0.59, or a single one is within 1. With rounding, the promise
// always holds if all are within ±0.53, or a single one is within 0.9.
//
// Fourth powers of large numbers would outgrow their masks, or wrap around the field and look small. The sums of squares cannot.
// So these first show that no number is beyond ±12.
func (e *Engine) promiseTogether(list ...*Secret) error {
	e.Name("promise")
	squares, err := e.Reduce(e.squaresOf(list)...)
	if err != nil {
		return err
	}
	var sums, fourths []*Product
	for _, s := range squares {
		for _, part := range e.wholeGroups(s, coarse) {
			sums = append(sums, e.linear(e.groupSums(part, min(part.Rows, coarse))).Times(0.5/coarse, fineness(0.5/coarse)))
		}
	}
	if err := e.promise(sums); err != nil {
		return err
	}
	for _, s := range squares {
		for _, part := range e.wholeGroups(s.Within(2*coarse), together) {
			fourths = append(fourths, e.groupDots(part, part, min(part.Rows, together)))
		}
	}
	if err := e.promise(fourths); err != nil {
		return err
	}
	for i, s := range squares {
		list[i].square = s.Within(1)
	}
	return nil
}

// keep receives a number that is zero unless a promise was broken. Shamir's sharing adds it to everything that opens from here
// on. With a Backend nothing spoils an opening, so the number opens at once. If it is not zero, ErrOutOfRange ends the
// computation before anything else uses the promised numbers.
func (e *Engine) keep(broken *Secret) error {
	if e.backend == nil {
		e.checker.broken = wide.Add(e.checker.broken, broken.share[0])
		return nil
	}
	opened, err := e.openElements(broken)
	if err != nil {
		return fmt.Errorf("open the result of a range check: %w", err)
	}
	if !opened[0].IsZero() {
		return ErrOutOfRange
	}
	return nil
}

// promiseUnits has the units in which squares are checked.
type promiseUnits struct {
	whole int
	bits  int // units in 1, below 2ᵇⁱᵗˢ
	low   int
	high  int // limits, after truncation, of squares that are small enough
}

// promiseUnits returns these units. Truncation changes a square by at most off units: half a unit for each set, or, with many
// sets, what happens at most once in 2⁴⁰. So a square above 1 is beyond high, and one of 1 − 2·off/whole is not.
func (e *Engine) promiseUnits() promiseUnits {
	sets := float64(len(e.sets))
	off, times := (sets+1)/2, 6.0
	if many := 7*math.Sqrt(sets/12) + 1; many < off {
		off, times = many, 3
	}
	u := promiseUnits{whole: int(math.Ceil(times * off))}
	u.low, u.high = -int(off), int(math.Ceil(float64(u.whole)-off))-1
	for 1<<u.bits < u.whole {
		u.bits++
	}
	return u
}

// anyOther returns zero if all entries, in units of their last bit, are integers from low to high. Otherwise it returns a random
// number.
func (e *Engine) anyOther(s *Secret, low, high int) (*Secret, error) {
	// From here on numbers are not small, and nothing is truncated.
	centred := e.secret(s.Rows, 1, 0, 0)
	each(centred, s, func(dst, src []wide.Element) { wide.Accumulate(dst, wide.FromInt(2), src) })
	for i := range centred.share {
		e.addKnown(centred, i, wide.FromInt(int64(-low-high)))
	}
	square, err := e.one(e.Hadamard(centred, centred))
	if err != nil {
		return nil, err
	}
	fourth, err := e.one(e.Hadamard(square, square))
	if err != nil {
		return nil, err
	}
	random, err := e.random(s.Rows)
	if err != nil {
		return nil, err
	}
	factors := []*Secret{random}
	k := high - low
	for ; k >= 2; k -= 4 { // (x² − k²)·(x² − (k−2)²)
		a, b := float64(k*k), float64((k-2)*(k-2))
		factors = append(factors, e.AddConstant(e.Sub(fourth, e.Scale(square, a+b, 0)), a*b).Within(0))
	}
	if k >= 0 {
		factors = append(factors, e.AddConstant(square, -float64(k*k)).Within(0))
	}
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
	return e.one(e.groupDots(factors[0], factors[1], s.Rows))
}

// Broken opens whether a range check has failed since the last call, and nothing else.
func (e *Engine) Broken() (bool, error) {
	if e.backend != nil {
		return false, nil // keep has told
	}
	if e.plain {
		broke := e.checker.broke
		e.checker.broke = false
		return broke, nil
	}
	if err := e.Check(); err != nil {
		return false, err
	}
	opened, err := e.openElements(&Secret{Rows: 1, Cols: 1, share: []wide.Element{e.checker.broken}})
	if err != nil {
		return false, fmt.Errorf("open the result of a range check: %w", err)
	}
	e.checker.broken = wide.Element{}
	return !opened[0].IsZero(), nil
}

// groupDots multiplies entry by entry, and adds up groups of neighbours.
func (e *Engine) groupDots(a, b *Secret, group int) *Product {
	p := e.product(a.Rows/group, 1, a.Bits+b.Bits, float64(group)*a.Reach*b.Reach)
	p.factors = []factor{{a: a, b: b, entries: true, group: group, times: wide.FromInt(1)}}
	for i := range p.share {
		p.share[i] = wide.Dot(a.share[i*group:(i+1)*group], b.share[i*group:(i+1)*group])
	}
	return p
}

// groupSums adds up groups of neighbours in a column.
func (e *Engine) groupSums(a *Secret, group int) *Secret {
	r := e.secret(a.Rows/group, 1, a.Bits, float64(group)*a.Reach)
	each(r, a, func(dst, src []wide.Element) {
		for i, v := range src {
			dst[i/group] = wide.Add(dst[i/group], v)
		}
	})
	return r
}

// wholeGroups splits the entries of s, column by column, into those that fill whole groups, and the rest.
func (e *Engine) wholeGroups(s *Secret, group int) (parts []*Secret) {
	column := *e.Transpose(s)
	column.Rows, column.Cols = column.Len(), 1
	whole := column.Rows / group * group
	for _, part := range []*Secret{column.Part(0, whole), column.Part(whole, column.Rows)} {
		if part.Rows > 0 {
			parts = append(parts, part)
		}
	}
	return parts
}
