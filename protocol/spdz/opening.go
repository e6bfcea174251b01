package spdz

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"consilium/sharing/wide"
)

// This file holds the ways into and out of a computation: parties share their inputs, and open results to all or to one of them. The
// opening of masked products, which every multiplication needs, is in reduce.go and proven.go.

// Shape is the public size of an input.
type Shape struct {
	Rows int
	Cols int
}

// Input secret-shares one matrix from every party. shapes is public and, like the result, indexed by party from 1. values holds
// this party's matrix in row-major order, bounded by reach in absolute value. Unless the engine is passive, every party proves that
// its input is small.
//
// Input sends 16 bytes per entry to each other party. It takes one round, or six with the range proof.
func (e *Engine) Input(shapes []Shape, values []float64, reach float64) ([]*Secret, error) {
	if e.plain {
		return nil, fmt.Errorf("share inputs: in the clear, use Constant")
	}
	own := shapes[e.self]
	if len(values) != own.Rows*own.Cols {
		return nil, fmt.Errorf("share inputs: %d values do not fill a matrix of %d×%d", len(values), own.Rows, own.Cols)
	}

	secrets := make([]wide.Element, len(values))
	for i, v := range values {
		// Negated, so that NaN is rejected too.
		if !(math.Abs(v) <= reach) {
			return nil, fmt.Errorf("share inputs: value %d is beyond %v", i, reach)
		}
		secrets[i] = toFixed(v, e.Fraction)
	}

	if e.backend != nil {
		return e.inputOnBackend(shapes, secrets, reach)
	}
	// Rounding to fixed point can add half a unit in the last place to the bound.
	list, err := e.inputElements(shapes, secrets, e.Fraction, reach+math.Ldexp(0.5, -e.Fraction))
	if err == nil && e.active() {
		err = e.proveRanges(secrets, list)
	}
	if err != nil {
		return nil, fmt.Errorf("share inputs: %w", err)
	}
	return list, nil
}

// inputElements shares field elements without a range proof.
func (e *Engine) inputElements(shapes []Shape, secrets []wide.Element, fraction int, reach float64) ([]*Secret, error) {
	list := make([]*Secret, e.n+1)
	for party := 1; party <= e.n; party++ {
		list[party] = e.newSecret(shapes[party].Rows, shapes[party].Cols, fraction, reach)
	}

	if e.backend != nil {
		return list, e.dealOnBackend(shapes, secrets, list, 0)
	}
	return list, e.dealShares(secrets, list)
}

// Sum reveals the elementwise sum of one list of integers from every party, and nothing else. All lists must have the same length,
// and the sums must be below 2^Magnitude.
func (e *Engine) Sum(values []int64) ([]int64, error) {
	return e.SumOf(slices.Repeat([]Shape{{len(values), 1}}, e.n+1), values)
}

// SumOf is Sum where some parties contribute nothing, which they show by an empty shape.
func (e *Engine) SumOf(shapes []Shape, values []int64) ([]int64, error) {
	secrets := make([]wide.Element, len(values))
	for i, v := range values {
		secrets[i] = wide.FromInt(v)
	}
	list, err := e.inputElements(shapes, secrets, 0, math.Ldexp(1, 62))
	if err != nil {
		return nil, err
	}

	if err := e.Check(); err != nil {
		return nil, err
	}
	opened, err := e.openElements(e.Total(list))
	if err != nil {
		return nil, fmt.Errorf("open a sum: %w", err)
	}

	sums := make([]int64, len(opened))
	for i, v := range opened {
		var fits bool
		if sums[i], fits = v.Int(); !fits {
			return nil, fmt.Errorf("open a sum: value %d has more than 64 bits; somebody shared a number that is out of range", i)
		}
	}
	return sums, nil
}

// dealShares shares this party's secrets, and stores its shares of party j's input in list[j]. For each input the parties draw a
// PRSS value from the sets that contain the dealer, who therefore knows it. The dealer sends everyone the difference between the
// input and that value. A malicious dealer can only send different differences to different parties, which Check detects.
func (e *Engine) dealShares(secrets []wide.Element, list []*Secret) error {
	before := e.checker.view
	correction := append([]wide.Element(nil), secrets...)
	for dealer := 1; dealer <= e.n; dealer++ { // in the same order at every party
		share := list[dealer].share
		for _, k := range e.ownSets {
			if !k.has(dealer) {
				continue
			}
			for i := range share {
				r := k.uniform.Element()
				share[i] = wide.Add(share[i], wide.Mul(k.weight, r))
				if dealer == e.self {
					correction[i] = wide.Sub(correction[i], r)
				}
			}
		}
	}

	if len(correction) > 0 {
		e.sendAll(wide.Append(make([]byte, 0, wide.Size*len(correction)), correction))
	}

	for dealer := 1; dealer <= e.n; dealer++ {
		share := list[dealer].share
		received := correction
		switch {
		case len(share) == 0:
			continue
		case dealer != e.self:
			received = make([]wide.Element, len(share))
			if err := e.receiveElements(dealer, received); err != nil {
				return err
			}
		}

		wide.AddTo(share, received)
		if e.active() {
			// Check compares the parties' hashes of all messages (view). The dealer's range proof takes its challenges from a separate
			// hash, which covers no other dealer's message of this round (see proveBits).
			body := wide.Append(nil, received)
			e.checker.dealt[dealer] = before
			e.checker.dealt[dealer].absorb(dealer, body)
			e.checker.view.absorb(dealer, body)
			e.checker.pending = true
		}
	}
	return nil
}

