package modelcmd

import (
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/fitted"
	"consilium/model/outofrange"
	"consilium/model/table"
)

// This file marks the inputs that a tolerant or a private network replaces.

func (p *newPatients) markReplaced(model *fitted.Model) {
	p.replaced = map[string][]bool{}
	p.anyReplaced = make([]bool, p.Rows)
	n := model.Network
	for _, v := range p.inputs {
		for row, fate := range p.Replaced[v.Name] {
			if fate != table.Valid {
				p.mark(v.Name, row)
			}
		}
		for _, level := range n.Joined[v.Name] {
			joined := float64(slices.Index(v.Levels, level))
			for row, x := range p.Columns[v.Name] {
				if x == joined {
					p.mark(v.Name, row)
				}
			}
		}
	}

	for input, row := range model.CutOff(p.Table) {
		p.mark(input, row)
	}
	p.markUntoldLevels(model)
}

func (p *newPatients) mark(input string, row int) {
	if p.replaced[input] == nil {
		p.replaced[input] = make([]bool, p.Rows)
	}
	p.replaced[input][row] = true
	p.anyReplaced[row] = true
}

// isReplaced reports whether a row has a replaced value or a joined level.
func (p *newPatients) isReplaced(row int) bool { return p.anyReplaced[row] }

// replacedRows is the test for [newPatients.inputsWhere] of whether an input was replaced.
func (p *newPatients) replacedRows(input string) func(row int) bool {
	marks := p.replaced[input]
	if marks == nil {
		return nil
	}
	return func(row int) bool { return marks[row] }
}

// describeReplaced counts the predictions of such rows, in all and for each input. It returns "" if there are none.
func (p *newPatients) describeReplaced(predictions []float64) string {
	countScored := func(marks []bool) (rows int) {
		for row, isMarked := range marks {
			if isMarked && !math.IsNaN(predictions[row]) {
				rows++
			}
		}
		return rows
	}

	var counts []string
	for _, v := range p.inputs {
		if rows := countScored(p.replaced[v.Name]); rows > 0 {
			counts = append(counts, fmt.Sprintf("%s in %s", v.Name, words.Thousands(rows)))
		}
	}
	if counts == nil {
		return ""
	}

	text := fmt.Sprintf("The column replaced marks %s of %s with a value that the model has not learned: %s. The true outcome may be "+
		"more extreme than predicted.", words.Thousands(countScored(p.anyReplaced)), words.Count(p.Rows, "row"), words.And(counts))

	if suspects := outofrange.Suspects(p.Table, nil); suspects != nil {
		text += fmt.Sprintf(" Check whether the file has another unit, language or column for %s.", words.And(suspects))
	}
	return text
}
