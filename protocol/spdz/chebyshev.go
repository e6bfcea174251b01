package spdz

import "math"

// The sigmoid of a regression is evaluated as a Chebyshev series, because the monomial basis would lose too much precision: at
// degree 63 its largest coefficient has 40 bits. Since T_{h+j} = 2·T_h·T_j − T_{h−j}, a series Σ cₘTₘ(t) of 2h terms splits into
// low(t) + T_h(t)·high(t). Splitting recursively takes ⌈log₂ terms⌉ rounds and about 2·√terms products (Paterson, Stockmeyer 1973,
// "On the number of nonscalar multiplications necessary to evaluate polynomials").

const (
	sigmoidReach = 16 // bound on the linear predictor; beyond it the sigmoid is 0 or 1 to seven digits
	sigmoidTerms = 64 // the approximation error is below 10⁻⁵
	leafTerms    = 8  // a series this short is a linear combination of precomputed Tₘ
)

// sigmoidSeries returns the Chebyshev coefficients of 1/(1+exp(−16t)) − ½. The function is odd, so the even coefficients are zero.
// They come from Gauss–Chebyshev quadrature, cₘ = (2/N)·Σ f(cos θᵢ)·cos(mθᵢ) at the N angles θᵢ = π(i+½)/N, where the sigmoid of x,
// minus ½, is tanh(x/2)/2.
func sigmoidSeries() []float64 {
	const points = 4 * sigmoidTerms
	c := make([]float64, sigmoidTerms)
	for m := 1; m < sigmoidTerms; m += 2 {
		for i := range points {
			angle := math.Pi * (float64(i) + 0.5) / points
			c[m] += math.Tanh(sigmoidReach*math.Cos(angle)/2) / 2 * math.Cos(float64(m)*angle) * 2 / points
		}
	}
	return c
}

// series is a node of the recursive splitting: low + T_h·high, or Σ cₘTₘ at a leaf.
type series struct {
	c         []float64
	low, high *series
	value     *Secret // of a high part that is not a leaf, once it has been reduced
}

// newSeries splits Σ cₘTₘ recursively. A term c·T_{h+j} becomes 2c·T_j in the high part and −c·T_{h−j} in the low part.
func newSeries(c []float64) *series {
	s := &series{c: c}
	if len(c) <= leafTerms {
		return s
	}

	h := len(c) / 2
	low, high := make([]float64, h), make([]float64, h)
	copy(low, c)
	high[0] = c[h]
	for j := 1; j < h; j++ {
		high[j] = 2 * c[h+j]
		low[h-j] -= c[h+j]
	}
	s.low, s.high = newSeries(low), newSeries(high)
	return s
}

// highParts returns all high parts below s that have the given number of terms.
func (s *series) highParts(terms int) (list []*series) {
	if s.low == nil {
		return nil
	}
	if len(s.high.c) == terms {
		list = append(list, s.high)
	}
	return append(append(list, s.low.highParts(terms)...), s.high.highParts(terms)...)
}

// Sigmoid returns 1/(1+exp(−16t)) for every entry, which must satisfy |t| ≤ 1. The result is accurate to about 10⁻⁴ and has as many
// fractional bits as t. It takes six rounds.
func (e *Engine) Sigmoid(t *Secret) (*Secret, error) {
	e.Name("sigmoid")

	// Three rounds give T₂ to T₈, without the unused T₆. Each triple is {i+j, i, j}.
	c := e.chebyshev(t)
	for _, next := range [][][3]int{{{2, 1, 1}}, {{3, 2, 1}, {4, 2, 2}}, {{5, 4, 1}, {7, 4, 3}, {8, 4, 4}}} {
		var products []*Product
		for _, p := range next {
			products = append(products, c.product(p[1], p[2]))
		}
		results, err := e.Reduce(products...)
		if err != nil {
			return nil, err
		}
		for i, p := range next {
			c.t[p[0]] = results[i].Within(1)
		}
	}

	// Two more give T₁₆ and T₃₂, together with the high parts that they multiply.
	whole := newSeries(sigmoidSeries())
	for terms := 2 * leafTerms; terms < sigmoidTerms; terms *= 2 {
		nodes := whole.highParts(terms)
		products := []*Product{c.product(terms/2, terms/2)}
		for _, s := range nodes {
			products = append(products, c.sum(s))
		}
		results, err := e.Reduce(products...)
		if err != nil {
			return nil, err
		}
		c.t[terms] = results[0].Within(1)
		for i, s := range nodes {
			s.value = results[1+i]
		}
	}

	p, err := e.reduceOne(c.sum(whole))
	if err != nil {
		return nil, err
	}
	return e.AddConstant(p, 0.5).Within(1), nil
}

// chebyshev holds the values Tₘ(t) computed so far, by m.
type chebyshev struct {
	*Engine
	t         map[int]*Secret
	valueBits int // fractional bits of t
	coeffBits int // fractional bits of the coefficients
}

// chebyshev starts with T₁ = t. The coefficients get the bits that remain beside two factors as precise as t and two integer bits.
func (e *Engine) chebyshev(t *Secret) *chebyshev {
	return &chebyshev{e, map[int]*Secret{1: t.Within(1)}, t.Bits, e.magnitude - 2*t.Bits - 2}
}

// product returns T_{i+j} = 2·Tᵢ·Tⱼ − T_{i−j}, for i ≥ j.
func (c *chebyshev) product(i, j int) *Product {
	p := c.Hadamard(c.t[i], c.t[j]).Times(2, 0)
	if i == j {
		one := c.AddConstant(c.newSecret(c.t[1].Rows, c.t[1].Cols, c.valueBits, 0), -1)
		p.PlusSecret(c.Engine, one)
	} else {
		p.PlusSecret(c.Engine, c.Negate(c.t[i-j]))
	}
	// |Tₘ(t)| ≤ 1 for |t| ≤ 1, which is tighter than the bound derived from the factors. The 1 % allows for rounding.
	p.reach = 1.01
	return p.Keep(c.valueBits)
}

// sum returns the series before its reduction.
func (c *chebyshev) sum(s *series) *Product {
	var all *Product
	for ; s.low != nil; s = s.low {
		h := c.t[len(s.low.c)]
		var p *Product
		if s.high.value != nil {
			// Multiplying by 1 with coeffBits fractional bits aligns this product with those of leaves, which carry their coefficients'
			// bits.
			p = c.Hadamard(h, s.high.value).Times(1, c.coeffBits)
		} else {
			p = c.Hadamard(h, c.leaf(s.high))
		}
		if all == nil {
			all = p
		} else {
			all.Plus(p)
		}
	}

	all.PlusSecret(c.Engine, c.leaf(s))
	all.reach = 1.5 // bounds every partial series of the sigmoid
	return all.Keep(c.valueBits)
}

// leaf returns the sum of the odd terms of a leaf, which needs no communication.
func (c *chebyshev) leaf(s *series) *Secret {
	sum := c.newSecret(c.t[1].Rows, c.t[1].Cols, c.valueBits+c.coeffBits, 0)
	for m := 1; m < len(s.c); m += 2 {
		sum = c.Add(sum, c.Scale(c.t[m], s.c[m], c.coeffBits))
	}
	return sum
}

// sigmoidBits returns the fractional bits of the sigmoid's argument and result. It leaves 18 bits of a product free: 16 for the
// coefficients, and two for the integer part.
func (e *Engine) sigmoidBits() int { return (e.magnitude - 18) / 2 }
