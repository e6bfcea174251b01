package nnet

import (
	"maps"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
	"consilium/model/table"
)

// This file decides which levels of an input share a column. The stored weights of a running study depend on that, so a later release
// must decide alike.

// Coding has what the options ordered, merged and merged_by say about the levels of one input. Each list may be nil.
type Coding struct {
	Order  []int // a rare one of these levels joins the nearest that has enough patients
	Merged []int // the reference level, and then those that count as it

	MergedBy []string // the inputs that tell the merged levels apart
}

// IsPlain reports whether neither option names the input.
func (c Coding) IsPlain() bool { return c.Order == nil && c.Merged == nil }

// Merges reports whether a level counts as the reference however many patients it has.
func (c Coding) Merges(level int) bool { return slices.Index(c.Merged, level) > 0 }

// Relates reports whether the call says to which other levels a level is similar.
func (c Coding) Relates(level int) bool { return slices.Contains(c.Order, level) || c.Merges(level) }

// Reference returns the reference among the levels that are kept, or [design.NoColumn] if none can be.
func (c Coding) Reference(kept []bool) int {
	if c.Merged != nil && kept[c.Merged[0]] {
		return c.Merged[0]
	}
	for level, isKept := range kept {
		if isKept && !c.Merges(level) {
			return level
		}
	}
	return design.NoColumn
}

// Joins returns the level that a rare one joins, and any other level itself. Of two equally near neighbours it takes the earlier.
func (c Coding) Joins(level int, kept []bool) int {
	if kept[level] {
		return level
	}

	rank := slices.Index(c.Order, level)
	for distance := 1; rank >= 0 && distance < len(c.Order); distance++ {
		for _, near := range []int{rank - distance, rank + distance} {
			if 0 <= near && near < len(c.Order) && kept[c.Order[near]] {
				return c.Order[near]
			}
		}
	}
	return c.Reference(kept)
}

// Coding returns what the call says about the levels of an input.
func (n Network) Coding(input string) Coding {
	return Coding{Order: n.ordered[input], Merged: n.merged[input], MergedBy: n.mergedBy[input]}
}

// Recoded returns the network with columns only for what is kept of its inputs. keptOf marks the levels that have enough patients. A
// number counts as a single level.
func (n Network) Recoded(keptOf func(v *table.Variable) []bool) *Network {
	n.Design = n.Design.Recoded(func(v *table.Variable) []int {
		coding := n.Coding(v.Name)
		kept := keptOf(v)
		reference := coding.Reference(kept)

		columns := make([]int, len(kept))
		for level := range kept {
			columns[level] = coding.Joins(level, kept)
			if v.Levels != nil && columns[level] == reference || coding.Merges(columns[level]) {
				columns[level] = design.NoColumn
			}
		}
		return columns
	})
	n.shape.Inputs = len(n.Design.Columns)
	return &n
}

// AllLevels marks every level of a variable as kept.
func AllLevels(v *table.Variable) []bool { return slices.Repeat([]bool{true}, max(1, len(v.Levels))) }

// Unmerged returns the network in which an input has its merged levels back if all inputs that determine them are lost. A lost input frees
// only one other, since two that share a level with it share that level with each other too.
func (n Network) Unmerged(isLost func(input string) bool) *Network {
	n.merged = maps.Clone(n.merged)
	var spent []string
	stillBinds := func(input string) bool { return !isLost(input) || slices.Contains(spent, input) }

	for _, input := range slices.Sorted(maps.Keys(n.mergedBy)) {
		if by := n.mergedBy[input]; !isLost(input) && !slices.ContainsFunc(by, stillBinds) {
			delete(n.merged, input)
			spent = append(spent, by...)
		}
	}
	return &n
}

// In an exported network every column indicates one level, so that its readers need no rule on neighbours. A level that has shared a column
// gets a further one, with the same weights and scale, and the centre 0: w(a + b − m)/s = w(a − m)/s + wb/s.

// addJoinedToModel appends these columns to a model for new patients.
func (n Network) addJoinedToModel(f *fitted.Network) {
	joined, shared := n.Design.JoinedLevels()
	for i, c := range joined.FittedColumns() {
		f.Columns = append(f.Columns, fitted.Standardised{Column: c, SD: f.Columns[shared[i]].SD})
	}
	f.Weights = n.repeatWeights(f.Weights, shared)
}

// addJoinedToAnswer appends them to the network of an answer.
func (n Network) addJoinedToAnswer(f *result.Network) {
	joined, shared := n.Design.JoinedLevels()
	for i, name := range joined.Names() {
		f.Columns = append(f.Columns, name)
		f.Mean = append(f.Mean, 0)
		f.SD = append(f.SD, f.SD[shared[i]])
	}
	f.Weights = n.repeatWeights(f.Weights, shared)
}

// repeatWeights appends to each unit of the first layer its weights of some columns.
func (n Network) repeatWeights(weights []float64, columns []int) (wider []float64) {
	first := n.shape.Layers()[0]
	for unit := range slices.Chunk(weights[:first.End()], 1+first.Inputs) {
		wider = append(wider, unit...)
		for _, j := range columns {
			wider = append(wider, unit[1+j])
		}
	}
	return append(wider, weights[first.End():]...)
}
