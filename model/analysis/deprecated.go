package analysis

import (
	"context"
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// Asked holds the columns that a question reads, over the patients whom it uses.
//
// Deprecated: use [Together.Used].
type Asked struct {
	Names    []string
	Patients []uint64
	Values   [][]float64 // by column, then by patient
}

// Columns returns for each question an intercept, its numeric variables, and an indicator for every level of its categories but
// the first. A missing value is 0. A question for which this hospital has no patients has no columns.
//
// Deprecated: use [Together.Variables] and [Together.Used].
func (t Together) Columns(rows *table.Table) []Asked {
	all := make([]Asked, len(t))
	for i, q := range t {
		if q.absent {
			continue
		}

		usable := q.usable(rows)
		a := Asked{Names: []string{"(Intercept)"}, Patients: usable.Patients, Values: [][]float64{slices.Repeat([]float64{1}, usable.Rows)}}
		for _, name := range q.names() {
			v := rows.Dictionary.Find(name)
			if made := q.scope.FindDerived(name); made != nil {
				v = made.Variable
			}
			a.add(v, usable.Columns[name])
		}
		all[i] = a
	}

	return all
}

// add appends the columns of a variable: a number itself, or an indicator for each level of a category but the first.
func (a *Asked) add(v *table.Variable, values []float64) {
	column := func(name string, of func(x float64) float64) {
		mapped := make([]float64, len(a.Values[0]))
		for i, x := range values {
			if !math.IsNaN(x) {
				mapped[i] = of(x)
			}
		}
		a.Names = append(a.Names, name)
		a.Values = append(a.Values, mapped)
	}

	if v.Levels == nil {
		column(v.Name, func(x float64) float64 { return x })
	}
	for level := 1; level < len(v.Levels); level++ {
		column(v.Name+v.Levels[level], func(x float64) float64 { return num.Indicator(x == float64(level)) })
	}
}

// RightAlone returns the final accuracy that the network would have if it were trained on this hospital's patients alone.
//
// Deprecated: use [Together.ScoreAlone].
func (t Together) RightAlone(ctx context.Context, rows *table.Table) (share float64, ok bool) {
	scored, ok := t.ScoreAlone(ctx, rows)
	return scored.Metrics["accuracy"], ok
}
