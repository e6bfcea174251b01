package spdz

import (
	"fmt"
	"math"

	"consilium/sharing/wide"
)

// This file implements the degree reduction and truncation that the package comment describes. The rest of a multiplication is local
// (product.go). Its last functions do the same in the clear, for the engine that Clear returns.

// Reduce performs the degree reduction of all products in one round. It truncates each result to the engine's fractional bits, or
// to those set by Keep.
func (e *Engine) Reduce(products ...*Product) ([]*Secret, error) {
	deferred := e.deferred
	e.deferred = nil
	for _, r := range deferred {
		products = append(products, r.product)
	}

	results, err := e.reduce(products)
	if err != nil {
		return nil, err
	}

	own := len(results) - len(deferred)
	for i, r := range deferred {
		*r.to = results[own+i]
	}
	return results[:own], nil
}

// Later defers the reduction of p to the round of the next Reduce, which stores the result in *to.
func (e *Engine) Later(p *Product, to **Secret) {
	e.deferred = append(e.deferred, deferredProduct{p, to})
}

type deferredProduct struct {
	product *Product
	to      **Secret
}

// reduce checks that every product fits under its mask, opens the masked products, and removes the masks.
func (e *Engine) reduce(products []*Product) ([]*Secret, error) {
	total := 0
	for _, p := range products {
		if err := e.checkFits(p.reach, p.bits); err != nil {
			return nil, err
		}
		total += len(p.share)
	}
	e.cost.Reductions += int64(total)

	if e.plain {
		return e.reduceClear(products), nil
	}
	if e.backend != nil {
		return e.reduceOnBackend(products)
	}

	results := make([]*Secret, len(products))
	masks := make([]wide.Element, total)
	at := 0
	for i, p := range products {
		results[i] = e.newSecret(p.rows, p.cols, min(p.bits, p.keep), p.reach)
		e.drawMasks(masks[at:at+len(p.share)], results[i].share, uint(p.bits-results[i].Bits))
		at += len(p.share)
	}

	open := e.openProven
	if e.Passive {
		open = e.openSemiHonest
	}
	opened, err := open(products, masks)
	if err != nil {
		return nil, fmt.Errorf("reduce products: %w", err)
	}

	for i, p := range products {
		e.unmask(p, results[i], opened[:len(p.share)])
		opened = opened[len(p.share):]
	}
	return results, nil
}

// drawMasks draws a PRSS mask r for each entry. It subtracts this party's share of r≫shift from share and adds its share of r to
// masks. The share of r is a Shamir share with malicious security, and an additive share in the passive engine. Without truncation
// r is uniform in the field.
func (e *Engine) drawMasks(masks, share []wide.Element, shift uint) {
	width := e.magnitude + e.Hiding
	for _, k := range e.ownSets {
		// k.weight turns a value that the set draws into this party's Shamir share of it (see subset).
		minus := wide.Neg(k.weight)
		x := k.masks
		if shift == 0 {
			width = wide.Bits
			x = k.uniform
		}
		for i := range masks {
			r := x.Below(width)
			share[i] = wide.Add(share[i], wide.Mul(minus, r.Shift(shift)))
			switch {
			case !e.Passive:
				masks[i] = wide.Add(masks[i], wide.Mul(k.weight, r))
			case k.designated:
				masks[i] = wide.Add(masks[i], r)
			}
		}
	}
}

// openSemiHonest opens the masked products, without proofs.
func (e *Engine) openSemiHonest(products []*Product, masks []wide.Element) ([]wide.Element, error) {
	if e.isSender() {
		at := 0
		for _, p := range products {
			wide.Accumulate(masks[at:at+len(p.share)], e.lagrange[e.self], p.share)
			at += len(p.share)
		}
	}
	return e.openMasked(masks)
}