// Open reveals the values to all parties, after a Check. It fails if the shares do not lie on one polynomial of degree t. The
// honest parties' shares determine that polynomial, so t malicious parties cannot change the result.
func (e *Engine) Open(s *Secret) ([]float64, error) {
	if e.plain {
		return s.floats(s.share), nil
	}

	if err := e.Check(); err != nil {
		return nil, err
	}
	opened, err := e.openElements(s)
	if err != nil {
		return nil, fmt.Errorf("open: %w", err)
	}
	return s.floats(opened), nil
}

// OpenTo reveals the values to one party. The others get nil.
func (e *Engine) OpenTo(party int, s *Secret) ([]float64, error) {
	if e.plain {
		return s.floats(s.share), nil
	}

	if e.backend != nil {
		opened, err := e.backend.OpenTo(party, s.Shares())
		if err != nil || opened == nil {
			return nil, err
		}
		return s.floats(opened), nil
	}

	if err := e.Check(); err != nil {
		return nil, err
	}
	if party != e.self {
		e.send(party, wide.Append(nil, s.share))
		return nil, nil
	}

	opened, err := e.collectElements(s)
	if err != nil {
		return nil, fmt.Errorf("open: %w", err)
	}
	return s.floats(opened), nil
}

// collectElements receives the other parties' shares of s and reconstructs it.
func (e *Engine) collectElements(s *Secret) ([]wide.Element, error) {
	shares := make([][]wide.Element, e.n+1)
	for j := 1; j <= e.n; j++ {
		shares[j] = s.share
		if j == e.self {
			continue
		}
		shares[j] = make([]wide.Element, s.Len())
		if err := e.receiveElements(j, shares[j]); err != nil {
			return nil, err
		}
	}
	return e.interpolate(shares)
}

// interpolate reconstructs secrets from the shares of all parties, indexed by party. It fails if the shares do not lie on a
// polynomial of degree t.
func (e *Engine) interpolate(shares [][]wide.Element) ([]wide.Element, error) {
	first := shares[1 : e.Threshold+2]
	for i, row := range e.parityChecks {
		predicted := linearCombination(row, first)
		for k, v := range shares[e.Threshold+2+i] {
			if predicted[k] != v {
				return nil, &CheatError{What: "opened a wrong share"}
			}
		}
	}
	return linearCombination(e.reconstruction, first), nil
}

// linearCombination returns Σ row[i]·lists[i].
func linearCombination(row []wide.Element, lists [][]wide.Element) []wide.Element {
	sum := make([]wide.Element, len(lists[0]))
	for i, c := range row {
		wide.Accumulate(sum, c, lists[i])
	}
	return sum
}

// floats decodes opened elements with the precision of s.
func (s *Secret) floats(elements []wide.Element) []float64 {
	values := make([]float64, len(elements))
	for i, v := range elements {
		values[i] = math.Ldexp(v.Float(), -s.Bits)
	}
	return values
}

// Announce broadcasts a public count and returns the counts of all parties, indexed from 1. It detects a party that sends different
// counts to different parties.
func (e *Engine) Announce(count int) ([]int, error) {
	bodies, err := e.broadcast(binary.LittleEndian.AppendUint32(nil, uint32(count)))
	if err != nil {
		return nil, fmt.Errorf("announce: %w", err)
	}

	counts := make([]int, e.n+1)
	for party := 1; party <= e.n; party++ {
		if len(bodies[party]) != 4 {
			return nil, &CheatError{Party: party, What: "announced a malformed count"}
		}
		counts[party] = int(binary.LittleEndian.Uint32(bodies[party]))
	}
	return counts, nil
}

// broadcast is an echo broadcast: every party sends body to all others, and they compare hashes of what they received.
func (e *Engine) broadcast(body []byte) ([][]byte, error) {
	e.cost.Bytes += int64((e.n - 1) * (len(body) + sha256.Size))
	e.cost.Messages += int64(2 * (e.n - 1))
	return e.channel.Broadcast(body)
}
