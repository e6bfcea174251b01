package paillier

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
)

// This file has the homomorphic operations beyond addition: linear combinations of ciphertexts with public or with secret coefficients,
// and the helpers that computations on ciphertexts need. All rest on Enc(a)·Enc(b) = Enc(a+b) and Enc(a)ʷ = Enc(w·a).

// Term is the index of a ciphertext and a public weight, which may be negative.
type Term struct {
	Index  int
	Weight *big.Int
}

// CombineVarTime returns, for each row, an encryption of the linear combination Σ weight·m mod N over the row's terms. The results
// are not rerandomised; an empty row gives the trivial encryption of 0.
func (c *Ciphertexts) CombineVarTime(rows [][]Term) (*Ciphertexts, error) {
	if c.key == nil {
		return nil, errors.New("combine ciphertexts: there are none")
	}

	m := c.key.modulus
	longest := 0
	negative := false
	for i, row := range rows {
		longest = max(longest, len(row))
		for _, t := range row {
			if t.Index < 0 || t.Index >= c.Len() {
				return nil, fmt.Errorf("combine ciphertexts: row %d names number %d of %d", i, t.Index, c.Len())
			}
			negative = negative || t.Weight.Sign() < 0
		}
	}

	// A term with a negative weight raises the ciphertext's inverse to the weight's absolute value.
	inverses := c.values
	if negative {
		inverses = m.inverseVarTime(c.values)
	}

	// Multiplying ciphertexts adds their plaintexts. Each pass takes one term of every row, so that the exponentiations form a batch.
	// A row that has run out of terms is multiplied by 1.
	sum := m.repeatOne(len(rows))
	for at := range longest {
		bases := m.repeatOne(len(rows))
		weights := make([]*big.Int, len(rows))
		for i, row := range rows {
			weights[i] = one
			if at >= len(row) {
				continue
			}
			t := row[at]
			weights[i] = new(big.Int).Abs(t.Weight)
			if t.Weight.Sign() < 0 {
				bases.put(i, inverses, t.Index)
			} else {
				bases.put(i, c.values, t.Index)
			}
		}
		sum = m.mulVarTime(sum, m.expVarTime(bases, weights...))
	}
	return &Ciphertexts{key: c.key, values: sum}, nil
}

// repeatOne returns a batch of ones.
func (m *modulus) repeatOne(count int) batch {
	ones := m.newBatch(count)
	single := m.fromInts(one)
	for i := range count {
		ones.put(i, single, 0)
	}
	return ones
}

// Constants returns trivial encryptions of public messages 0 ≤ m < N, for adding them to ciphertexts. They have no randomness and
// hide nothing.
func (k *PublicKey) Constants(messages []*big.Int) (*Ciphertexts, error) {
	encoded, err := k.encodeMessages(messages)
	if err != nil {
		return nil, fmt.Errorf("encode constants: %w", err)
	}
	return &Ciphertexts{key: k.clone(), values: k.modulus.declassify(k.modulus.onePlus(encoded))}, nil
}

// SecretTerm is the index of a ciphertext and a secret, non-negative, big-endian factor. The factor's length is public.
type SecretTerm struct {
	Index  int
	Factor []byte
}

// Multiply returns, for each row, a rerandomised encryption of Σ factor·m mod N over the row's terms. It reads as much from random
// as Encrypt does for one message per row. Its time depends only on the shape of the rows and the length of the factors.
func (e *Encryptor) Multiply(random io.Reader, c *Ciphertexts, rows [][]SecretTerm) (*Ciphertexts, error) {
	if !e.key.Equal(c.key) {
		return nil, errors.New("multiply ciphertexts: they are under another key")
	}

	longest := 0
	length := 1
	for i, row := range rows {
		longest = max(longest, len(row))
		for _, t := range row {
			if t.Index < 0 || t.Index >= c.Len() {
				return nil, fmt.Errorf("multiply ciphertexts: row %d names number %d of %d", i, t.Index, c.Len())
			}
			length = max(length, len(t.Factor))
		}
	}

	exponents, err := e.drawExponents(random, len(rows))
	if err != nil {
		return nil, fmt.Errorf("multiply ciphertexts: %w", err)
	}

	m := e.key.modulus
	// Each sum starts as a fresh encryption of 0, which rerandomises it. As in CombineVarTime, each pass takes one term of every row.
	// Factors are padded to one length, and a row without a term gets the factor 0.
	sum := e.table.exp(exponents)
	for at := range longest {
		bases := m.repeatOne(len(rows))
		factors := make([][]byte, len(rows))
		for i, row := range rows {
			factors[i] = make([]byte, length)
			if at < len(row) {
				bases.put(i, c.values, row[at].Index)
				copy(factors[i][length-len(row[at].Factor):], row[at].Factor)
			}
		}
		sum = m.mul(sum, m.exp(m.asSecret(bases), factors))
	}
	return &Ciphertexts{key: c.key, values: m.declassify(sum)}, nil
}

// PartialDecryptUnproved is PartialDecrypt without the proof, for semi-honest holders. A wrong partial decryption causes wrong
// plaintexts, or an error from Combine that does not identify its holder.
func (k *ThresholdKey) PartialDecryptUnproved(s *KeyShare, c *Ciphertexts) (*Partials, error) {
	if err := k.checkOwner(s); err != nil {
		return nil, fmt.Errorf("decrypt partially: %w", err)
	}
	if !k.PublicKey.Equal(c.key) || c.Len() == 0 {
		return nil, errors.New("decrypt partially: the ciphertexts are under another key, or there are none")
	}
	return k.partials(context.Background(), s, c), nil
}

// Join returns the concatenation of c and other.
func (c *Ciphertexts) Join(other *Ciphertexts) (*Ciphertexts, error) {
	if !c.key.Equal(other.key) {
		return nil, errors.New("join ciphertexts: they are under different keys")
	}
	return &Ciphertexts{key: c.key, values: c.key.modulus.join(c.values, other.values)}, nil
}

// Slice returns a copy of the ciphertexts [from, to).
func (c *Ciphertexts) Slice(from, to int) (*Ciphertexts, error) {
	if from < 0 || to < from || to > c.Len() {
		return nil, fmt.Errorf("slice ciphertexts: %d to %d is out of range for a length of %d", from, to, c.Len())
	}
	return c.copyOf(from, to), nil
}

func (c *Ciphertexts) copyOf(from, to int) *Ciphertexts {
	if c.key == nil {
		return &Ciphertexts{}
	}

	out := c.key.modulus.newBatch(to - from)
	for i := range out.count {
		out.put(i, c.values, from+i)
	}
	return &Ciphertexts{key: c.key, values: out}
}
