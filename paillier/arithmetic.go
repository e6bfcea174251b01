package paillier

import (
	"errors"
	"fmt"
	"math/big"

	"consilium/internal/base/cores"
	"consilium/paillier/internal/kernel"
)

// This file and powers.go hold the batched arithmetic mod N². Package kernel performs it, with SIMD where the processor allows. A
// batch holds public residues and a secretBatch secret ones. Operations on secret batches and on exponents given as bytes are
// constant-time. The names of variable-time operations contain VarTime.
//
// Eight exponentiations cost as much as one with the ifma kernel, and four with fma, so independent ones are batched wherever
// possible.

// lanes is the widest SIMD width of any kernel. Work is divided at multiples of it.
const lanes = 8

// blockSize is the number of residues in a block of a batch, a multiple of lanes. It is large enough that allocating a block is
// cheap compared with one multiplication per residue, and small enough that a block stays in the L2 cache.
const blockSize = 64

// modulus is N² with its precomputed values. It is safe for concurrent use.
type modulus struct {
	n      *big.Int
	square *big.Int
	kernel *kernel.Modulus
	size   int // bytes of a residue mod N²
}

// batch is a list of public residues in [0, N²), in the kernel's form. It is immutable.
type batch struct {
	count  int
	blocks []*kernel.Batch // of blockSize residues each, the last of 1…blockSize
}

// secretBatch is a batch of which only the number of residues is public.
type secretBatch batch

// Kernel names the implementation of the arithmetic that this process uses: "ifma", "fma", "adx" or "portable". It is the fastest
// one that the processor supports, unless the environment variable CONSILIUM_KERNEL names another. All give the same results.
func Kernel() string { return kernel.Kernels()[0] }

// newModulus prepares arithmetic modulo n²; n is odd and above 1.
func newModulus(n *big.Int) *modulus {
	k, err := kernel.NewModulus(n)
	if err != nil {
		panic("paillier: " + err.Error()) // callers have checked n
	}
	return &modulus{
		n:      n,
		square: new(big.Int).Mul(n, n),
		kernel: k,
		size:   k.NumberBytes(),
	}
}

func (b batch) len() int { return b.count }

// newBatch returns a batch of count zeros.
func (m *modulus) newBatch(count int) batch {
	b := batch{count: count}
	for from := 0; from < count; from += blockSize {
		b.blocks = append(b.blocks, m.kernel.NewBatch(min(blockSize, count-from)))
	}
	return b
}

// split divides b into views of up to size residues, where size is a multiple of lanes. Batches of equal length are divided alike.
func (b batch) split(size int) []*kernel.Batch {
	var parts []*kernel.Batch
	for _, block := range b.blocks {
		for from := 0; from < block.Len(); from += size {
			parts = append(parts, block.Slice(from, min(from+size, block.Len())))
		}
	}
	return parts
}

// fromBytes decodes big-endian numbers of m.size bytes each. It rejects values ≥ N².
func (m *modulus) fromBytes(data []byte) (batch, error) {
	b := m.newBatch(len(data) / m.size)
	for i, block := range b.blocks {
		from := i * blockSize
		if err := block.SetBytes(data[from*m.size : (from+block.Len())*m.size]); err != nil {
			return batch{}, fmt.Errorf("from number %d on: %w", from, err)
		}
	}
	return b, nil
}

// fromInts returns a batch of the given residues, which must lie in [0, N²).
func (m *modulus) fromInts(values ...*big.Int) batch {
	data := make([]byte, len(values)*m.size)
	for i, v := range values {
		v.FillBytes(data[i*m.size : (i+1)*m.size])
	}
	b, err := m.fromBytes(data)
	if err != nil {
		panic("paillier: " + err.Error())
	}
	return b
}

// ints returns the residues.
func (m *modulus) ints(b batch) []*big.Int {
	out := make([]*big.Int, 0, b.count)
	for _, block := range b.blocks {
		out = append(out, block.Ints()...)
	}
	return out
}

// put sets residue i of b, which must still be under construction, to residue j of from.
func (b batch) put(i int, from batch, j int) {
	b.blocks[i/blockSize].Put(i%blockSize, from.blocks[j/blockSize], j%blockSize)
}

// contiguous copies the residues [from, to) into a single kernel batch.
func (m *modulus) contiguous(b batch, from, to int) *kernel.Batch {
	out := batch{to - from, []*kernel.Batch{m.kernel.NewBatch(to - from)}}
	for i := range out.count {
		out.blocks[0].Put(i, b.blocks[(from+i)/blockSize], (from+i)%blockSize)
	}
	return out.blocks[0]
}

// slice returns a copy of the residues [from, to), of which there may be at most blockSize.
func (m *modulus) slice(b batch, from, to int) batch {
	return batch{to - from, []*kernel.Batch{m.contiguous(b, from, to)}}
}

// at returns a batch that holds only residue i.
func (m *modulus) at(b batch, i int) batch { return m.slice(b, i, i+1) }

