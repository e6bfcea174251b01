package modelcmd

import (
	"context"
	"math"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/account"
	"consilium/internal/base/durable"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/trainer"
)

// This file writes the predictions beside the rows of the file, and into the report.

const boundLow, boundHigh = "bound_low", "bound_high"

func predictionColumns(p trainer.Predictions) []table.NewColumn {
	columns := []table.NewColumn{{Name: "prediction", Values: p.Values, Levels: p.Classes}}
	for i, class := range p.Classes {
		columns = append(columns, table.NewColumn{Name: "probability_" + class, Values: p.Probabilities[i]})
	}
	return columns
}

// write adds the marks of changed inputs to some columns, and writes the rows to a file, or else to standard output. The columns are
// those of [predictionColumns], and perhaps the two bounds.
func (r *predictReport) write(ctx context.Context, a *cli.App, file string, patients *newPatients, columns []table.NewColumn) error {
	marks := &marker{patients: patients, predictions: columns[0].Values, lists: a.JSON}
	if a.JSON {
		r.list(patients.layout, columns)
	}
	if patients.unclipped != nil {
		r.Clipped = marks.addFlag("clipped", patients.isClipped)
	}
	if patients.replaced != nil {
		r.Replaced = marks.addFlag("replaced", patients.isReplaced)
		r.ReplacedInputs = marks.addNames("replaced_inputs", patients.inputsWhere(patients.replacedRows))
	}
	if patients.fillsGaps {
		r.Filled = marks.addNames("filled", patients.inputsWhere(patients.filledRows))
	}
	if a.JSON && file == "" {
		return nil
	}

	pieces, err := patients.layout.ExtendForSpreadsheet(slices.Concat(columns, marks.columns)...)
	if err != nil {
		return err
	}
	if file != "" {
		return account.Do(file, func() error { return durable.File{Name: file, Stream: pieces}.WriteThrough(0o600) })
	}
	for piece := range pieces {
		if err := ctx.Err(); err != nil {
			return err
		}
		a.PrintVerbatim(string(piece))
	}
	return nil
}

// list enters the predictions into the report, one for each row of the file.
func (r *predictReport) list(layout *table.Layout, columns []table.NewColumn) {
	listed := make([][]analysis.Number, len(columns))
	for i, c := range columns {
		listed[i] = make([]analysis.Number, 0, len(c.Values))
		for row := range layout.Rows {
			x := math.NaN()
			if row >= 0 {
				x = c.Values[row]
			}
			listed[i] = append(listed[i], analysis.Number(x))
		}
	}

	r.Predictions = listed[0]
	r.Probabilities = listed[1 : 1+len(r.Levels)]
	if bounds := listed[1+len(r.Levels):]; len(bounds) > 0 {
		r.Low, r.High = bounds[0], bounds[1]
	}
}

// marker makes the columns that say what was changed for a prediction. A row without a prediction has no marks.
type marker struct {
	patients    *newPatients
	predictions []float64
	lists       bool // its methods also return the marks, for each row of the file
	columns     []table.NewColumn
}

func (m *marker) isScored(row int) bool { return row >= 0 && !math.IsNaN(m.predictions[row]) }

// addFlag adds a column of no and yes.
func (m *marker) addFlag(name string, is func(row int) bool) (listed []bool) {
	m.columns = append(m.columns, table.NewColumn{Name: name, Text: func(row int) string {
		if m.isScored(row) && is(row) {
			return "yes"
		}
		return "no"
	}})
	if !m.lists {
		return nil
	}

	for row := range m.patients.layout.Rows {
		listed = append(listed, m.isScored(row) && is(row))
	}
	return listed
}

// addNames adds a column with the names of some inputs.
func (m *marker) addNames(name string, inputs func(row int) []string) (listed [][]string) {
	ofRow := func(row int) []string {
		if !m.isScored(row) {
			return []string{}
		}
		return inputs(row)
	}
	m.columns = append(m.columns, table.NewColumn{Name: name, Text: func(row int) string { return strings.Join(ofRow(row), ", ") }})
	if !m.lists {
		return nil
	}

	for row := range m.patients.layout.Rows {
		listed = append(listed, ofRow(row))
	}
	return listed
}
