package fit

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/newton"
	"consilium/model/table"
)

// AddTermTests adds what follows from the estimates and their covariance matrix: tests of whole terms, and effects within levels.
func AddTermTests(a *result.Answer, d *design.Design, df float64) {
	if a.Covariance == nil {
		return
	}
	b := coefficientSet{a.Terms[len(a.Terms)-len(d.Columns):], nil, df}
	for _, row := range a.Covariance[len(a.Terms)-len(d.Columns):] {
		b.covariance = append(b.covariance, row[len(a.Terms)-len(d.Columns):])
	}
	a.TermTests = b.tests(d)
	a.Effects = b.effects(d)
}

// coefficientSet holds the estimates of a design's columns, with their covariance matrix.
type coefficientSet struct {
	terms      []result.Term
	covariance [][]result.Number
	df         float64 // of the t distribution; 0 for the normal one
}

// tests returns Wald tests of type II: each term is adjusted for all terms that do not contain it (Fox 2016, Applied Regression
// Analysis and Generalized Linear Models, 8.2). Its statistic is that of the term together with the terms that contain it, minus
// that of the latter alone.
func (b coefficientSet) tests(d *design.Design) (list []result.TermTest) {
	// A column's parts are the variables of its term, with all basis functions of a spline under one name.
	parts := make([][]string, len(d.Columns))
	for i, c := range d.Columns {
		for _, f := range c.Factors {
			parts[i] = append(parts[i], cmp.Or(d.Factors[f].Spline, d.Factors[f].Name))
		}
	}

	for i, own := range parts {
		if slices.ContainsFunc(parts[:i], func(p []string) bool { return slices.Equal(p, own) }) {
			continue // the term has been tested
		}

		var containing, all []int
		for j, other := range parts {
			switch {
			case math.IsNaN(float64(b.terms[j].Estimate)): // NaN: no estimate
			case slices.Equal(own, other):
				all = append(all, j)
			case !slices.ContainsFunc(own, func(part string) bool { return !slices.Contains(other, part) }):
				containing = append(containing, j)
			}
		}

		df := len(all)
		if df == 0 {
			continue
		}

		t := result.TermTest{Term: strings.Join(own, ":"), DF: df, Test: "Wald, type II"}
		statistic := b.wald(append(all, containing...)) - b.wald(containing)
		t.Statistic = result.Number(statistic)
		t.PValue = ChiSquaredTail(statistic, df)
		if b.df > 0 {
			t.Test = "F, type II"
			t.Statistic = result.Number(statistic / float64(df))
			t.PValue = FTail(statistic/float64(df), float64(df), b.df)
		}
		list = append(list, t)
	}

	return list
}

// wald returns βᵀV⁻¹β of some coefficients.
func (b coefficientSet) wald(indices []int) float64 {
	var upper, estimates []float64
	for i, at := range indices {
		estimates = append(estimates, float64(b.terms[at].Estimate))
		for _, other := range indices[i:] {
			upper = append(upper, float64(b.covariance[at][other]))
		}
	}
	u := cholesky.Factor(upper, len(indices), 0, func(float64) float64 { return newton.SmallestPivot }).Forward(estimates)
	return cholesky.Dot(u, u)
}

// maxEffects bounds the combinations of levels in which a term is described.
const maxEffects = 24

// effects returns the simple effects of each variable that interacts only with categories, at each combination of their levels.
func (b coefficientSet) effects(d *design.Design) (list []result.SubgroupEffect) {
	for f, own := range d.Factors {
		var partners []*table.Variable
		for _, term := range d.Terms {
			for _, other := range term {
				if v := d.Factors[other].Variable; other != f && slices.Contains(term, f) && !slices.Contains(partners, v) {
					partners = append(partners, v)
				}
			}
		}

		if partners == nil || own.Spline != "" || slices.ContainsFunc(partners, func(v *table.Variable) bool { return v.Levels == nil }) {
			continue
		}

		among := slices.DeleteFunc(engine.CrossedGroups(partners...), d.IsEmpty)
		if len(among) > maxEffects {
			continue
		}

		// A number has one slope, marked by −1. A category has a contrast for each level but the reference.
		levels := []int{-1}
		if own.Variable.Levels != nil {
			levels = own.UsedLevels()[1:]
		}

		for _, at := range levels {
			for _, g := range among {
				if t := b.combined(design.Column{}.Times(d, f, at).Name, d.Contrast(f, at, g)); !math.IsNaN(float64(t.Estimate)) {
					t.Factors = design.FactorsText(own.FittedFactor(at))
					list = append(list, result.SubgroupEffect{Term: t, Where: g.String()})
				}
			}
		}
	}
	return list
}

// combined returns the term of a linear combination of the coefficients.
func (b coefficientSet) combined(name string, combination []float64) result.Term {
	estimate := 0.
	for i, x := range combination {
		if x != 0 {
			estimate += x * float64(b.terms[i].Estimate)
		}
	}

	return NewTerm(name, b.terms[0].Ratio, estimate, math.Sqrt(b.covarianceOf(combination, combination)), b.df)
}

// covarianceOf returns the covariance of two linear combinations of the coefficients.
func (b coefficientSet) covarianceOf(left, right []float64) (sum float64) {
	for i, x := range left {
		for j, y := range right {
			if x != 0 && y != 0 {
				sum += x * y * float64(b.covariance[i][j])
			}
		}
	}

	return sum
}
