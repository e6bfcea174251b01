package design

import (
	"slices"

	"consilium/model/table"
)

// This file lets several levels of a category share a column. It is for designs with treatment contrasts and without interactions.

// NoColumn stands for the reference level, for any level that counts as it, and for a variable that is left out.
const NoColumn = -1

// Recoded returns the design with other columns. columnsOf returns, for each level of a variable, the level whose column indicates it, or
// NoColumn. A number counts as the single level 0.
func (d *Design) Recoded(columnsOf func(v *table.Variable) []int) *Design {
	recoded := *d
	recoded.Columns = nil
	for j, c := range d.Columns {
		f := c.Factors[0]
		if j > 0 && d.Columns[j-1].Factors[0] == f {
			continue
		}

		columns := columnsOf(d.Factors[f].Variable)
		if c.IsLevel() {
			recoded.Columns = append(recoded.Columns, d.sharedIndicators(f, columns)...)
		} else if columns[0] != NoColumn {
			recoded.Columns = append(recoded.Columns, c)
		}
	}
	return &recoded
}

// sharedIndicators is [Design.Recoded] for the category that is factor f.
func (d *Design) sharedIndicators(f int, columns []int) (indicators []Column) {
	for level := range columns {
		if columns[level] != level {
			continue
		}

		c := Column{}.Times(d, f, level)
		for other, column := range columns {
			if column == level && other != level {
				c.joined = append(c.joined, other)
			}
		}
		indicators = append(indicators, c)
	}
	return indicators
}

// indicatesJoined reports whether a category's value is one of the further levels of a column.
func (c Column) indicatesJoined(value float64) bool {
	return slices.ContainsFunc(c.joined, func(level int) bool { return value == float64(level) })
}

// JoinedLevels returns a design with a column for each level that shares another's, and the indices of the shared columns.
func (d *Design) JoinedLevels() (joined *Design, shared []int) {
	joined = &Design{Factors: d.Factors}
	for j, c := range d.Columns {
		for _, level := range c.joined {
			joined.Columns = append(joined.Columns, Column{}.Times(d, c.Factors[0], level))
			shared = append(shared, j)
		}
	}
	return joined, shared
}
