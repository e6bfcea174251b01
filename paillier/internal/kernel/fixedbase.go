package kernel

import (
	"fmt"
	"math/big"
)

// FixedBase holds precomputed powers of one base, with which a b-bit exponentiation takes b/window products and no squarings
// (Brickell, Gordon, McCurley, Wilson 1992, with a table entry for every digit). It is immutable and safe for concurrent use.
type FixedBase struct {
	m      *Modulus
	length int        // of exponents, in bytes
	window int        // bits
	tables [][]uint64 // table i holds base^(v·2^(window·i)) for v below 2^window
}

// groupsPerPass is the number of groups that use one table before the next is loaded. Their partial powers fit in the L2 cache.
const groupsPerPass = 32

// DefaultWindow is a window width that suits every kernel. One more bit nearly doubles the table and gains little speed.
const DefaultWindow = 6

// NewFixedBase precomputes the tables of a public base in [0, N²), for exponents of at most exponentBits bits and a window of 1 to
// 8 bits. It takes about 2^window·exponentBits/window products.
func NewFixedBase(m *Modulus, base *big.Int, exponentBits, window int) (*FixedBase, error) {
	if exponentBits < 1 || window < 1 || window > 8 {
		return nil, fmt.Errorf("make table of a base: exponents of %d bits with windows of %d, want at least 1 and 1 to 8", exponentBits,
			window)
	}

	f := &FixedBase{m: m, length: exponentBytes(exponentBits), window: window}
	first := m.NewBatch(1)
	if err := first.SetInts([]*big.Int{base}); err != nil {
		return nil, fmt.Errorf("make table of a base: %w", err)
	}

	count := (8*f.length + window - 1) / window
	steps := m.NewBatch(count) // base^(2^(window·i))
	for i := range count {
		steps.Put(i, first, 0)
		for range window {
			m.Square(first, first)
		}
	}

	powers := make([]*Batch, 1<<window)
	powers[0] = m.NewBatch(count)
	m.SetOne(powers[0])
	for v := 1; v < len(powers); v++ {
		powers[v] = m.NewBatch(count)
		m.Mul(powers[v], powers[v-1], steps)
	}

	f.tables = make([][]uint64, count)
	for i := range f.tables {
		f.tables[i] = f.table(powers, i)
	}
	return f, nil
}

// table collects number i of every batch into a table for pickShared.
func (f *FixedBase) table(powers []*Batch, i int) []uint64 {
	lanes := f.m.core.lanes()
	size := 2 * f.m.core.digits()
	numbers := make([]uint64, 0, size*len(powers))
	for _, p := range powers {
		group := p.group(i / lanes)
		for k := i % lanes; k < len(group); k += lanes {
			numbers = append(numbers, group[k])
		}
	}
	return f.m.core.share(numbers)
}

// Exp sets dst[i] = base^exponents[i], with one big-endian exponent per number. It fails if an exponent is longer than the tables
// allow. The exponents may be secret: the time depends only on their number and on the length of the longest.
func (f *FixedBase) Exp(dst *Batch, exponents [][]byte) error {
	if len(exponents) != dst.count || !dst.m.compatible(f.m) {
		panic(fmt.Sprintf("kernel: %d exponents for %d numbers, or two moduli", len(exponents), dst.count))
	}

	length := 1
	for i, e := range exponents {
		length = max(length, len(e))
		if len(e) > f.length {
			return fmt.Errorf("raise a fixed base: exponent %d has %d bytes, the table is made for %d", i, len(e), f.length)
		}
	}

	lanes := f.m.core.lanes()
	scratch := f.m.borrow()
	defer f.m.release(scratch)
	picked := alignedWords(f.m.groupWords())
	index := make([]uint64, lanes)
	tables := f.tables[:(8*length+f.window-1)/f.window]

	for from := 0; from < dst.groups(); from += groupsPerPass {
		for i, table := range tables {
			for g := from; g < min(from+groupsPerPass, dst.groups()); g++ {
				for lane := range index {
					index[lane] = windowOf(exponentAt(exponents, g*lanes+lane), i*f.window, f.window)
				}
				power := dst.group(g)
				// The first window's entry initialises the power, which saves a multiplication by 1.
				if i == 0 {
					f.m.core.pickShared(power, table, index)
					continue
				}
				f.m.core.pickShared(picked, table, index)
				f.m.core.mul(power, power, picked, *scratch)
			}
		}
	}
	return nil
}

func exponentBytes(bits int) int { return (bits + 7) / 8 }
