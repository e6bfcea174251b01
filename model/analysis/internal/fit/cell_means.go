package fit

import (
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
)

// ToCellMeans reparametrises an answer so that the design's first category has a coefficient for every level, and no intercept
// remains. df is the degrees of freedom of the t distribution, or 0 for the normal one.
func ToCellMeans(a *result.Answer, d *design.Design, df float64) {
	f := *d.CellMeans
	b := coefficientSet{a.Terms, a.Covariance, df}
	first := d.Factors[f].UsedLevels()[0]
	isOfCategory := func(c design.Column) bool { return slices.Equal(c.Factors, []int{f}) }

	// Each new coefficient is a sum of old ones, which rows records: the reference level takes the intercept, and every other level
	// the intercept plus its contrast.
	var terms []result.Term
	var rows [][]float64
	add := func(t result.Term, indices ...int) {
		row := make([]float64, len(b.terms))
		for _, at := range indices {
			row[at] = 1
		}
		if len(indices) > 1 {
			factors := t.Factors
			t = b.combined(t.Term, row)
			t.Factors = factors
		}
		terms = append(terms, t)
		rows = append(rows, row)
	}

	for j, c := range d.Columns {
		if j == slices.IndexFunc(d.Columns, isOfCategory) {
			t := a.Terms[0]
			t.Term = design.Column{}.Times(d, f, first).Name
			t.Factors = design.FactorsText(d.Factors[f].FittedFactor(first))
			add(t, 0)
		}
		if isOfCategory(c) {
			add(a.Terms[1+j], 0, 1+j)
		} else {
			add(a.Terms[1+j], 1+j)
		}
	}

	if a.Model != nil { // its intercept becomes 0
		all := a.Model.Coefficients
		zero := 0.0
		reference := fitted.Coefficient{Estimate: all[0].Estimate}
		reference.Name = design.Column{}.Times(d, f, first).Name
		reference.Factors = []fitted.Factor{d.Factors[f].FittedFactor(first)}
		for j, c := range all {
			isLevel := len(c.Factors) == 1 && c.Factors[0].Variable == reference.Factors[0].Variable
			if isLevel && c.Estimate != nil && reference.Estimate != nil {
				sum := *c.Estimate + *reference.Estimate
				all[j].Estimate = &sum
			}
		}
		all[0].Estimate = &zero
		a.Model.Coefficients = slices.Insert(all, 1, reference)
	}

	// With R the matrix of rows and V the old covariance, the new one is R·V·Rᵀ.
	a.Terms = terms
	a.Covariance = nil
	for _, left := range rows {
		var row []result.Number
		for _, right := range rows {
			row = append(row, result.Number(b.covarianceOf(left, right)))
		}
		a.Covariance = append(a.Covariance, row)
	}

	// Without an intercept R compares with a model in which everything is 0.
	for _, name := range []string{"r.squared", "adj.r.squared", "statistic", "p.value", "null.deviance"} {
		delete(a.Glance, name)
	}
}
