package kernel

import (
	"math/big"
	"slices"
)

// PowersModN returns bases[i]^exponent mod n, for bases in [0, n²) and an n that NewModulus accepts. The big-endian exponent may be
// secret, since the time depends only on its length. The bases and the powers are public.
func PowersModN(n *big.Int, bases []*big.Int, exponent []byte) ([]*big.Int, error) {
	m, err := NewModulusOn(halfKernel(len(bases)), n)
	if err != nil {
		return nil, err
	}
	b := m.NewBatch(len(bases))
	if err := b.SetInts(bases); err != nil {
		return nil, err
	}

	powers := make([]*big.Int, len(bases))
	for i, encoded := range m.expHalf(b, exponent) {
		powers[i] = new(big.Int).SetBytes(encoded)
		powers[i].Mod(powers[i], n) // fma may represent 0 as N
	}
	return powers, nil
}

// halfKernel returns the best kernel for that many powers modulo N. ifma has no such arithmetic, and a single power would leave most
// lanes of fma empty.
func halfKernel(count int) string {
	names := slices.DeleteFunc(Kernels(), func(name string) bool { return name == IFMA })
	if count == 1 && names[0] == FMA && slices.Contains(names, ADX) {
		return ADX
	}
	return names[0]
}

// expHalf returns bases[i]^exponent modulo N as big-endian numbers in [0, N]. The core must be a halfCore.
func (m *Modulus) expHalf(bases *Batch, exponent []byte) (powers [][]byte) {
	c := m.core.(halfCore)
	lanes := c.lanes()
	half := m.newHalfPower(c, [][]byte{exponent})
	power := half.power[:m.groupWords()/2]
	plainOne := m.constant(big.NewInt(1))
	scratch := m.borrow()
	defer m.release(scratch)

	for g := range bases.groups() {
		half.compute(bases.group(g), g, *scratch)
		// The Montgomery product with 1 divides by R. For x < R it is (x + q·N)/R < 1 + N.
		c.mulHalf(power, power, plainOne, *scratch)

		for lane := range min(lanes, bases.count-g*lanes) {
			encoded := make([]byte, m.HalfBytes())
			bytesOf(encoded, power[lane:], lanes, c.radix())
			powers = append(powers, encoded)
		}
	}
	return powers
}
