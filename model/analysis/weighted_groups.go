package analysis

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/disclosure"
	"consilium/model/table"
)

// weightedGroup is a group in which no patient may have more than a tenth of the weight.
//
// A number separates the patients with its usual value from the others, and one patient could dominate either side. So a number
// is checked twice: in the patients who differ from the value that most patients have, and in those who differ from the value that
// has most weight.
type weightedGroup struct {
	group
	byWeight bool
}

// weightedGroups returns the groups whose weights are checked: all patients, those at each level, and those that numbers separate.
func (spec *Spec) weightedGroups(state State, exact bool) []weightedGroup {
	all := []weightedGroup{{}}
	if exact {
		return all
	}

	var ofNumbers []weightedGroup
	for _, g := range spec.groups {
		switch {
		case g.number == nil:
			all = append(all, weightedGroup{group: g})
		case g.interval != nil && g.interval.isInner():
			ofNumbers = append(ofNumbers, weightedGroup{group: g})
		case !g.clusters:
			ofNumbers = append(ofNumbers, weightedGroup{group: g}, weightedGroup{group: g, byWeight: true})
		}
	}

	if len(state.part("weighting")["largest"]) == len(all) { // release 0.2.0 began this study, and checked levels only
		return all
	}
	return append(all, ofNumbers...)
}

// dominatedGroups returns the groups in which one patient has more than a tenth of the weight.
func (spec *Spec) dominatedGroups(state State, exact bool) (groups []group) {
	own := state.part("weighting")
	for i, g := range spec.weightedGroups(state, exact) {
		if own["sizes"] != nil && own["largest"][i] > 0 && sumOf(disclosure.SizeAt(own["sizes"], i)) < disclosure.FewestPatients {
			groups = append(groups, g.group)
		}
	}
	return groups
}

// patients returns this hospital's patients of the group.
func (g weightedGroup) patients(rows *table.Table) *table.Table {
	if g.number == nil {
		return rows.Select(func(row int) bool { return g.has(rows, row) })
	}

	values := rows.Columns[g.number.Name]
	some := rows.Select(func(row int) bool { return g.has(rows, row) && !math.IsNaN(values[row]) })
	if some.Rows == 0 || g.interval != nil && g.interval.isInner() {
		return some
	}

	values = some.Columns[g.number.Name]
	weights, tolerance := slices.Repeat([]float64{1}, some.Rows), 0.0
	if g.byWeight {
		weights = weightsOf(some)
	}
	usual := weightedMode(values, weights)
	if g.number.Value != nil {
		usual, tolerance = weightedMedian(values, weights), farFromUsual*(g.number.Range[1]-g.number.Range[0])
	}
	return some.Select(func(row int) bool { return math.Abs(values[row]-usual) > tolerance })
}

// weightedMode returns the value with the largest total weight.
func weightedMode(values, weights []float64) float64 {
	totals, mode := map[float64]float64{}, values[0]
	for i, x := range values {
		if totals[x] += weights[i]; totals[x] > totals[mode] {
			mode = x
		}
	}
	return mode
}

// weightedMedian returns the smallest value up to which more than half of the weight lies.
func weightedMedian(values, weights []float64) float64 {
	order := make([]int, len(values))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(values[a], values[b]) })

	rest := sumOf(weights) / 2
	for _, i := range order {
		if rest -= weights[i]; rest < 0 {
			return values[i]
		}
	}
	return values[order[len(order)-1]]
}

func (g group) isEverybody() bool { return g.levels == nil && g.number == nil }

// isOf reports whether the group belongs to a variable.
func (g group) isOf(v *table.Variable) bool { return !g.isEverybody() && g.variable().Name == v.Name }
