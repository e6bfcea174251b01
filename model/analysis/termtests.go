package analysis

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"consilium/model/cholesky"
	"consilium/model/newton"
	"consilium/model/table"
)

// TermTest asks whether all coefficients of a term are 0. A category or an interaction has one p.
type TermTest struct {
	Term      string `json:"term"`
	DF        int    `json:"df"`
	Statistic Number `json:"statistic"` // χ², or F in a linear model
	PValue    Number `json:"p.value"`
	Test      string `json:"test"`
}

// SubgroupEffect is the effect of a term in patients at some levels of those that it interacts with.
type SubgroupEffect struct {
	Term
	Where string // smoker = current
}

// MarshalJSON writes it as a term, with what it is about.
func (e SubgroupEffect) MarshalJSON() ([]byte, error) {
	fields := e.fields()
	fields["where"] = e.Where
	return inOrder(fields)
}

// addTermTests adds what follows from the estimates and their covariance matrix: tests of whole terms, and effects within levels.
func addTermTests(a *Answer, d *design, df float64) {
	if a.Covariance == nil {
		return
	}
	b := coefficientSet{a.Terms[len(a.Terms)-len(d.columns):], nil, df}
	for _, row := range a.Covariance[len(a.Terms)-len(d.columns):] {
		b.covariance = append(b.covariance, row[len(a.Terms)-len(d.columns):])
	}
	a.TermTests = b.tests(d)
	a.Effects = b.effects(d)
}

// coefficientSet are those of a design's columns.
type coefficientSet struct {
	terms      []Term
	covariance [][]Number
	df         float64 // of the t distribution; 0 for the normal one
}

// tests returns Wald's of type II. A term is tested beside all that do not contain it. A main effect beside its interaction is
// tested as if that were absent (Fox 2016, Applied Regression Method and Generalized Linear Models, 8.2). The statistic of a
// term and of those that contain it is the sum of theirs and of its own.
func (b coefficientSet) tests(d *design) (list []TermTest) {
	parts := make([][]string, len(d.columns))
	for i, c := range d.columns {
		for _, f := range c.factors {
			parts[i] = append(parts[i], cmp.Or(d.factors[f].spline, d.factors[f].name))
		}
	}
	for i, own := range parts {
		if slices.ContainsFunc(parts[:i], func(p []string) bool { return slices.Equal(p, own) }) {
			continue // the term has been tested
		}
		var containing, all []int
		for j, other := range parts {
			switch {
			case b.terms[j].Estimate != b.terms[j].Estimate:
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
		t := TermTest{Term: strings.Join(own, ":"), DF: df, Test: "Wald, type II"}
		statistic := b.wald(append(all, containing...)) - b.wald(containing)
		t.Statistic, t.PValue = Number(statistic), chiSquaredTail(statistic, df)
		if b.df > 0 {
			t.Test, t.Statistic = "F, type II", Number(statistic/float64(df))
			t.PValue = fTail(statistic/float64(df), float64(df), b.df)
		}
		list = append(list, t)
	}
	return list
}

// wald returns βᵀV⁻¹β of some coefficients.
func (b coefficientSet) wald(some []int) float64 {
	var upper, estimates []float64
	for i, at := range some {
		estimates = append(estimates, float64(b.terms[at].Estimate))
		for _, other := range some[i:] {
			upper = append(upper, float64(b.covariance[at][other]))
		}
	}
	u := cholesky.Factor(upper, len(some), 0, func(float64) float64 { return newton.SmallestPivot }).Forward(estimates)
	return cholesky.Dot(u, u)
}

// maxEffects bounds the combinations of levels in which a term is described.
const maxEffects = 24

// effects returns those of each variable that interacts with categories only, at each combination of their levels.
func (b coefficientSet) effects(d *design) (list []SubgroupEffect) {
	for f, own := range d.factors {
		var partners []*table.Variable
		for _, term := range d.terms {
			for _, other := range term {
				if v := d.factors[other].variable; other != f && slices.Contains(term, f) && !slices.Contains(partners, v) {
					partners = append(partners, v)
				}
			}
		}
		if partners == nil || own.spline != "" || slices.ContainsFunc(partners, func(v *table.Variable) bool { return v.Levels == nil }) {
			continue
		}
		among := slices.DeleteFunc(crossedGroups(partners...), d.isEmpty)
		if len(among) > maxEffects {
			continue
		}
		levels := []int{-1}
		if own.variable.Levels != nil {
			levels = own.usedLevels()[1:]
		}
		for _, at := range levels {
			for _, g := range among {
				if t := b.combined(column{}.times(d, f, at).name, d.contrast(f, at, g)); t.Estimate == t.Estimate {
					t.Factors = factorsText(own.fittedFactor(at))
					list = append(list, SubgroupEffect{t, g.String()})
				}
			}
		}
	}
	return list
}

// contrast returns how often each coefficient counts in a difference between patients of a group: between a factor's level and
// its first one, or between a number and one less.
func (d *design) contrast(f, at int, among group) []float64 {
	times := make([]float64, len(d.columns))
	for i, c := range d.columns {
		own := slices.Index(c.factors, f)
		if own < 0 || c.levels[own] != at && (at < 0 || c.levels[own] != d.factors[f].usedLevels()[0]) {
			continue
		}
		times[i] = 1
		if c.levels[own] != at {
			times[i] = -1
		}
		for j, other := range c.factors {
			if j != own && !slices.Contains(among.levels, level{d.factors[other].variable, c.levels[j]}) {
				times[i] = 0
			}
		}
	}
	return times
}

// combined returns the sum of so many times each coefficient.
func (b coefficientSet) combined(name string, times []float64) Term {
	estimate := 0.
	for i, x := range times {
		if x != 0 {
			estimate += x * float64(b.terms[i].Estimate)
		}
	}

	return newTerm(name, b.terms[0].Ratio, estimate, math.Sqrt(b.covarianceOf(times, times)), b.df)
}

// covarianceOf returns that of two linear combinations of the coefficients.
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
