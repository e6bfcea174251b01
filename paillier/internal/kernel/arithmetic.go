package kernel

import "fmt"

// Mul sets dst[i] = a[i]·b[i]. The batches must have the same length; dst may alias a or b.
func (m *Modulus) Mul(dst, a, b *Batch) {
	dst.mustMatch(a, b)
	scratch := m.borrow()
	defer m.release(scratch)
	for g := range dst.groups() {
		m.core.mul(dst.group(g), a.group(g), b.group(g), *scratch)
	}
}

// Square sets dst[i] = a[i]². The batches must have the same length; dst may alias a.
func (m *Modulus) Square(dst, a *Batch) {
	dst.mustMatch(a)
	scratch := m.borrow()
	defer m.release(scratch)
	for g := range dst.groups() {
		m.core.square(dst.group(g), a.group(g), *scratch)
	}
}

// SetOne sets every number of dst to 1.
func (m *Modulus) SetOne(dst *Batch) {
	for g := range dst.groups() {
		copy(dst.group(g), m.one)
	}
}

// OnePlusN sets dst[i] = (1 + N)^mᵢ = 1 + mᵢ·N, which in dual form is the pair (1, mᵢ). The messages mᵢ must be below N, and are
// big-endian with HalfBytes bytes each. The time does not depend on them unless one is too large.
func (m *Modulus) OnePlusN(dst *Batch, messages []byte) error {
	lanes := m.core.lanes()
	size := m.HalfBytes()
	if len(messages) != dst.count*size {
		return fmt.Errorf("encode messages: got %d bytes, expected %d messages of %d bytes each", len(messages), dst.count, size)
	}
	for i := range dst.count {
		if !less(messages[i*size:(i+1)*size], m.limitHalf) {
			return fmt.Errorf("encode messages: message %d is not below N", i)
		}
	}

	scratch := m.borrow()
	defer m.release(scratch)
	high := m.core.digits() * lanes
	for g := range dst.groups() {
		group := dst.group(g)
		clear(group)
		for lane := range min(lanes, dst.count-g*lanes) {
			i := g*lanes + lane
			group[lane] = 1
			digitsOf(group[high+lane:], lanes, messages[i*size:(i+1)*size], m.core.radix())
		}
		// A Montgomery product with R² converts the pair to Montgomery form.
		m.core.mul(group, group, m.rSquared, *scratch)
	}
	return nil
}
