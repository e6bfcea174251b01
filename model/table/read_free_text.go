package table

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model/formula"
)

// Free text, such as a clinical note, is stored as a file variable is: the column holds indices into Table.Files, which has the texts
// in place of paths. Whatever refuses a file variable therefore refuses free text, and only a program reads it.

// setText makes v a variable of free text.
func (v *Variable) setText(f variableFile) error {
	if f.Range != nil || f.Levels != nil || f.Codes != nil || f.Step != nil || f.File != nil || f.Identifier || f.Value != "" {
		return errors.New("text: free text cannot have a range, levels, codes, step, file, identifier or value")
	}
	// An empty File that is not nil makes it a file variable without extensions.
	v.Text = true
	v.File = []string{}
	return nil
}

// readTexts fills the column of a variable of free text. Of a patient's merged rows it takes the first that has a text.
func (o *loader) readTexts(t *target, rows int) {
	values := slices.Repeat([]float64{math.NaN()}, rows)
	t.column = formula.Column{Values: values}
	if t.expr != nil {
		o.report.decide(t.name, fmt.Sprintf("is free text, so column.%s in table.toml has to be the name of a column", t.name))
	}
	if t.plain == nil {
		return
	}

	var texts []string
	for _, c := range o.fileCells(t.plain) {
		if math.IsNaN(values[c.row]) {
			values[c.row] = float64(len(texts))
			texts = append(texts, strings.ToValidUTF8(c.text, "\uFFFD"))
		}
	}

	if o.files == nil {
		o.files = map[string][]string{}
	}
	o.files[t.name] = texts
	o.report.missing(t.name, values)
}
