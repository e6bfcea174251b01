package dishonest

import (
	"fmt"
	"slices"

	"consilium/protocol/spdz"
	"consilium/protocol/transfer"
	"consilium/sharing/wide"
)

// Input shares one list from every party (see spdz.Backend). With a width, the values are also input bit by bit as their range
// proof. A long list is split into batches.
func (p *party) Input(counts []int, own []wide.Element, width int) ([]spdz.Shares, error) {
	// A value costs one OT product for its MAC, and one key for each bit of its range proof, including the sign.
	perBatch := 1 + p.maxBatch/(transfer.ProductSize+(width+1)*transfer.KeySize)
	out := make([]spdz.Shares, p.n+1)
	for {
		batch := make([]int, p.n+1)
		more := false
		for j := 1; j <= p.n; j++ {
			batch[j] = min(perBatch, counts[j]-out[j].Len())
			more = more || batch[j] > 0
		}
		if !more {
			return out, nil
		}

		list, err := p.input(batch, own[:batch[p.self]], width)
		if err != nil {
			return nil, err
		}
		own = own[batch[p.self]:]
		for j := 1; j <= p.n; j++ {
			out[j] = join(out[j], list[j])
		}
	}
}

// input shares one batch.
func (p *party) input(counts []int, own []wide.Element, width int) ([]spdz.Shares, error) {
	if width == 0 {
		dealt, err := p.deal(own, counts)
		if err != nil {
			return nil, err
		}
		out := make([]spdz.Shares, p.n+1)
		for j := 1; j <= p.n; j++ {
			if dealt[j] != nil {
				out[j] = p.sharesOf(dealt[j], 0, counts[j])
			}
		}
		return out, nil
	}

	// Shift the signed values into [0, 2^(width+1)) for the range proof, and back afterwards.
	offset := wide.PowerOfTwo(width)
	numbers := make([]wide.Element, len(own))
	for i, v := range own {
		numbers[i] = wide.Add(v, offset)
		if !fits(numbers[i], width+1) {
			return nil, fmt.Errorf("number %d is not below 2^%d", i, width)
		}
	}

	out, err := p.dealBounded(numbers, counts, slices.Repeat([]int{width + 1}, slices.Max(counts)))
	if err != nil {
		return nil, err
	}

	one := p.One()
	for j := 1; j <= p.n; j++ {
		for i := range out[j].Value {
			accumulate(part(out[j], i, i+1), wide.Neg(offset), one)
		}
	}
	return out, nil
}

// fits reports whether v has at most that many bits.
func fits(v wide.Element, bits int) bool {
	if bits < 64 {
		return v.Lo>>bits|v.Hi == 0
	}
	return v.Hi>>(bits-64) == 0
}

// Reduce computes sums of products and truncates them (see spdz.Backend). Each product uses a triple: x·y = c + ε·b + a·δ + ε·δ for
// the opened ε = x−a and δ = y−b (Beaver 1991). The truncation then opens each sum plus a mask.
//
// ε and δ are uniform whatever a party does, but the mask hides a sum only if the sum is within its bound. The MACs are therefore
// checked between the two openings. Otherwise a party that adds 2¹⁰⁰ to ε would learn y before it is detected.
func (p *party) Reduce(sums []spdz.Sum) ([]spdz.Shares, error) {
	pieces, n, err := p.demandOf(sums)
	if err != nil {
		return nil, err
	}
	if err := p.ensureStock(n); err != nil {
		return nil, err
	}

	results, err := p.multiply(sums, pieces)
	if err != nil {
		return nil, err
	}

	masked := spdz.Shares{}
	masks := make([][]*mask, len(sums))
	for i, s := range sums {
		if s.Shift == 0 {
			continue
		}
		sum := newShares(results[i].Len())
		addTo(sum, results[i])
		for k := range sum.Value {
			m, err := p.takeMask(s.Shift)
			if err != nil {
				return nil, err
			}
			masks[i] = append(masks[i], m)
			addTo(part(sum, k, k+1), m.whole)
		}
		masked = join(masked, sum)
	}
	if masked.Len() == 0 {
		return results, nil
	}

	opened, err := p.checkThenOpen(masked)
	if err != nil {
		return nil, err
	}
	for i, s := range sums {
		if s.Shift > 0 {
			p.truncate(results[i], opened[:results[i].Len()], masks[i], s)
			opened = opened[results[i].Len():]
		}
	}
	return results, nil
}

// demandOf splits the products of the sums into pieces, and counts the triples and masks that they need.
func (p *party) demandOf(sums []spdz.Sum) ([]*piece, demand, error) {
	n := newDemand()
	pieces := splitProducts(groupProducts(sums), p.maxBatch)
	for _, q := range pieces {
		n.triples[q.canonical()]++
	}

	for _, s := range sums {
		if s.Shift < 0 || s.Shift > 63 || s.Shift > 0 && s.Bits+p.Hiding > p.maskBits() {
			return nil, n, fmt.Errorf("cannot truncate a number of %d bits by %d: the limits are %d and 63", s.Bits, s.Shift,
				p.maskBits()-p.Hiding)
		}
		if s.Shift > 0 {
			n.masks[s.Shift] += s.Rows * s.Cols
		}
	}
	return pieces, n, nil
}

// truncate sets result to (m≫shift) − Σ(r≫shift), for the opened m = x + Σ r. The low bits of the n parties' masks add n/2 ulp on
// average. That bias is subtracted and the result is rounded, so its error is at most n/2 + ½ ulp. A malicious party cannot
// increase the error, because its r is proved to be in range.
func (p *party) truncate(result spdz.Shares, m []wide.Element, masks []*mask, s spdz.Sum) {
	one := p.One()
	half := wide.PowerOfTwo(s.Shift - 1)
	shiftedOffset := wide.PowerOfTwo(max(0, s.Bits-s.Shift) + 4) // makes the value positive before the shift, for up to 10 parties
	offset := wide.Mul(shiftedOffset, wide.PowerOfTwo(s.Shift))
	offset = wide.Sub(offset, wide.Mul(half, wide.FromInt(int64(p.n-1))))

	for i, v := range m {
		high := wide.Sub(wide.Add(v, offset).Shift(uint(s.Shift)), shiftedOffset)
		own := newShares(1)
		accumulate(own, high, one)
		subFrom(own, masks[i].high)
		result.Value[i], result.MAC[i] = own.Value[0], own.MAC[0]
	}
}
