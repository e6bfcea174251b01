package analysis

import (
	"regexp"
	"slices"
	"strings"

	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/table"
)

// notInName matches the characters that a variable's name must not have.
var notInName = regexp.MustCompile(`[^\pL\pN_.]+`)

// defineInModel makes a fitted model self-contained. A term such as I(weight/height^2) or cut(age, …) exists only in the question, so it
// becomes a computed variable term_… of the model's own dictionary, and the model predicts from the patients' plain columns. It reports
// false if a term has no such definition; the answer then has no model.
func (q *Question) defineInModel(m *fitted.Model) bool {
	d := *q.context.Dictionary
	d.Variables = slices.Clone(d.Variables)
	if m.Dictionary != nil { // it has the variables whose levels the training has extended
		for _, v := range m.Dictionary.Variables {
			*d.Find(v.Name) = v
		}
	}

	for _, f := range modelFactors(m) {
		made := q.scope.FindDerived(f.Variable)
		switch {
		case made != nil && made.Definitions == nil:
			return false
		case made == nil:
			continue
		}

		// A level of a derived category becomes a logical variable of its own.
		v := table.Variable{Label: made.Name + f.Level, Range: made.Range, Value: &made.Definitions[0]}
		if made.Levels != nil {
			v.Levels = formula.Truth
			v.Value = &made.Definitions[slices.Index(made.Levels, f.Level)]
			f.Level = formula.Truth[1]
		}

		v.Name = "term_" + strings.Trim(notInName.ReplaceAllString(v.Label, "_"), "_")
		// Different labels can give the same name, as I(a + b) and I(a * b) do. The same label reuses its variable.
		for d.Find(v.Name) != nil && d.Find(v.Name).Label != v.Label {
			v.Name += "_"
		}
		f.Variable = v.Name
		if d.Find(v.Name) == nil {
			d.Variables = append(d.Variables, v)
		}
	}

	m.Dictionary = &d
	return true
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
