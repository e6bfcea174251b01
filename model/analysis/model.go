package analysis

import (
	"encoding/json"
	"slices"

	"consilium/model/fitted"
	"consilium/model/table"
)

// Models for new patients are made of answers: the formula's columns and offset, with the estimates.

// fittedModel takes the coefficients of terms, whose intercept comes first. There is none with splines.
func (d *design) fittedModel(scale fitted.Scale, outcome *table.Variable, terms []Term) *fitted.Model {
	if slices.ContainsFunc(d.factors, func(f factor) bool { return f.spline != "" }) {
		return nil
	}
	m := &fitted.Model{Scale: scale, Outcome: outcomeOf(outcome)}
	columns := append([]fitted.Column{{Name: intercept}}, d.fittedColumns()...)
	for i, t := range terms {
		c := fitted.Coefficient{Column: columns[i]}
		if estimate := float64(t.Estimate); estimate == estimate {
			c.Estimate = &estimate
		}
		m.Coefficients = append(m.Coefficients, c)
	}
	for _, f := range d.factors {
		for _, l := range f.empty { // nothing is predicted for such patients
			column := fitted.Column{Name: f.name + f.variable.Levels[l], Factors: []fitted.Factor{f.fittedFactor(l)}}
			m.Coefficients = append(m.Coefficients, fitted.Coefficient{Column: column})
		}
	}
	if d.offset != nil {
		offset := d.offset.fittedFactor(-1)
		m.Offset = &offset
	}
	return m
}

func outcomeOf(v *table.Variable) fitted.Outcome {
	o := fitted.Outcome{Variable: v.Name, Unit: v.Unit}
	if len(v.Levels) == 2 {
		o.Level = v.Levels[1]
	}
	return o
}

// fittedColumns returns the columns as a model has them.
func (d *design) fittedColumns() (columns []fitted.Column) {
	for _, c := range d.columns {
		column := fitted.Column{Name: c.name}
		for i, f := range c.factors {
			column.Factors = append(column.Factors, d.factors[f].fittedFactor(c.levels[i]))
		}
		columns = append(columns, column)
	}
	return columns
}

// factorsOf returns those of the last columns, as JSON. The columns before them have none.
func (d *design) factorsOf(count int) []string {
	all := make([]string, count)
	for i, c := range d.fittedColumns() {
		all[count-len(d.columns)+i] = factorsText(c.Factors...)
	}
	return all
}

func factorsText(factors ...fitted.Factor) string {
	text, _ := json.Marshal(factors) // of texts alone
	return string(text)
}

func (f factor) fittedFactor(level int) fitted.Factor {
	found := fitted.Factor{Variable: f.variable.Name, Function: f.applied}
	if level >= 0 {
		found.Level = f.variable.Levels[level]
	}
	return found
}

// scaleOf says what a score means, by what exp(coefficient) is.
var scaleOf = map[string]fitted.Scale{
	"odds": fitted.Probability, "rate": fitted.Count, "risk": fitted.Count, "": fitted.Value, "hazard": fitted.Hazard,
}

// describe adds the question and its patients to a model.
func (q *Question) describe(m *fitted.Model, patients, hospitals int) {
	m.Title, m.Question = q.Title, q.Text
	m.Patients, m.Hospitals = patients, hospitals
	m.Dictionary = m.Dictionary.Only(m.Variables())
	m.Describe()
}

// modelFactors returns all factors of a model, to be changed in place.
func modelFactors(m *fitted.Model) (factors []*fitted.Factor) {
	add := func(c fitted.Column) {
		for i := range c.Factors {
			factors = append(factors, &c.Factors[i])
		}
	}

	for _, c := range m.Coefficients {
		add(c.Column)
	}
	if m.Network != nil {
		for _, c := range m.Network.Columns {
			add(c.Column)
		}
	}
	if m.Offset != nil {
		factors = append(factors, m.Offset)
	}

	return factors
}
