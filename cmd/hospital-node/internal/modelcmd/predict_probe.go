package modelcmd

import (
	"math"
	"slices"

	"consilium/model/table"
	"consilium/node/trainer"
)

// A program in the general form does not name its inputs, and gets an invalid value as a missing one. This file finds out by trial whether
// such a value matters. It does not if both ends of its range, or all levels, give the same prediction as the gap.

// sameWithin is the relative difference up to which predictions are equal. A row's place in a batch can change the last bits of a float32.
const sameWithin = 1e-6

// probe is a table with variants of the rows that have an invalid value.
type probe struct {
	*table.Table
	origins []int // the original row of each; the first of its variants is that row itself
}

// newProbe replaces each invalid value by itself, so that two cannot cancel, and then all of a row together, in case they interact.
func (p *newPatients) newProbe() *probe {
	variants := &probe{Table: table.Empty(p.Dictionary)}
	variants.Files = p.Files

	for row := range p.Rows {
		invalid := slices.DeleteFunc(slices.Clone(p.inputs), func(v table.Variable) bool { return !table.IsInvalid(p.Columns[v.Name][row]) })
		hasNoTrial := func(v table.Variable) bool { return v.File != nil || v.Identifier }
		if len(invalid) == 0 || slices.ContainsFunc(invalid, hasNoTrial) {
			continue
		}

		variants.add(p.Table, row, 0)
		longest := 0
		for _, v := range invalid {
			count := max(len(v.Levels), len(v.Range))
			longest = max(longest, count)
			for k := range count {
				variants.add(p.Table, row, k, v)
			}
		}
		for k := 0; k < longest && len(invalid) > 1; k++ {
			variants.add(p.Table, row, k, invalid...)
		}
	}
	return variants
}

// add appends a row of t in which some variables have their k-th level, or the k-th end of their range, counted cyclically.
func (p *probe) add(t *table.Table, row, k int, replaced ...table.Variable) {
	for name, column := range t.Columns {
		p.Columns[name] = append(p.Columns[name], column[row])
	}
	for _, v := range replaced {
		value := v.Range[k%len(v.Range)]
		if v.Levels != nil {
			value = float64(k % len(v.Levels))
		}
		p.Columns[v.Name][p.Rows] = value
	}

	p.Rows++
	p.origins = append(p.origins, row)
}

// findUnaffected marks the rows whose invalid values do not enter their predictions. It calls predict at most once.
func (p *newPatients) findUnaffected(predict func(*table.Table) (trainer.Predictions, error)) error {
	variants := p.newProbe()
	if variants.Rows == 0 {
		return nil
	}
	found, err := predict(variants.Table)
	if err != nil {
		return err
	}

	p.unaffected = map[int]bool{}
	outputs := append([][]float64{found.Values}, found.Probabilities...)
	withGap := 0
	for i, row := range variants.origins {
		if i == 0 || row != variants.origins[i-1] {
			withGap = i
			p.unaffected[row] = true
		}
		for _, output := range outputs {
			if !(math.Abs(output[i]-output[withGap]) <= sameWithin*math.Abs(output[withGap])) {
				p.unaffected[row] = false
			}
		}
	}
	return nil
}
