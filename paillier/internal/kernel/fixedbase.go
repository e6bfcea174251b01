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
	stride int        // digits from one table to the next: 1, or combStride
	tables [][]uint64 // table i holds base^(v·2^(window·stride·i)) for v below 2^window
}

// groupsPerPass is the number of groups that use one table before the next is loaded. Their partial powers fit in the L2 cache.
const groupsPerPass = 32

// combStride is a multiple of every kernel's number of lanes.
const combStride = groupAlignment

// DefaultWindow is a window width that suits every kernel. One more bit nearly doubles the table and gains little speed.
const DefaultWindow = 6

// NewFixedBase precomputes the tables of a public base in [0, N²), for exponents of at most exponentBits bits and a window of 1 to
// 8 bits. It takes about 2^window·exponentBits/window products.
func NewFixedBase(m *Modulus, base *big.Int, exponentBits, window int) (*FixedBase, error) {
	return newFixedBase(m, base, exponentBits, window, 1)
}

// NewComb is NewFixedBase for a few powers with long exponents. It keeps only every eighth table, and each power takes 7·window
// squarings more.
func NewComb(m *Modulus, base *big.Int, exponentBits, window int) (*FixedBase, error) {
	return newFixedBase(m, base, exponentBits, window, combStride)
}

func newFixedBase(m *Modulus, base *big.Int, exponentBits, window, stride int) (*FixedBase, error) {
	if exponentBits < 1 || window < 1 || window > 8 {
		return nil, fmt.Errorf("make table of a base: exponents of %d bits with windows of %d, want at least 1 and 1 to 8", exponentBits,
			window)
	}

	f := &FixedBase{m: m, length: exponentBytes(exponentBits), window: window, stride: stride}
	first := m.NewBatch(1)
	if err := first.SetInts([]*big.Int{base}); err != nil {
		return nil, fmt.Errorf("make table of a base: %w", err)
	}

	spacing := window * stride
	count := (8*f.length + spacing - 1) / spacing
	steps := m.NewBatch(count) // base^(2^(spacing·i))
	for i := range count {
		steps.Put(i, first, 0)
		for range spacing {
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

// TableBytes returns the size of the tables in bytes.
func (f *FixedBase) TableBytes() int { return 8 * len(f.tables) * len(f.tables[0]) }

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

	digits := (8*length + f.window - 1) / f.window
	groups := f.groupsByLane(dst, digits)
	if groups > 0 {
		f.expByLane(dst, groups, exponents, digits)
	}
	for i := groups * f.m.core.lanes(); i < dst.count; i++ {
		dst.Put(i, f.expAcrossLanes(exponents[i], digits), 0)
	}
	return nil
}

// groupsByLane returns how many groups of b get a lane for each number. The numbers after them are computed one at a time.
func (f *FixedBase) groupsByLane(b *Batch, digits int) int {
	if f.stride > 1 {
		return 0
	}

	// A group takes a product for each digit, however few of its lanes are used.
	lanes := f.m.core.lanes()
	productsAcross := digits/lanes + lanes*f.window
	if rest := b.count % lanes; rest*productsAcross < digits {
		return b.count / lanes
	}
	return b.groups()
}

// expByLane computes the first groups of dst. It needs a table for every digit.
func (f *FixedBase) expByLane(dst *Batch, groups int, exponents [][]byte, digits int) {
	lanes := f.m.core.lanes()
	scratch := f.m.borrow()
	defer f.m.release(scratch)
	picked := alignedWords(f.m.groupWords())
	index := make([]uint64, lanes)

	for from := 0; from < groups; from += groupsPerPass {
		for i, table := range f.tables[:digits] {
			for g := from; g < min(from+groupsPerPass, groups); g++ {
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
}

// expAcrossLanes returns one power as a batch of one, and keeps all lanes busy with it. It splits the exponent like a comb (Lim,
// Lee 1994): with t parts, part p takes the digits p, t+p, 2t+p, …. The lanes can only share a table, so digit i+p is looked up in
// the table of digit i, and part p then lacks p·window squarings.
func (f *FixedBase) expAcrossLanes(exponent []byte, digits int) *Batch {
	m := f.m
	lanes := m.core.lanes()
	scratch := m.borrow()
	defer m.release(scratch)
	index := make([]uint64, lanes)
	factor := m.NewBatch(1)

	parts := m.NewBatch(max(lanes, f.stride))
	m.SetOne(parts)
	for i := 0; i < digits; i += parts.count {
		for g := range parts.groups() {
			for lane := range index {
				index[lane] = windowOf(exponent, (i+g*lanes+lane)*f.window, f.window)
			}
			m.core.pickShared(factor.words, f.tables[i/f.stride], index)
			m.core.mul(parts.group(g), parts.group(g), factor.words, *scratch)
		}
	}

	// Horner's rule supplies the missing squarings.
	power := m.NewBatch(1)
	power.Put(0, parts, parts.count-1)
	for p := parts.count - 2; p >= 0; p-- {
		for range f.window {
			m.Square(power, power)
		}
		factor.Put(0, parts, p)
		m.Mul(power, power, factor)
	}
	return power
}

func exponentBytes(bits int) int { return (bits + 7) / 8 }