// openMasked opens an additive sharing among the senders. They first rerandomise it with pairwise sharings of zero, so that only
// the sum is revealed.
func (e *Engine) openMasked(message []wide.Element) ([]wide.Element, error) {
	if e.isSender() {
		for _, j := range e.senders {
			if j != e.self {
				e.addZeroShares(message, j)
			}
		}
		e.sendAll(wide.Append(make([]byte, 0, wide.Size*len(message)), message))
	} else {
		clear(message)
	}

	from := make([]wide.Element, len(message))
	for _, j := range e.senders {
		if j == e.self {
			continue
		}
		if err := e.receiveElements(j, from); err != nil {
			return nil, err
		}
		wide.AddTo(message, from)
	}
	return message, nil
}

// addZeroShares adds this party's half of a sharing of zero with other to every entry.
func (e *Engine) addZeroShares(message []wide.Element, other int) {
	zeros := e.pairs[other].zeros
	for i := range message {
		z := zeros.Element()
		if other > e.self {
			z = wide.Neg(z)
		}
		message[i] = wide.Add(message[i], z)
	}
}

// receiveElements fills dst from a party's message.
func (e *Engine) receiveElements(from int, dst []wide.Element) error {
	body, err := e.channel.Receive(from)
	if err != nil {
		return err
	}
	if err := wide.Decode(dst, body); err != nil {
		return &CheatError{Party: from, What: "sent a malformed list of elements"}
	}
	return nil
}

// unmask completes result, which holds the share of −(r≫s), by adding m≫s for the opened m. The C summands of r are shifted
// separately, so their low bits bias the result by C/2 ulp on average. The offset removes that bias and rounds to nearest.
func (e *Engine) unmask(p *Product, result *Secret, m []wide.Element) {
	shift := p.bits - result.Bits
	if shift == 0 {
		wide.AddTo(result.share, m)
		return
	}

	offset, shiftedOffset := e.truncationOffset(shift, len(e.sets))
	for i := range m {
		high := wide.Add(m[i], offset).Shift(uint(shift))
		result.share[i] = wide.Add(result.share[i], wide.Sub(high, shiftedOffset))
	}
}

// truncationOffset returns 2ᵏ + 2ˢ⁻¹ − masks·2ˢ⁻¹, to add before a shift by s, and 2ᵏ⁻ˢ, to subtract after it. The term 2ᵏ makes a
// k-bit value positive, and the other terms round it and remove the bias of the masks.
func (e *Engine) truncationOffset(shift, masks int) (offset, shiftedOffset wide.Element) {
	half := wide.PowerOfTwo(shift - 1)
	offset = wide.Add(wide.PowerOfTwo(e.magnitude), half)
	offset = wide.Sub(offset, wide.Mul(half, wide.FromInt(int64(masks))))
	return offset, wide.PowerOfTwo(e.magnitude - shift)
}

// reduceClear implements Reduce in the clear.
func (e *Engine) reduceClear(products []*Product) []*Secret {
	results := make([]*Secret, len(products))
	for i, p := range products {
		r := e.newSecret(p.rows, p.cols, min(p.bits, p.keep), p.reach)
		copy(r.err, p.err)
		copy(r.share, p.share)
		results[i] = r
		e.recordMagnitude(p)
		if shift := p.bits - r.Bits; shift > 0 {
			e.truncate(r.share, shift)
			for j := range r.err {
				r.err[j] += e.TruncationError(r.Bits)
			}
		}
	}
	return results
}

// recordMagnitude records, for each named step, the largest ratio of a result to its bound. It stops once a range check has failed.
func (e *Engine) recordMagnitude(p *Product) {
	if e.largest == nil || e.checker.violated || p.reach == 0 {
		return
	}
	for _, v := range p.share {
		e.largest[e.name] = max(e.largest[e.name], math.Abs(math.Ldexp(v.Float(), -p.bits))/p.reach)
	}
}

// TruncationError bounds the difference between truncating to fraction bits on shares and in the clear. On shares the C masks and
// the rounding contribute C/2 + ½ ulp, and in the clear the rounding contributes ½ ulp.
func (e *Engine) TruncationError(fraction int) float64 {
	return math.Ldexp(float64(len(e.sets))/2+1, -fraction)
}