// join returns the concatenation of a and b.
func (m *modulus) join(a, b batch) batch {
	// Batches are immutable, so the result shares the full blocks of a.
	whole := a.count / blockSize
	out := batch{a.count + b.count, a.blocks[:whole:whole]}
	if a.count%blockSize == 0 {
		out.blocks = append(out.blocks, b.blocks...)
		return out
	}

	rest := m.newBatch(out.count - whole*blockSize)
	for i := range a.count % blockSize {
		rest.put(i, a, whole*blockSize+i)
	}
	for i := range b.count {
		rest.put(a.count%blockSize+i, b, i)
	}
	out.blocks = append(out.blocks, rest.blocks...)
	return out
}

// decode is fromBytes for untrusted input: it also rejects values that are not units, such as 0.
func (m *modulus) decode(data []byte) (batch, error) {
	if len(data)%m.size != 0 {
		return batch{}, fmt.Errorf("length %d is not a multiple of the residue size %d", len(data), m.size)
	}
	b, err := m.fromBytes(data)
	if err != nil {
		return batch{}, err
	}

	// All values are units if and only if their product is, so one gcd suffices.
	product := m.ints(m.product(b))[0]
	if new(big.Int).GCD(nil, nil, product.Mod(product, m.n), m.n).Cmp(one) != 0 {
		return batch{}, errors.New("a number shares a factor with N")
	}
	return b, nil
}

// appendTo appends the encodings of residues from…to−1 to dst, m.size bytes each.
func (m *modulus) appendTo(dst []byte, b batch, from, to int) []byte {
	for from < to {
		block := b.blocks[from/blockSize]
		at := from % blockSize
		end := min(at+to-from, block.Len())
		// A kernel batch can only be sliced at multiples of lanes, so encode a wider range and cut the bytes.
		first := at / lanes * lanes
		data := block.Slice(first, min((end+lanes-1)/lanes*lanes, block.Len())).Bytes()
		dst = append(dst, data[(at-first)*m.size:(end-first)*m.size]...)
		from += end - at
	}
	return dst
}

// mulVarTime returns the elementwise product of public residues.
func (m *modulus) mulVarTime(a, b batch) batch {
	return batch(m.mul(secretBatch(a), secretBatch(b)))
}

// mul returns the elementwise product of secret residues.
func (m *modulus) mul(a, b secretBatch) secretBatch {
	out := m.newBatch(a.count)
	cores.Each(len(out.blocks), func(i int) { m.kernel.Mul(out.blocks[i], a.blocks[i], b.blocks[i]) })
	return secretBatch(out)
}

// product returns the product of all residues, as a batch of one.
func (m *modulus) product(b batch) batch {
	if b.count == 0 {
		return m.fromInts(one)
	}
	factors := m.newBatch(len(b.blocks))
	for i, block := range b.blocks {
		factors.put(i, batch{1, []*kernel.Batch{m.kernel.Product(block)}}, 0)
	}
	if factors.count == 1 {
		return factors
	}
	return m.product(factors)
}

// inverseVarTime inverts a batch of units, with one modular inversion per block.
func (m *modulus) inverseVarTime(b batch) batch {
	out := m.newBatch(b.count)
	cores.Each(len(out.blocks), func(i int) {
		if err := m.kernel.InvertVarTime(out.blocks[i], b.blocks[i]); err != nil {
			panic("paillier: " + err.Error()) // decoded values are units, and so are their powers
		}
	})
	return out
}

// logarithmsVarTime returns Paillier's L(b[i]), the x with b[i] = 1 + x·N. It fails on a residue of another form.
func (m *modulus) logarithmsVarTime(b batch) ([]*big.Int, error) {
	out := m.ints(b)
	rest := new(big.Int)
	for i, v := range out {
		v.QuoRem(v.Sub(v, one), m.n, rest)
		if rest.Sign() != 0 {
			return nil, fmt.Errorf("number %d is not a power of 1+N", i)
		}
	}
	return out, nil
}

// secretFromBytes returns a secret batch of big-endian numbers below N².
func (m *modulus) secretFromBytes(values [][]byte) secretBatch {
	b, err := m.fromBytes(concatPadded(values, m.size))
	if err != nil {
		panic("paillier: " + err.Error())
	}
	return secretBatch(b)
}

// concatPadded concatenates big-endian numbers, each padded to size bytes.
func concatPadded(values [][]byte, size int) []byte {
	data := make([]byte, len(values)*size)
	for i, v := range values {
		copy(data[(i+1)*size-len(v):], v)
	}
	return data
}

// onePlus returns 1 + x·N for big-endian messages x below N.
func (m *modulus) onePlus(messages [][]byte) secretBatch {
	out := m.newBatch(len(messages))
	for i, block := range out.blocks {
		own := messages[i*blockSize:][:block.Len()]
		if err := m.kernel.OnePlusN(block, concatPadded(own, m.kernel.HalfBytes())); err != nil {
			panic("paillier: " + err.Error()) // callers have checked that x < N
		}
	}
	return secretBatch(out)
}

// asSecret converts a public batch for use in constant-time operations.
func (m *modulus) asSecret(b batch) secretBatch { return secretBatch(b) }

// declassify marks a secret batch as public, which allows variable-time operations on it.
func (m *modulus) declassify(b secretBatch) batch { return batch(b) }

var one = big.NewInt(1)
