package modelcmd

import (
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/fitted"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// This file finds the predictions of a tolerant network that are in doubt because several levels share a column.

// markUntoldLevels marks the rows at a merged level that lack an input which tells that level from the others. The gap is filled with a
// typical value, so such a patient may get the risk of another level.
func (p *newPatients) markUntoldLevels(model *fitted.Model) {
	call, _ := nnetcall.Read(model.Question)
	lists := call.Lists()
	for _, v := range p.inputs {
		// A study that has given up the other inputs has given these levels their columns back.
		merged := slices.DeleteFunc(slices.Clone(lists[nnetcall.Merged][v.Name]), func(level string) bool {
			return columnOf(model.Network, v.Name, level) >= 0
		})
		if len(merged) < 2 {
			continue
		}

		for _, other := range lists[nnetcall.MergedBy][v.Name] {
			for row, x := range p.Columns[other] {
				if math.IsNaN(x) && hasLevel(v, p.Columns[v.Name][row], merged) {
					p.mark(v.Name, row)
				}
			}
		}
	}
}

// receivingWarnings names, for each input, the levels of the new patients that others have joined in the training. A level joins another
// if fewer than three hospitals have it, however many patients these have, and no file has their number.
func (p *newPatients) receivingWarnings(n *fitted.Network) (warnings []string) {
	for _, v := range p.inputs {
		var receiving, joined []string
		for _, level := range n.Joined[v.Name] {
			for _, receiver := range receiversOf(n, v, level) {
				if slices.Contains(p.Columns[v.Name], float64(slices.Index(v.Levels, receiver))) {
					receiving = words.Add(receiving, receiver)
					joined = words.Add(joined, level)
				}
			}
		}
		if receiving == nil {
			continue
		}

		rows := table.CountValues(p.Columns[v.Name], func(x float64) bool { return hasLevel(v, x, receiving) })
		warnings = append(warnings, fmt.Sprintf("The predictions of %s with %s = %s also rest on the study's patients with %s, which too few "+
			"hospitals or patients had. They are biased if those patients were many, and differed in their outcome.",
			words.Count(rows, "row"), v.Name, words.Or(receiving), words.Or(joined)))
	}
	return warnings
}

// receiversOf returns the levels whose weights a joined level has: a neighbour, or else all that have no column.
func receiversOf(n *fitted.Network, v table.Variable, joined string) []string {
	own := columnOf(n, v.Name, joined)
	weights := n.Layers()[0].Weights
	return slices.DeleteFunc(slices.Clone(v.Levels), func(level string) bool {
		column := columnOf(n, v.Name, level)
		switch {
		case slices.Contains(n.Joined[v.Name], level):
			return true
		case own < 0 || column < 0:
			return own != column
		}
		return slices.ContainsFunc(weights, func(unit []float64) bool { return unit[own] != unit[column] })
	})
}

// columnOf returns the index of the column that indicates a level, or −1.
func columnOf(n *fitted.Network, variable, level string) int {
	return slices.IndexFunc(n.Columns, func(c fitted.Standardised) bool {
		return c.Factors[0] == fitted.Factor{Variable: variable, Level: level}
	})
}

// hasLevel reports whether a value of a variable is one of some levels.
func hasLevel(v table.Variable, x float64, levels []string) bool {
	return v.Levels != nil && !math.IsNaN(x) && slices.Contains(levels, v.Levels[int(x)])
}
