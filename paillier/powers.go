package paillier

import (
	"math/big"

	"consilium/internal/base/cores"
	"consilium/paillier/internal/kernel"
)

// exp returns b[i]^exponents[i] for secret big-endian exponents, or b[i]^exponents[0] if there is only one.
func (m *modulus) exp(b secretBatch, exponents [][]byte) secretBatch {
	out := m.newBatch(b.count)
	from, to := batch(b).split(lanes), out.split(lanes)
	cores.Each(len(to), func(i int) { m.kernel.Exp(to[i], from[i], exponentsOfPart(exponents, i)) })
	return secretBatch(out)
}

// exponentsOfPart returns the exponents for part i of a batch that was split into lanes.
func exponentsOfPart[E any](exponents []E, i int) []E {
	if len(exponents) == 1 {
		return exponents
	}
	return exponents[i*lanes : min((i+1)*lanes, len(exponents))]
}

// expVarTime returns b[i]^exponents[i] for public non-negative exponents, or b[i]^exponents[0] if there is only one.
func (m *modulus) expVarTime(b batch, exponents ...*big.Int) batch {
	return batch(m.expPublicVarTime(secretBatch(b), exponents...))
}

// expPublicVarTime is expVarTime for secret bases. Its time depends on the public exponents, but not on the bases.
func (m *modulus) expPublicVarTime(b secretBatch, exponents ...*big.Int) secretBatch {
	out := m.newBatch(b.count)
	from, to := batch(b).split(lanes), out.split(lanes)
	cores.Each(len(to), func(i int) { m.kernel.ExpVarTime(to[i], from[i], exponentsOfPart(exponents, i)) })
	return secretBatch(out)
}

// powersVarTime returns the multi-exponentiation ∏_j bases[j][i]^exponents[j] for every i. The exponents are public and
// non-negative.
func (m *modulus) powersVarTime(bases []batch, exponents []*big.Int) batch {
	out := m.newBatch(bases[0].count)
	to := out.split(lanes)
	from := make([][]*kernel.Batch, len(to)) // by part, by base
	for _, b := range bases {
		for i, part := range b.split(lanes) {
			from[i] = append(from[i], part)
		}
	}
	cores.Each(len(to), func(i int) { m.kernel.MultiExpVarTime(to[i], from[i], exponents) })
	return out
}

// combinationVarTime returns ∏ b[i]^weights[i] as a batch of one. The weights are public and concatenated, with weightSize bytes
// each.
func (m *modulus) combinationVarTime(b batch, weights []byte) batch {
	exponents := make([]*big.Int, b.count)
	for i := range exponents {
		exponents[i] = new(big.Int).SetBytes(weights[i*weightSize : (i+1)*weightSize])
	}

	size := perThread(b.count)
	factors := m.newBatch((b.count + size - 1) / size)
	cores.Each(factors.count, func(i int) {
		from, to := i*size, min((i+1)*size, b.count)
		power := m.kernel.ProductOfPowersVarTime(m.contiguous(b, from, to), exponents[from:to])
		factors.put(i, batch{1, []*kernel.Batch{power}}, 0)
	})
	return m.product(factors)
}

// fixedBase raises one public base to secret exponents, using a precomputed table. It is safe for concurrent use.
type fixedBase struct {
	modulus *modulus
	table   *kernel.FixedBase
}

// window is the number of exponent bits per table lookup. A window of 6 is at most a tenth faster, but its table takes 1.7 times
// the memory and the time to build.
const window = 5

// newFixedBase precomputes the table for a batch of one and exponents of up to exponentBits bits: ⌈exponentBits/5⌉ rows of 32
// residues.
func (m *modulus) newFixedBase(base batch, exponentBits int) *fixedBase {
	table, err := kernel.NewFixedBase(m.kernel, m.ints(base)[0], exponentBits, window)
	if err != nil {
		panic("paillier: " + err.Error()) // the base is below N², and exponentBits is positive
	}
	return &fixedBase{m, table}
}

// newComb is newFixedBase with an eighth of the rows, for a few powers at a time.
func (m *modulus) newComb(base batch, exponentBits int) *fixedBase {
	table, err := kernel.NewComb(m.kernel, m.ints(base)[0], exponentBits, window)
	if err != nil {
		panic("paillier: " + err.Error()) // as in newFixedBase
	}
	return &fixedBase{m, table}
}

// exp returns base^exponents[i] for secret big-endian exponents of one length.
func (f *fixedBase) exp(exponents [][]byte) secretBatch {
	out := f.modulus.newBatch(len(exponents))
	parts := out.split(min(perThread(out.count), blockSize))
	first := make([]int, len(parts)+1)
	for i, part := range parts {
		first[i+1] = first[i] + part.Len()
	}

	cores.Each(len(parts), func(i int) {
		if err := f.table.Exp(parts[i], exponents[first[i]:first[i+1]]); err != nil {
			panic("paillier: " + err.Error()) // callers know the limits of the table
		}
	})
	return secretBatch(out)
}
