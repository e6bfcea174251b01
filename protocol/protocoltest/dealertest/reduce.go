package dealertest

import (
	"errors"
	"math"
	"slices"

	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// ErrOutgrown ends a computation when a value to be truncated exceeds its declared size, so that its statistical mask would not
// hide it.
var ErrOutgrown = errors.New("a number outgrows its mask")

// Reduce multiplies with the dealer's Beaver triples, as package dishonest does, and then applies probabilistic truncation with the
// dealer's masks. It takes two rounds of communication.
func (p *party) Reduce(sums []spdz.Sum) ([]spdz.Shares, error) {
	results, err := p.multiply(sums)
	if err != nil {
		return nil, err
	}

	var masked, high spdz.Shares
	var masks []wide.Element
	for i, s := range sums {
		if s.Shift == 0 {
			continue
		}

		mask := make([]wide.Element, results[i].Len())
		maskHigh := make([]wide.Element, results[i].Len())
		for k := range mask {
			mask[k] = p.ideal.Below(s.Bits + spdz.DefaultHiding)
			maskHigh[k] = mask[k].Shift(uint(s.Shift))
		}
		masks = append(masks, mask...)

		hidden := p.deal(mask)
		wide.AddTo(hidden.Value, results[i].Value)
		wide.AddTo(hidden.MAC, results[i].MAC)
		masked = concat(masked, hidden)
		high = concat(high, p.deal(maskHigh))
	}
	if masked.Len() == 0 {
		return results, nil
	}

	opened, err := p.Open(masked)
	if err != nil {
		return nil, err
	}

	at := 0
	for i, s := range sums {
		if s.Shift == 0 {
			continue
		}

		offsetBits := max(s.Bits, s.Shift) // the offset makes values positive before the shift
		offset := wide.Add(wide.PowerOfTwo(offsetBits), wide.PowerOfTwo(s.Shift-1))
		for k := range results[i].Value {
			if math.Abs(wide.Sub(opened[at], masks[at]).Float()) > math.Ldexp(1, s.Bits+1) { // with one bit of slack
				return nil, ErrOutgrown
			}

			// With c = x + r opened, the truncated x is ⌊c/2^Shift⌋ − ⌊r/2^Shift⌋: a public number minus the shared high part of the
			// mask.
			public := wide.Sub(wide.Add(opened[at], offset).Shift(uint(s.Shift)), wide.PowerOfTwo(offsetBits-s.Shift))
			results[i].Value[k], results[i].MAC[k] = wide.Neg(high.Value[at]), wide.Neg(high.MAC[at])
			p.addPublic(results[i], k, public)
			at++
		}
	}
	return results, nil
}

func concat(a, b spdz.Shares) spdz.Shares {
	return spdz.Shares{Value: slices.Concat(a.Value, b.Value), MAC: slices.Concat(a.MAC, b.MAC)}
}

// addPublic adds a public value to element k of a sharing.
func (p *party) addPublic(s spdz.Shares, k int, v wide.Element) {
	one := p.One()
	s.Value[k], s.MAC[k] = wide.Add(s.Value[k], wide.Mul(v, one.Value[0])), wide.Add(s.MAC[k], wide.Mul(v, one.MAC[0]))
}

// multiply evaluates the sums of products by Beaver's method: it opens e = x−a and d = y−b for a triple (a, b, c), and computes xy
// = c + e·b + a·d + e·d.
func (p *party) multiply(sums []spdz.Sum) ([]spdz.Shares, error) {
	var hidden, masks spdz.Shares
	var products []spdz.Shares
	for _, s := range sums {
		for _, t := range s.Terms {
			a, b := p.random(t.A.Len()), p.random(t.B.Len())
			masks = concat(masks, concat(p.deal(a), p.deal(b)))
			hidden = concat(hidden, concat(t.A, t.B))
			products = append(products, p.deal(product(s, t, a, b)))
		}
	}

	wide.SubTo(hidden.Value, masks.Value)
	wide.SubTo(hidden.MAC, masks.MAC)
	var opened []wide.Element
	if len(products) > 0 {
		var err error
		if opened, err = p.Open(hidden); err != nil {
			return nil, err
		}
	}

	results := make([]spdz.Shares, len(sums))
	at := 0
	for i, s := range sums {
		count := s.Rows * s.Cols
		results[i] = spdz.Shares{Value: make([]wide.Element, count), MAC: make([]wide.Element, count)}
		if s.Linear.Len() > 0 {
			copy(results[i].Value, s.Linear.Value)
			copy(results[i].MAC, s.Linear.MAC)
		}

		for _, t := range s.Terms {
			middle := at + t.A.Len()
			end := at + t.A.Len() + t.B.Len()
			e := opened[at:middle]
			d := opened[middle:end]
			public := product(s, t, e, d)
			for _, of := range []struct{ result, masks, c []wide.Element }{{results[i].Value, masks.Value, products[0].Value},
				{results[i].MAC, masks.MAC, products[0].MAC}} {
				wide.Accumulate(of.result, t.PublicTimes, of.c)
				wide.Accumulate(of.result, t.PublicTimes, product(s, t, e, of.masks[middle:end]))
				wide.Accumulate(of.result, t.PublicTimes, product(s, t, of.masks[at:middle], d))
			}
			for k, v := range public {
				p.addPublic(results[i], k, wide.Mul(t.PublicTimes, v))
			}
			at = end
			products = products[1:]
		}
	}
	return results, nil
}

// product applies a term's bilinear map, a matrix product or grouped inner products, to plain vectors.
func product(s spdz.Sum, t spdz.Term, a, b []wide.Element) []wide.Element {
	out := make([]wide.Element, s.Rows*s.Cols)
	if t.Inner > 0 {
		wide.MatMul(out, a, b, s.Rows, t.Inner, s.Cols)
		return out
	}

	if few := b; len(few) < len(a) { // broadcast each element of b over a run of a
		b = make([]wide.Element, len(a))
		for i := range b {
			b[i] = few[i*len(few)/len(a)]
		}
	}

	for i := range out {
		out[i] = wide.Dot(a[i*t.Group:(i+1)*t.Group], b[i*t.Group:(i+1)*t.Group])
	}
	return out
}
