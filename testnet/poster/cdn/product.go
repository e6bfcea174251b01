package cdn

import (
	"errors"
	"fmt"
	"math/big"

	"consilium/paillier"
)

// Pair is a product of number A of one vector and number B of another.
type Pair struct{ A, B int }

// Bilinear is a list of sums. Each adds products of numbers of A, which is shared, and numbers of B.
type Bilinear struct {
	A    *Vector
	B    *Vector
	Rows [][]Pair
}

// Multiply computes lists of sums of products, all in one round. The result has the fraction bits of both factors together, and
// is not shared.
//
// Whether a party's share is negative depends only on its number and on public factors, except with a probability of 2^−Hiding.
// So only |share| is treated as secret.
func (e *Engine) Multiply(list ...Bilinear) ([]*Vector, error) {
	if e.plain {
		return multiplyClear(list), nil
	}
	var factors *paillier.Ciphertexts
	var rows [][]paillier.SecretTerm
	var signs [][]paillier.Term // ±1 for each row
	for _, b := range list {
		if b.A.shares == nil {
			return nil, errors.New("multiply: the first factor has no additive shares: pass it through Truncate first")
		}
		from := 0
		if factors == nil {
			factors = b.B.encrypted
		} else {
			from = factors.Len()
			var err error
			if factors, err = factors.Join(b.B.encrypted); err != nil {
				return nil, err
			}
		}
		for _, row := range b.Rows {
			terms, sign, err := b.terms(row, from)
			if err != nil {
				return nil, err
			}
			signs = append(signs, []paillier.Term{{Index: len(rows), Weight: big.NewInt(sign)}})
			rows = append(rows, terms)
		}
	}

	// Raise the ciphertexts to this party's |shares|, apply the signs, and add up what all parties post.
	own, err := e.Encryptor.Multiply(e.Random, factors, rows)
	if err != nil {
		return nil, err
	}
	if own, err = own.CombineVarTime(signs); err != nil {
		return nil, err
	}
	sum, err := e.exchangeSum(own)
	if err != nil {
		return nil, fmt.Errorf("multiply: %w", err)
	}
	var results []*Vector
	for _, b := range list {
		v := &Vector{Bits: b.A.Bits + b.B.Bits}
		if v.encrypted, err = sum.Slice(0, len(b.Rows)); err == nil {
			sum, err = sum.Slice(len(b.Rows), sum.Len())
		}
		if err != nil {
			return nil, err
		}
		results = append(results, v)
	}
	return results, nil
}

// terms returns the absolute values of this party's shares in a row, as constant-length secret exponents, and their common sign. from is
// the index at which b.B begins among the joined ciphertexts.
func (b Bilinear) terms(row []Pair, from int) ([]paillier.SecretTerm, int64, error) {
	var terms []paillier.SecretTerm
	sign := 0
	for _, p := range row {
		share := b.A.shares[p.A]
		if s := share.Sign(); s != 0 && sign != 0 && s != sign {
			return nil, 0, errors.New("multiply: a row has shares of both signs, which happens once in 2^Hiding runs: run it again")
		} else if s != 0 {
			sign = s
		}
		if share.BitLen() > b.A.shareBits {
			return nil, 0, &RangeError{"a share", share.BitLen(), b.A.shareBits}
		}
		factor := new(big.Int).Abs(share).FillBytes(make([]byte, (b.A.shareBits+7)/8))
		terms = append(terms, paillier.SecretTerm{Index: from + p.B, Factor: factor})
	}
	if sign < 0 {
		return terms, -1, nil
	}
	return terms, 1, nil
}

// multiplyClear is Multiply for the engine in the clear, with the propagation of its error bounds.
func multiplyClear(list []Bilinear) []*Vector {
	var results []*Vector
	for _, b := range list {
		v := &Vector{Bits: b.A.Bits + b.B.Bits}
		for _, row := range b.Rows {
			sum := new(big.Int)
			off := 0.0
			for _, p := range row {
				x, y := b.A.clear[p.A], b.B.clear[p.B]
				sum.Add(sum, new(big.Int).Mul(x, y))
				// With errors of at most a in x and b in y, the product is off by at most |x|·b + |y|·a + a·b.
				off += absolute(x)*b.B.off[p.B] + absolute(y)*b.A.off[p.A] + b.A.off[p.A]*b.B.off[p.B]
			}
			v.clear = append(v.clear, sum)
			v.off = append(v.off, off)
		}
		results = append(results, v)
	}
	return results
}
