package curve

import (
	"fmt"

	"consilium/internal/base/words"
)

// This file has the two tables that a report may show for a classifier: its calibration, or its confusion matrix.

// Group is a row of a calibration table: test examples to which a model gives similar probabilities.
type Group struct {
	Examples  int     `json:"examples"`
	Events    int     `json:"events"`    // examples with label 1
	Predicted float64 `json:"predicted"` // their mean probability of it
}

// Confusion is a confusion matrix.
type Confusion struct {
	Classes []string `json:"classes"`
	Counts  [][]*int `json:"counts"` // by label, then by predicted class; nil for a cell that was too small to be revealed
}

// table is shown in a terminal and on a page. Each row begins with its name.
type table struct {
	Caption string
	Head    []string
	Rows    [][]string
	Note    string
}

// groupTable returns the calibration or the confusion matrix of the result, or nil if it has neither.
func (r Report) groupTable() *table {
	switch {
	case r.Confusion != nil:
		return r.Confusion.table()
	case len(r.Calibration) == 0:
		return nil
	}

	t := &table{
		Caption: "Predicted and observed risk, in groups of similar predictions",
		Head:    []string{"predicted", "observed", "test examples"},
	}
	for i, g := range r.Calibration {
		observed := float64(g.Events) / float64(g.Examples)
		t.Rows = append(t.Rows, []string{fmt.Sprint("group ", i+1), percent(g.Predicted), percent(observed), words.Thousands(g.Examples)})
	}
	return t
}

func percent(share float64) string { return fmt.Sprintf("%.1f %%", 100*share) }

func (c *Confusion) table() *table {
	t := &table{Caption: "Test examples by their true class (rows) and the predicted one (columns)", Head: c.Classes}
	for i, counts := range c.Counts[:min(len(c.Counts), len(c.Classes))] {
		row := []string{c.Classes[i]}
		for _, count := range counts {
			if count != nil {
				row = append(row, words.Thousands(*count))
			} else {
				row = append(row, none)
				t.Note = "A dash hides a count that rests on too few examples or hospitals. It need not be 0."
			}
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}
