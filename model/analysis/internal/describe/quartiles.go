package describe

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"consilium/model"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// quartileRanks returns the ranks of the two order statistics between which quartile 1, 2 or 3 of n values lies, and the weight of the
// upper one. It is R's default, type 7 (Hyndman, Fan 1996, The American Statistician 50, 361).
func quartileRanks(n float64, quartile int) (lower, upper, weight float64) {
	rank := float64((n-1)*float64(quartile)) / 4
	lower = math.Floor(rank)
	return lower, math.Ceil(rank), rank - lower
}

// Quartiles returns the search for the quartiles of all numeric variables, in each group and overall.
func (t Table1) Quartiles(state engine.State) QuantileSearch {
	q := QuantileSearch{ValuesOf: t.rankedValues}
	addSample := func(v *table.Variable, group int, n float64) {
		for quartile := 1; quartile <= 3; quartile++ {
			lower, upper, _ := quartileRanks(n, quartile)
			q.Searches = append(q.Searches, OrderStatistic{v, group, lower}, OrderStatistic{v, group, upper})
		}
	}

	sums := t.sums(state)
	for i, v := range t.Variables {
		if v.Levels != nil {
			continue
		}
		for g, c := range sums.cells[i] {
			addSample(v, g, c.observed)
		}
		addSample(v, t.overall(), sums.observed(i))
	}

	return q
}

// quartiles returns the three quartiles of a variable's n values in a group, once the search of [Table1.Quartiles] has ended.
func (q QuantileSearch) quartiles(state engine.State, v *table.Variable, group int, n float64) (quartiles [3]result.Number) {
	if n == 0 {
		return [3]result.Number{engine.Undefined, engine.Undefined, engine.Undefined}
	}

	first := slices.IndexFunc(q.Searches, func(o OrderStatistic) bool { return o.Variable == v && o.Group == group })
	for i := range quartiles {
		_, _, weight := quartileRanks(n, i+1)
		lower := q.Value(state, first+2*i)
		upper := q.Value(state, first+2*i+1)
		quartiles[i] = result.Number(num.Tidy(lower + weight*(upper-lower)))
	}
	return quartiles
}

// rankedValues is [QuantileSearch.ValuesOf] for the quartiles. The values are swapped first, once for each variable.
func (t Table1) rankedValues(rows *table.Table) func(OrderStatistic) []float64 {
	swappedBy := map[string]*table.Table{}
	return func(o OrderStatistic) []float64 {
		name := o.Variable.Name
		if swappedBy[name] == nil {
			swappedBy[name] = swapped(rows, name)
		}
		return t.observed(swappedBy[name], o.Variable, o.Group)
	}
}

// swapped returns a table in which values are permuted within runs of at least MinRows neighbours (data swapping: Dalenius, Reiss
// 1982, Journal of Statistical Planning and Inference 6, 73). Otherwise the histograms would reveal the group of a patient who is
// alone in a bin. The overall quartiles do not change, and the quartiles of groups hardly do.
func swapped(rows *table.Table, name string) *table.Table {
	values := slices.Clone(rows.Columns[name])
	var order []int
	for i, x := range values {
		if !math.IsNaN(x) {
			order = append(order, i)
		}
	}

	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(rows.Columns[name][i], rows.Columns[name][j]) })
	for len(order) > 0 {
		// The last run takes all that remain, so that none is shorter than MinRows.
		run := order
		if len(order) >= 2*engine.MinRows {
			run = order[:engine.MinRows]
		}
		shuffled := slices.Clone(run)
		slices.SortFunc(shuffled, func(i, j int) int { return cmp.Compare(shuffleKey(rows, i), shuffleKey(rows, j)) })
		for k, i := range run {
			values[shuffled[k]] = rows.Columns[name][i]
		}
		order = order[len(run):]
	}

	same := *rows
	same.Columns = maps.Clone(rows.Columns)
	same.Columns[name] = values
	return &same
}

// shuffleKey returns a pseudorandom key of a patient that does not depend on the other rows.
func shuffleKey(rows *table.Table, row int) uint64 {
	if rows.Patients != nil {
		row = int(rows.Patients[row])
	}
	return model.SplitMix64(0, uint64(row))
}
