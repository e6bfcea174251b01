package paillier

import (
	"math/big"
	"slices"
	"sync"
	"sync/atomic"
)

// A decryption proof raises two bases to one long exponent, and the second is always V. A table of V makes that power several times
// cheaper, and changes no result. Whether the table is used depends only on the kernel, and on the numbers and lengths of exponents.

// baseTable holds the table of V once a key has been used often enough. The copies of a key share it.
type baseTable struct {
	requests atomic.Int64
	once     sync.Once
	powers   *fixedBase
}

// requestsWithoutTable keeps a key ceremony, or a study of a few sums, from paying for a table. A sum makes one or two requests, and
// building the table costs what about three of them save.
const requestsWithoutTable = 8

// requestBaseTable returns the table of V for so many proofs, whose longest exponent has size bytes. It returns nil if V is to be
// raised like any other base, which is free while it fits into idle lanes.
func (k *ThresholdKey) requestBaseTable(proofs, size int) *fixedBase {
	isTooLong := size > k.responseSize() // the proof was made or decoded under another key
	if isTooLong || !k.modulus.kernel.ExpIsCheaper(proofs, 2*proofs) {
		return nil
	}

	t := k.baseTable
	if t.requests.Add(1) <= requestsWithoutTable {
		return nil
	}
	t.once.Do(func() { t.powers = k.modulus.newComb(k.base, 8*k.responseSize()) })
	return t.powers
}

// commit returns base^nonce and V^nonce, in constant time.
func (k *ThresholdKey) commit(base batch, nonce []byte) batch {
	m := k.modulus
	exponent := [][]byte{nonce}
	table := k.requestBaseTable(1, len(nonce))
	if table == nil {
		return m.declassify(m.exp(m.asSecret(m.join(base, k.base)), exponent))
	}
	return m.join(m.declassify(m.exp(m.asSecret(base), exponent)), m.declassify(table.exp(exponent)))
}

// raiseBasesVarTime returns bases[i]^responses[i] for every i, followed by V^responses[i] for every i.
func (k *ThresholdKey) raiseBasesVarTime(bases batch, responses []*big.Int) batch {
	m := k.modulus
	exponents := make([][]byte, len(responses))
	size := 0
	for i, z := range responses {
		exponents[i] = z.Bytes()
		size = max(size, len(exponents[i]))
	}

	if table := k.requestBaseTable(len(responses), size); table != nil {
		return m.join(m.expVarTime(bases, responses...), m.declassify(table.exp(exponents)))
	}

	for range responses {
		bases = m.join(bases, k.base)
	}
	return m.expVarTime(bases, slices.Repeat(responses, 2)...)
}
