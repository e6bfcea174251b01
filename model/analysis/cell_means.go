package analysis

import (
	"slices"

	"consilium/model/fitted"
	"consilium/model/formula"
)

// A formula with a category and without an intercept, such as y ~ arm - 1, is the same model in another parametrisation: the
// first category has a coefficient for every level. It is fitted with an intercept, and the answer is transformed.

// findCellMeans chooses the category that takes the place of the intercept.
func (d *design) findCellMeans(right formula.Expr) error {
	at := slices.IndexFunc(d.terms, func(t []int) bool { return len(t) == 1 && d.factors[t[0]].variable.Levels != nil })
	if at < 0 || d.byHospital {
		return right.Errorf("a regression through the origin is not offered: - 1 needs a category, and no strata(hospital); leave it out")
	}
	d.cellMeans = &d.terms[at][0]

	return nil
}

// toCellMeans adds the intercept to each level of that category. df is that of the t distribution, or 0.
func toCellMeans(a *Answer, d *design, df float64) {
	f, b := *d.cellMeans, coefficientSet{a.Terms, a.Covariance, df}
	first := d.factors[f].usedLevels()[0]
	own := func(c column) bool { return slices.Equal(c.factors, []int{f}) }

	var terms []Term
	var rows [][]float64
	add := func(t Term, places ...int) {
		row := make([]float64, len(b.terms))
		for _, at := range places {
			row[at] = 1
		}
		if len(places) > 1 {
			factors := t.Factors
			t = b.combined(t.Term, row)
			t.Factors = factors
		}
		terms, rows = append(terms, t), append(rows, row)
	}

	for j, c := range d.columns {
		if j == slices.IndexFunc(d.columns, own) {
			t := a.Terms[0]
			t.Term, t.Factors = column{}.times(d, f, first).name, factorsText(d.factors[f].fittedFactor(first))
			add(t, 0)
		}
		if own(c) {
			add(a.Terms[1+j], 0, 1+j)
		} else {
			add(a.Terms[1+j], 1+j)
		}
	}

	if a.Model != nil { // its intercept becomes 0
		all, zero := a.Model.Coefficients, 0.0
		reference := fitted.Coefficient{Estimate: all[0].Estimate}
		reference.Name, reference.Factors = column{}.times(d, f, first).name, []fitted.Factor{d.factors[f].fittedFactor(first)}
		for j, c := range d.columns {
			if own(c) && all[1+j].Estimate != nil && reference.Estimate != nil {
				sum := *all[1+j].Estimate + *reference.Estimate
				all[1+j].Estimate = &sum
			}
		}
		all[0].Estimate = &zero
		a.Model.Coefficients = slices.Insert(all, 1, reference)
	}

	a.Terms, a.Covariance = terms, nil
	for _, left := range rows {
		var row []Number
		for _, right := range rows {
			row = append(row, Number(b.covarianceOf(left, right)))
		}
		a.Covariance = append(a.Covariance, row)
	}

	// Without an intercept R compares with a model in which everything is 0.
	for _, name := range []string{"r.squared", "adj.r.squared", "statistic", "p.value", "null.deviance"} {
		delete(a.Glance, name)
	}
}
