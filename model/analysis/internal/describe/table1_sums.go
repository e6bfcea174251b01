package describe

import (
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/table"
)

// tableSums are the first two sums of a Table 1. The first, under keySums, holds the size of each group and then [SumsPerCell] values
// for each cell. The second, under keySquares, holds one value for each cell. Cells are ordered by variable, and within it by group.
type tableSums struct {
	sizes []float64 // patients in each group
	cells [][]cell  // by variable and group
}

// cell holds the sums of one variable in one group.
type cell struct {
	counts []float64 // of a categorical variable: the patients in each row of the table

	// Of a numeric variable:
	observed float64   // patients who have a value
	moments  []float64 // see [design.Moments]
	squares  float64   // the sum of the squared values, standardised by [cell.scale]; 0 before the second sum
}

// SumsPerCell returns the length of a cell in the first sum: a count for each level, or the count and the two moments of a numeric
// variable.
func SumsPerCell(v *table.Variable) int {
	if v.Levels == nil {
		return 3
	}
	return len(v.Levels)
}

// values returns the cell's part of the first sum.
func (c cell) values() []float64 {
	if c.counts != nil {
		return c.counts
	}
	return append([]float64{c.observed}, c.moments...)
}

// cellOf is the inverse of [cell.values].
func cellOf(v *table.Variable, values []float64) cell {
	if v.Levels != nil {
		return cell{counts: values}
	}
	return cell{observed: values[0], moments: values[1:]}
}

// sums decodes the state of a disclosable table.
func (t Table1) sums(state engine.State) tableSums {
	s := tableSums{sizes: state[keySums][:t.Groups()], cells: make([][]cell, len(t.Variables))}
	rest := state[keySums][t.Groups():]
	squares := state[keySquares]

	for i, v := range t.Variables {
		for g := range t.Groups() {
			c := cellOf(v, rest[:SumsPerCell(v)])
			rest = rest[SumsPerCell(v):]
			if squares != nil {
				c.squares = squares[i*t.Groups()+g]
			}
			s.cells[i] = append(s.cells[i], c)
		}
	}
	return s
}

// check returns an error if a count is negative or fractional, which no honest hospitals can cause.
func (s tableSums) check() error {
	counts := slices.Clone(s.sizes)
	for _, c := range slices.Concat(s.cells...) {
		counts = append(append(counts, c.observed), c.counts...)
	}
	return engine.CheckCounts(counts)
}

// observed returns the number of patients, in all groups, who have a value of a numeric variable.
func (s tableSums) observed(variable int) (n float64) {
	for _, c := range s.cells[variable] {
		n += c.observed
	}
	return n
}

// spans returns the declared range of a numeric variable, as package design takes it.
func spans(v *table.Variable) []design.Span {
	return []design.Span{design.SpanOf(v.Range[0], v.Range[1])}
}

// scale returns the mean and the mean absolute deviation of a numeric variable in the cell.
func (c cell) scale(v *table.Variable) design.Scale {
	return design.Scales(spans(v), c.moments, c.observed)[0]
}

// samples returns the size, mean and variance of a numeric variable in each group.
func (t Table1) samples(sums tableSums, variable int) (samples []SampleMoments) {
	for _, c := range sums.cells[variable] {
		scale := c.scale(t.Variables[variable])
		s := SampleMoments{N: c.observed, Variance: c.squares * scale.Spread * scale.Spread / (c.observed - 1)}
		if c.observed > 0 {
			s.Mean = scale.Center
		}
		samples = append(samples, s)
	}
	return samples
}

// firstStep sums the size of each group and the cells, and starts the search for the quartiles.
func (t Table1) firstStep() engine.Step {
	s := engine.Step{Len: t.Groups()}
	for _, v := range t.Variables {
		s.Len += SumsPerCell(v) * t.Groups()
	}

	s.Local = func(rows *table.Table) (part []float64) {
		for g := range t.Groups() {
			part = append(part, float64(t.localSize(rows, g)))
		}
		for _, v := range t.Variables {
			for g := range t.Groups() {
				part = append(part, t.localCell(rows, v, g).values()...)
			}
		}
		return part
	}
	s.Apply = func(state engine.State, sum []float64) (engine.State, error) {
		state = state.With(keySums, sum...)
		return t.Quartiles(state).Start(state), t.sums(state).check()
	}

	return s
}

// localSize counts this hospital's patients in a group.
func (t Table1) localSize(rows *table.Table, group int) (n int) {
	if t.By == nil {
		return rows.Rows
	}
	for _, x := range rows.Columns[t.By.Name] {
		if x == float64(group) {
			n++
		}
	}
	return n
}

// localCell returns this hospital's sums of a variable in a group.
func (t Table1) localCell(rows *table.Table, v *table.Variable, group int) cell {
	if v.Levels == nil {
		values := t.observed(rows, v, group)
		return cell{observed: float64(len(values)), moments: design.Moments(spans(v), design.AsColumn(values))}
	}

	// A variable that is shown for all patients only has them all in its first cell.
	c := cell{counts: make([]float64, len(v.Levels))}
	if t.overallOnly[v.Name] {
		if group > 0 {
			return c
		}
		group = t.overall()
	}

	for _, level := range t.observed(rows, v, group) {
		c.counts[t.rowOf(v, int(level))]++
	}
	return c
}

// squaresStep sums the squared deviations from each cell's mean. The cells of categorical variables stay 0.
func (t Table1) squaresStep(state engine.State) engine.Step {
	length := len(t.Variables) * t.Groups()
	return engine.Store(keySquares, length, func(rows *table.Table) []float64 {
		sums := t.sums(state)
		part := make([]float64, length)
		for i, v := range t.Variables {
			if v.Levels != nil {
				continue
			}
			for g, c := range sums.cells[i] {
				scale := c.scale(v)
				for _, x := range t.observed(rows, v, g) {
					part[i*t.Groups()+g] += scale.Standardise(x) * scale.Standardise(x)
				}
			}
		}
		return part
	})
}
