package cholesky

import "math"

// Factors are a symmetric positive semi-definite matrix H of order k, factored
// as D·L·Lᵀ·D: D² is the diagonal of H, and L a lower triangle with rows of
// length 1. A pivot of L is then 1−R², the share of a column that the columns
// before it do not explain, whatever the columns' units (its reciprocal is
// the variance inflation factor over those columns).
//
// Its arithmetic gives the same bits everywhere: plain loops of a fixed order, and
// no product is fused with a sum.
type Factors struct {
	Order     int
	Scale     []float64 // diagonal of D; 0 marks a column of zeros
	lower     []float64 // k×k, row by row
	Dependent []int     // columns that the columns before them explain; L has a 0 on their diagonal
}

// Factor factors the matrix with the given upper triangle, row by row. A
// diagonal entry of at most zero counts as 0, and a pivot of at most
// tolerance(smallest diagonal entry) as a column that depends on others.
func Factor(upper []float64, k int, zero float64, tolerance func(smallest float64) float64) *Factors {
	c := &Factors{Order: k, Scale: make([]float64, k), lower: make([]float64, k*k)}
	smallest := math.Inf(1)
	for j := range k {
		if h := upper[Triangle(k, j, j)]; h > zero {
			c.Scale[j] = math.Sqrt(h)
			smallest = min(smallest, h)
		}
	}
	limit := tolerance(smallest)

	// Factor the matrix scaled to a unit diagonal, row by row. A dependent column keeps a zero diagonal, and later rows skip it.
	for i := range k {
		if c.Scale[i] == 0 {
			c.Dependent = append(c.Dependent, i)
			continue
		}
		row := c.row(i)
		for j := range i {
			row[j] = upper[Triangle(k, j, i)] / c.Scale[i]
		}
		c.forward(row[:i])

		pivot := 1.0
		for _, x := range row[:i] {
			pivot -= float64(x * x)
		}
		if !(pivot > limit) {
			c.Dependent = append(c.Dependent, i)
			continue
		}
		row[i] = math.Sqrt(pivot)
	}
	return c
}

func (c *Factors) row(i int) []float64 { return c.lower[i*c.Order : (i+1)*c.Order] }

// Pivot returns 1−R² of column j regressed on the columns before it.
func (c *Factors) Pivot(j int) float64 { return float64(c.row(j)[j] * c.row(j)[j]) }

// Triangle returns the index of entry (i, j), i ≤ j, of a symmetric matrix of order k in its upper triangle, packed row by row.
func Triangle(k, i, j int) int { return i*(2*k-i-1)/2 + j }

// TriangleLength is the number of entries of that triangle.
func TriangleLength(k int) int { return k * (k + 1) / 2 }

// Dot returns the scalar product, summed in order. float64(…) keeps the compiler from fusing a product with the addition.
func Dot(a, b []float64) float64 {
	var sum float64
	for i, x := range a {
		sum += float64(x * b[i])
	}
	return sum
}

// Forward solves D·L·u = v, leaving dependent columns at 0: ‖u‖² is vᵀ·H⁻¹·v of the others.
func (c *Factors) Forward(v []float64) []float64 {
	u := make([]float64, c.Order)
	copy(u, v)
	c.forward(u)
	return u
}

// forward is Forward in place, for the first len(u) columns. Each addition of a scalar product has to wait for the one before it, so four
// rows are summed side by side. Each keeps the order of [Dot], and thus its bits.
func (c *Factors) forward(u []float64) {
	for first := 0; first < len(u); first += 4 {
		last := min(first+4, len(u)) - 1
		solved := u[:first]
		r0, r1 := c.row(first)[:first], c.row(min(first+1, last))[:first]
		r2, r3 := c.row(min(first+2, last))[:first], c.row(last)[:first]
		var s0, s1, s2, s3 float64
		for j, x := range solved {
			s0 += float64(r0[j] * x)
			s1 += float64(r1[j] * x)
			s2 += float64(r2[j] * x)
			s3 += float64(r3[j] * x)
		}

		sums := [...]float64{s0, s1, s2, s3}
		for i := first; i <= last; i++ {
			row, sum := c.row(i), sums[i-first]
			for j := first; j < i; j++ {
				sum += float64(row[j] * u[j])
			}
			if u[i] = (u[i]/c.Scale[i] - sum) / row[i]; row[i] == 0 {
				u[i] = 0
			}
		}
	}
}

// Solve is H⁻¹·v, given u = Forward(v), with 0 for dependent columns.
func (c *Factors) Solve(u []float64) []float64 {
	x := c.backward(u)
	for i := range x {
		if c.Scale[i] != 0 {
			x[i] /= c.Scale[i]
		}
	}
	return x
}

// backward solves Lᵀ·x = u, leaving dependent columns at 0.
func (c *Factors) backward(u []float64) []float64 {
	x := make([]float64, c.Order)
	for i := c.Order - 1; i >= 0; i-- {
		if c.row(i)[i] == 0 {
			continue
		}
		rest := u[i]
		for j := i + 1; j < c.Order; j++ {
			if c.row(j)[j] != 0 {
				rest -= float64(c.row(j)[i] * x[j])
			}
		}
		x[i] = rest / c.row(i)[i]
	}
	return x
}

// Explains lists the columns of which a Dependent column j is a combination. Back substitution on row j of L gives the coefficients of
// its regression on the earlier columns.
func (c *Factors) Explains(j int) []int {
	if c.Scale[j] == 0 {
		return nil
	}
	const negligible = 1e-3 // of a column of the same length; below is rounding
	u := make([]float64, c.Order)
	copy(u, c.row(j)[:j])
	var columns []int
	for i, share := range c.backward(u) {
		if math.Abs(share) > negligible {
			columns = append(columns, i)
		}
	}
	return columns
}
