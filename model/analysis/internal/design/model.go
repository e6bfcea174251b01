package design

import (
	"encoding/json"
	"math"
	"slices"

	"consilium/model/analysis/result"
	"consilium/model/fitted"
	"consilium/model/table"
)

// This file turns a design and its estimates into a [fitted.Model], which predicts for new patients and is saved as a model file.

// FittedModel returns the model of a regression. terms has the intercept, and then the estimate of each column.
func (d *Design) FittedModel(scale fitted.Scale, outcome *table.Variable, terms []result.Term) *fitted.Model {
	m := &fitted.Model{Scale: scale, Outcome: OutcomeOf(outcome)}
	add := func(column fitted.Column, estimate float64) {
		at := slices.IndexFunc(m.Coefficients, func(c fitted.Coefficient) bool { return slices.Equal(c.Factors, column.Factors) })
		// Contrasts expand into the same indicators several times, whose estimates add up.
		if at < 0 {
			m.Coefficients = append(m.Coefficients, fitted.Coefficient{Column: column, Estimate: &estimate})
		} else {
			*m.Coefficients[at].Estimate += estimate
		}
	}

	add(fitted.Column{Name: Intercept}, float64(terms[0].Estimate))
	for j, t := range terms[1:] {
		for _, part := range d.asIndicators(d.Columns[j]) {
			add(d.fittedColumn(part.Column), part.times*float64(t.Estimate))
		}
	}
	for i, c := range m.Coefficients {
		if math.IsNaN(*c.Estimate) {
			m.Coefficients[i].Estimate = nil
		}
	}

	for _, f := range d.Factors {
		for _, l := range f.empty { // nothing is predicted for such patients
			column := fitted.Column{Name: f.Name + f.Variable.Levels[l], Factors: []fitted.Factor{f.FittedFactor(l)}}
			m.Coefficients = append(m.Coefficients, fitted.Coefficient{Column: column})
		}
	}

	if d.Offset != nil {
		// An offset is a number, which has the level −1.
		offset := d.Offset.FittedFactor(-1)
		m.Offset = &offset
	}
	return m
}

// OutcomeOf describes an outcome for a model file.
func OutcomeOf(v *table.Variable) fitted.Outcome {
	o := fitted.Outcome{Variable: v.Name, Unit: v.Unit}
	if len(v.Levels) == 2 {
		o.Level = v.Levels[1]
	}
	return o
}

// FittedColumns returns the columns as a model has them.
func (d *Design) FittedColumns() (columns []fitted.Column) {
	for _, c := range d.Columns {
		columns = append(columns, d.fittedColumn(c))
	}
	return columns
}

func (d *Design) fittedColumn(c Column) fitted.Column {
	column := fitted.Column{Name: c.Name}
	for i, f := range c.Factors {
		column.Factors = append(column.Factors, d.Factors[f].FittedFactor(c.levels[i]))
	}
	return column
}

// FactorsOf returns the factors of count coefficients as JSON. The design's columns are the last of them, and the others get "".
func (d *Design) FactorsOf(count int) []string {
	all := make([]string, count)
	for i, c := range d.FittedColumns() {
		all[count-len(d.Columns)+i] = FactorsText(c.Factors...)
	}
	return all
}

// FactorsText returns factors as JSON. It leaves out the knots of splines, which an answer lists once.
func FactorsText(factors ...fitted.Factor) string {
	factors = slices.Clone(factors)
	for i := range factors {
		factors[i].Spline = nil
	}

	text, _ := json.Marshal(factors) // of texts alone
	return string(text)
}

// FittedFactor describes the factor at a level for a model file.
func (f Factor) FittedFactor(level int) fitted.Factor {
	found := fitted.Factor{Variable: f.Variable.Name, Function: f.Applied, Spline: f.basis}
	if level >= 0 {
		found.Level = f.Variable.Levels[level]
	}
	return found
}

// ScaleOf gives the scale of a model's predictions by the kind of ratio that its coefficients are.
var ScaleOf = map[string]fitted.Scale{
	"odds": fitted.Probability, "rate": fitted.Count, "risk": fitted.Count, "": fitted.Value, "hazard": fitted.Hazard,
}

const (
	Intercept = "(Intercept)"
	Separated = "it predicts some patients' outcomes perfectly (separation), so the estimate is infinite"
)
