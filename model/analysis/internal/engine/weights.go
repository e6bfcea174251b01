package engine

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// WeightName is the name of the column that holds the patients' weights, in the rows of a weighted analysis.
const WeightName = "(weight)"

// WeightsOf returns how many patients each row counts for: one, where there are no weights.
func WeightsOf(rows *table.Table) []float64 {
	if weights := rows.Columns[WeightName]; weights != nil {
		return weights
	}
	return slices.Repeat([]float64{1}, rows.Rows)
}

// WeightedGroup is a group in which no patient may have more than a tenth of the weight.
//
// A number separates the patients with its usual value from the others, and one patient could dominate either side. So a number
// is checked twice: in the patients who differ from the value that most patients have, and in those who differ from the value that
// has most weight.
type WeightedGroup struct {
	Group
	byWeight bool
}

// WeightedGroups returns the groups whose weights are checked: all patients, those at each level, and those that numbers separate.
func (spec *Spec) WeightedGroups(state State) []WeightedGroup {
	all := []WeightedGroup{{}}
	var ofNumbers []WeightedGroup
	for _, g := range spec.Groups {
		switch {
		case g.Inner && !spec.innerCounted(state):
			// A study that an earlier release began stores its weights by index, without these groups.
		case g.Number == nil:
			all = append(all, WeightedGroup{Group: g})
		case g.Interval != nil && g.Interval.isInner():
			ofNumbers = append(ofNumbers, WeightedGroup{Group: g})
		case !g.Clusters:
			ofNumbers = append(ofNumbers, WeightedGroup{Group: g}, WeightedGroup{Group: g, byWeight: true})
		}
	}

	if len(state.Part(KeyWeighting)[KeyLargest]) == len(all) { // release 0.2.0 began this study, and checked levels only
		return all
	}
	return append(all, ofNumbers...)
}

// DominatedGroups returns the groups in which one patient has more than a tenth of the weight.
func (spec *Spec) DominatedGroups(state State) (groups []Group) {
	own := state.Part(KeyWeighting)
	for i, g := range spec.WeightedGroups(state) {
		// Sizes are in units of the group's largest weight, so a size below ten means that this weight is more than a tenth.
		if own[KeySizes] != nil && own[KeyLargest][i] > 0 && num.Sum(disclosure.SizeAt(own[KeySizes], i)) < disclosure.FewestPatients {
			groups = append(groups, g.Group)
		}
	}
	return groups
}

// Patients returns this hospital's patients of the group.
func (g WeightedGroup) Patients(rows *table.Table) *table.Table {
	if g.Number == nil {
		return rows.Select(func(row int) bool { return g.has(rows, row) })
	}

	values := rows.Columns[g.Number.Name]
	some := rows.Select(func(row int) bool { return g.has(rows, row) && !math.IsNaN(values[row]) })
	if some.Rows == 0 || g.Interval != nil && g.Interval.isInner() {
		return some
	}

	values = some.Columns[g.Number.Name]
	weights := slices.Repeat([]float64{1}, some.Rows)
	tolerance := 0.0
	if g.byWeight {
		weights = WeightsOf(some)
	}
	usual := weightedMode(values, weights)
	if g.Number.Value != nil {
		usual = weightedMedian(values, weights)
		tolerance = farFromUsual * (g.Number.Range[1] - g.Number.Range[0])
	}
	return some.Select(func(row int) bool { return math.Abs(values[row]-usual) > tolerance })
}

// weightedMode returns the value with the largest total weight.
func weightedMode(values, weights []float64) float64 {
	totals := map[float64]float64{}
	mode := values[0]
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

	rest := num.Sum(weights) / 2
	for _, i := range order {
		if rest -= weights[i]; rest < 0 {
			return values[i]
		}
	}
	return values[order[len(order)-1]]
}
