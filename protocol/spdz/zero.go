package spdz

import (
	"fmt"
	"math"

	"consilium/sharing/wide"
)

// This file holds the zero test, by which a study decides a yes-or-no question about secret counts without revealing them: whether a group
// is too small, or a column constant. It also holds Quadratic, which gives the variances of a regression's results.

// Integers shares one list of integers from every party. shapes holds their column shapes, indexed by party from 1. The inputs have
// no range proof, so they may be used in Zero but not in products that are truncated.
func (e *Engine) Integers(shapes []Shape, values []int64) ([]*Secret, error) {
	secrets := make([]wide.Element, len(values))
	for i, v := range values {
		secrets[i] = wide.FromInt(v)
	}
	list, err := e.inputElements(shapes, secrets, 0, 0)
	if err != nil {
		return nil, fmt.Errorf("share integers: %w", err)
	}
	return list, nil
}

// Zero reveals, for each row, whether any of the integer columns in factors is zero there, and nothing else. It opens the product
// of all factors and a secret random value (Bar-Ilan, Beaver 1989, "Non-cryptographic fault-tolerant computing in constant number
// of rounds of interaction"). It takes 2 + ⌈log₂(len(factors)+1)⌉ rounds.
func (e *Engine) Zero(factors []*Secret) ([]bool, error) {
	product, err := e.zeroOrRandom(factors)
	if err != nil {
		return nil, err
	}

	if err := e.Check(); err != nil {
		return nil, err
	}
	opened, err := e.openElements(product)
	if err != nil {
		return nil, fmt.Errorf("open which products are zero: %w", err)
	}

	zero := make([]bool, len(opened))
	for i, v := range opened {
		zero[i] = v.IsZero()
	}
	return zero, nil
}

// zeroOrRandom returns, for each row, a sharing of zero if one of the factors is zero, and of a random value otherwise.
func (e *Engine) zeroOrRandom(factors []*Secret) (*Secret, error) {
	random, err := e.randomSecret(factors[0].Rows)
	if err != nil {
		return nil, err
	}

	level := append([]*Secret{random}, factors...)
	for len(level) > 1 {
		var products []*Product
		for i := 0; i+1 < len(level); i += 2 {
			products = append(products, e.Hadamard(level[i].Within(0), level[i+1].Within(0)))
		}
		next, err := e.Reduce(products...)
		if err != nil {
			return nil, err
		}
		level = append(next, level[2*len(products):]...)
	}
	return level[0], nil
}

// Quadratic returns the quadratic form aᵀXa for each public vector a in lists, in one round. X must be positive semi-definite, and
// the entries of a must lie in [−1, 1]. The coefficients aᵢaⱼ are split into a high and a low part, because their full precision
// would not fit in one product.
func (e *Engine) Quadratic(x *Secret, lists [][]float64) (*Secret, error) {
	size := float64(x.Rows)
	// Each part gets the most fractional bits with which its sum fits. The low parts are below 2^−coarse, which frees that many bits.
	coarse := e.magnitude - x.Bits - math.Ilogb(x.Reach*size) - 1
	fine := coarse + e.magnitude - x.Bits - math.Ilogb(x.Reach*size*size) - 1
	first := e.newSecret(len(lists), 1, x.Bits+coarse, x.Reach*size)
	rest := e.newSecret(len(lists), 1, x.Bits+fine, math.Ldexp(x.Reach*size*size, -coarse))

	for row, a := range lists {
		for i := range x.share {
			factor := a[i/x.Cols] * a[i%x.Cols]
			rough := math.Ldexp(math.RoundToEven(math.Ldexp(factor, coarse)), -coarse)
			addTimes(first, row, x, i, toFixed(rough, coarse))
			addTimes(rest, row, x, i, toFixed(factor-rough, fine))
		}
	}

	results, err := e.Reduce(e.asProduct(first).Keep(x.Bits), e.asProduct(rest).Keep(x.Bits))
	if err != nil {
		return nil, fmt.Errorf("variances: %w", err)
	}
	return e.Add(results[0], results[1]), nil
}

// addTimes adds a public factor times an entry of src to an entry of dst.
func addTimes(dst *Secret, to int, src *Secret, from int, factor wide.Element) {
	applyToShares(dst, src, func(d, s []wide.Element) { d[to] = wide.Add(d[to], wide.Mul(factor, s[from])) })
}
