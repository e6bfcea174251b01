package analysis

import (
	"regexp"
	"slices"
	"strings"

	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/table"
)

var notInName = regexp.MustCompile(`[^\pL\pN_.]+`)

// defineInModel makes the derived variables of a model's factors variables of its dictionary, so that it predicts from the
// patients' own columns. It reports false if a factor cannot be written so, as a spline or cut(…).
func (q *Question) defineInModel(m *fitted.Model) bool {
	d := *q.context.Dictionary
	d.Variables = slices.Clone(d.Variables)

	for _, f := range modelFactors(m) {
		made := q.scope.findDerived(f.Variable)
		switch {
		case f.Function == "ns" || made != nil && made.definitions == nil:
			return false
		case made == nil:
			continue
		}

		v := table.Variable{Label: made.Name + f.Level, Range: made.Range, Value: &made.definitions[0]}
		if made.Levels != nil {
			v.Levels, v.Value = formula.Truth, &made.definitions[slices.Index(made.Levels, f.Level)]
			f.Level = formula.Truth[1]
		}

		v.Name = "term_" + strings.Trim(notInName.ReplaceAllString(v.Label, "_"), "_")
		for d.Find(v.Name) != nil && d.Find(v.Name).Label != v.Label {
			v.Name += "_"
		}
		if f.Variable = v.Name; d.Find(v.Name) == nil {
			d.Variables = append(d.Variables, v)
		}
	}

	m.Dictionary = &d
	return true
}
