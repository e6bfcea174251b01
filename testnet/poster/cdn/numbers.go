package cdn

import (
	"math"
	"math/big"

	"consilium/paillier"
)

// This file has small helpers: index patterns for the engine's operations, and conversions between floats and fixed point.

// unitRows returns the identity matrix, as rows for Engine.Linear.
func unitRows(count int) [][]paillier.Term {
	rows := make([][]paillier.Term, count)
	for i := range rows {
		rows[i] = []paillier.Term{{Index: i, Weight: big.NewInt(1)}}
	}
	return rows
}

// diagonal returns the rows for an element-wise product in Engine.Multiply.
func diagonal(count int) [][]Pair {
	rows := make([][]Pair, count)
	for i := range rows {
		rows[i] = []Pair{{i, i}}
	}
	return rows
}

func zeros(count int) []*big.Int {
	list := make([]*big.Int, count)
	for i := range list {
		list[i] = new(big.Int)
	}
	return list
}

func power(exponent int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(exponent)) }

// Float returns v·2^−bits.
func Float(v *big.Int, bits int) float64 {
	f, _ := new(big.Float).SetMantExp(new(big.Float).SetInt(v), -bits).Float64()
	return f
}

// Floats returns v·2^−bits for each value.
func Floats(values []*big.Int, bits int) []float64 {
	out := make([]float64, len(values))
	for i, v := range values {
		out[i] = Float(v, bits)
	}
	return out
}

// Fixed returns the integer nearest to v·2^bits.
func Fixed(v float64, bits int) *big.Int {
	scaled := new(big.Float).SetMantExp(big.NewFloat(v), bits)
	half := 0.5
	if v < 0 {
		half = -0.5
	}
	out, _ := scaled.Add(scaled, big.NewFloat(half)).Int(nil)
	return out
}

// Bounds returns, for a vector of the engine that [Clear] makes, how far each number may be from that of the same computation on
// ciphertexts, whose truncation rounds at random.
func (v *Vector) Bounds() []float64 {
	out := make([]float64, len(v.off))
	for i, off := range v.off {
		out[i] = math.Ldexp(off, -v.Bits)
	}
	return out
}
