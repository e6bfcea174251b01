package validation

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"

	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/table"
)

// This file has the rules by which predict reads new patients and withholds predictions, so that a node can score its table alike.

// OfTable scores a model on the table of a mapping, as predict does without further flags. It also returns the model's inputs as they
// were read. The score is nil where that of [Of] is. The error may quote the table.
func OfTable(ctx context.Context, m *fitted.Model, source *table.Mapping) (*Score, *table.Table, error) {
	mapping := *source.KeyedBy(m.Dictionary)
	mapping.Lenient = true
	mapping.Options.Tolerance = ToleranceOf(m)
	data, err := mapping.Load(ctx)
	if err != nil {
		return nil, nil, err
	}
	t, report, layout, err := table.ReadNew(ctx, data, &mapping, m.Dictionary)
	if err != nil {
		return nil, nil, err
	}

	inputs := m.Dictionary.Only(NeededVariables(m)).Variables
	DropOtherQuestions(report, inputs)
	if err := report.Err(); err != nil {
		return nil, nil, err
	}
	if m.Population != "" && m.Outside(t) == nil { // predict leaves that choice to the person who writes its file
		return nil, nil, fmt.Errorf("the model is for patients with %s, which its variables do not show: give predict a file of "+
			"these patients", m.Population)
	}

	predictions := Predict(m, t)
	direct := m.Variables()
	for row := range predictions {
		if HasInvalid(t, inputs, row) || LacksAll(t, direct, row) {
			predictions[row] = math.NaN()
		}
	}
	return Of(m, layout, report.Unused, mapping, predictions, nil), t, nil
}

// NeededVariables returns a model's inputs, and the variables of its population. A simplified network may keep one only for that.
func NeededVariables(m *fitted.Model) []string {
	population, err := formula.Parse(m.Population)
	if err != nil { // there is none
		return m.Variables()
	}
	return slices.Concat(m.Variables(), population.Names())
}

// ToleranceOf returns how a model's training has replaced values, or nil if it has not.
func ToleranceOf(m *fitted.Model) *table.Tolerance {
	if m.Network == nil || !m.Network.Tolerant {
		return nil
	}
	population, _ := formula.Parse(m.Population) // without one, it has no names
	return &table.Tolerance{Selecting: population.Names(), Codes: m.Network.MissingCodes(), Predicts: true, OpenLevels: m.Network.OpenLevels}
}

// DropOtherQuestions removes the questions on a variable's codes, decimal mark and unit, unless the inputs need it.
func DropOtherQuestions(r *table.Report, inputs []table.Variable) {
	r.Findings = slices.DeleteFunc(r.Findings, func(f table.Finding) bool {
		needs := func(v table.Variable) bool {
			return v.Name == f.Variable || v.Value != nil && slices.Contains(v.Value.Names(), f.Variable)
		}
		return (f.IsCoding || f.IsDoubt) && !slices.ContainsFunc(inputs, needs)
	})
}

// HasInvalid reports whether one of a row's inputs is invalid. Such a row gets no prediction: a model that accepts missing values would
// score the value as missing, although it may be the most extreme of all.
func HasInvalid(t *table.Table, inputs []table.Variable, row int) bool {
	for i := range inputs {
		if table.IsInvalid(t.Columns[inputs[i].Name][row]) {
			return true
		}
	}
	return false
}

// LacksAll reports whether a model has inputs, and a row has none of them.
func LacksAll(t *table.Table, inputs []string, row int) bool {
	return len(inputs) > 0 && !slices.ContainsFunc(inputs, func(name string) bool { return !IsLacking(t.Columns[name][row]) })
}

// IsLacking reports whether a model has no use for a value.
func IsLacking(x float64) bool { return math.IsNaN(x) && !table.IsUnlisted(x) }

// Predict is [fitted.Model.Predict] in bounded memory.
func Predict(m *fitted.Model, t *table.Table) []float64 {
	predictions := make([]float64, 0, t.Rows)
	for _, batch := range Batches(m, t) {
		predictions = append(predictions, m.Predict(batch)...)
	}
	return predictions
}

// Batches yields the parts of a table with their first rows, and at least one. A model holds all its columns and units for each row
// that it is given, so a wider model gets fewer rows.
func Batches(m *fitted.Model, t *table.Table) iter.Seq2[int, *table.Table] {
	const valuesPerBatch = 1 << 16

	width := 1 + len(m.Coefficients)
	if n := m.Network; n != nil {
		width += len(n.Columns) + len(n.Levels)
		for _, units := range n.Hidden {
			width += units
		}
	}
	size := max(16, valuesPerBatch/width)

	return func(yield func(int, *table.Table) bool) {
		for first := 0; first == 0 || first < t.Rows; first += size {
			batch := &table.Table{Dictionary: t.Dictionary, Rows: min(size, t.Rows-first), Columns: map[string][]float64{}}
			for name, column := range t.Columns {
				batch.Columns[name] = column[first : first+batch.Rows]
			}
			if !yield(first, batch) {
				return
			}
		}
	}
}
