package design

import (
	"math"
	"slices"
	"strconv"

	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
)

// A column uses each of its factors by a code: a level of a category for its indicator, asNumber for a number, and
// firstContrast - k for the factor's contrast k.
const (
	asNumber      = -1
	firstContrast = -2
)

// contrast gives each level of a category a value.
type contrast struct {
	suffix string // of the column's name
	values []float64
}

// contrastsOf returns the contrasts that R takes for a category, or nil for treatment contrasts.
func contrastsOf(f Factor) []contrast {
	switch {
	case f.Variable.AsNumber:
		return []contrast{{values: rcall.NumericCodes(f.Variable)}}
	case f.Variable.Ordered:
		return polynomials(f.UsedLevels(), len(f.Variable.Levels))
	}

	return nil
}

// polynomials returns R's contr.poly on the used levels: the orthonormal polynomials over equally spaced points, by the three-term
// recurrence of the discrete Chebyshev polynomials. The values have the same bits everywhere.
func polynomials(used []int, levels int) (all []contrast) {
	// With x centred at the middle level, link(k+1)·pₖ₊₁ = x·pₖ − link(k)·pₖ₋₁. The casts to float64 prevent a fused multiply-add.
	n := float64(len(used))
	link := func(k float64) float64 { return k * math.Sqrt((n*n-k*k)/(16*k*k-4)) }

	before := make([]float64, levels)
	last := slices.Repeat([]float64{1 / math.Sqrt(n)}, levels)
	for degree := 1; degree < len(used); degree++ {
		next := make([]float64, levels)
		for i, level := range used {
			next[level] = float64((float64(i) - (n-1)/2) * last[level])
			if degree > 1 {
				next[level] -= float64(link(float64(degree-1)) * before[level])
			}
			next[level] /= link(float64(degree))
		}

		suffix := "^" + strconv.Itoa(degree)
		if degree <= 3 {
			suffix = []string{".L", ".Q", ".C"}[degree-1]
		}
		all = append(all, contrast{suffix, next})
		before = last
		last = next
	}

	return all
}

// isCategory reports whether the factor is coded by R's rules for categories.
func (f Factor) isCategory() bool { return f.Variable.Levels != nil && !f.isNumberWithLevels() }

func (f Factor) isNumberWithLevels() bool { return f.contrasts != nil && f.Variable.AsNumber }

// contrastCodes returns the codes of the columns that compare the levels of a category.
func (f Factor) contrastCodes() (codes []int) {
	if f.contrasts == nil {
		return f.UsedLevels()[1:]
	}

	for k := range f.contrasts {
		codes = append(codes, firstContrast-k)
	}
	return codes
}

// coded returns what a value of the factor contributes to a column that uses it by a code.
func (f Factor) coded(code int, x float64) float64 {
	switch {
	case code >= 0:
		return num.Indicator(x == float64(code))
	case code == asNumber || math.IsNaN(x):
		return x
	}

	return f.contrasts[firstContrast-code].values[int(x)]
}

// codedRange returns the range of [Factor.coded].
func (f Factor) codedRange(code int) (low, high float64) {
	switch {
	case code >= 0:
		return 0, 1
	case code == asNumber:
		return f.Low, f.High
	}

	values := f.contrasts[firstContrast-code].values
	return slices.Min(values), slices.Max(values)
}

// weightedColumn is a column times a constant.
type weightedColumn struct {
	Column
	times float64
}

// asIndicators writes a column as a sum of columns without contrasts, which is how model files have it.
func (d *Design) asIndicators(c Column) []weightedColumn {
	parts := []weightedColumn{{times: 1}}
	for i, f := range c.Factors {
		var more []weightedColumn
		for _, p := range parts {
			if c.levels[i] >= asNumber {
				more = append(more, weightedColumn{p.Times(d, f, c.levels[i]), p.times})
				continue
			}
			for _, level := range d.Factors[f].UsedLevels() {
				if x := d.Factors[f].coded(c.levels[i], float64(level)); x != 0 {
					more = append(more, weightedColumn{p.Times(d, f, level), p.times * x})
				}
			}
		}
		parts = more
	}

	return parts
}

// IsSign reports whether a column can only be −1, 0 or 1. R's coxph does not centre such a column.
func (d *Design) IsSign(c Column) bool {
	isOther := func(x float64) bool { return x != 0 && math.Abs(x) != 1 }
	for i, at := range c.Factors {
		f := d.Factors[at]
		code := c.levels[i]
		switch {
		case code == asNumber && (f.function != nil || f.Variable.Step != 1 || f.Low < -1 || f.High > 1):
			return false
		case code < asNumber && slices.ContainsFunc(f.contrasts[firstContrast-code].values, isOther):
			return false
		}
	}

	return true
}
