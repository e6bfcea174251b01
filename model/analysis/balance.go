package analysis

import (
	"math"
	"slices"

	"consilium/model/table"
)

// balanced is a Table 1 that also says how similar the groups are with weights.
type balanced struct {
	tableOne
	spec  *Spec
	exact bool
}

// Balance is a number, or a level of a category, without weights and with them.
type Balance struct {
	Variable string `json:"variable"`
	Level    string `json:"level,omitempty"`
	Before   Means  `json:"before"`
	After    Means  `json:"after"`
}

// Means are those of the groups. Those of a level are its shares.
type Means struct {
	Mean []Number `json:"mean"`
	// SMD is the difference of two groups in standard deviations, which are those without weights (Austin, Stuart 2015,
	// Statistics in Medicine 34, 3661). It is missing where there are not two groups.
	SMD *Number `json:"smd,omitempty"`
}

// item is a number, or a level other than the first.
type item struct {
	variable int
	level    int // -1 for a number
}

// items returns the items that can be shown. It leaves out those in which few patients have most of the weight.
func (b balanced) items(state State) (shown tableOne, list []item) {
	shown = b.disclosable(state)
	weak := b.spec.dominatedGroups(state, b.exact)
	for i, v := range shown.variables {
		if shown.overall[v.Name] || slices.ContainsFunc(weak, func(g group) bool { return g.isOf(v) }) {
			continue
		}
		if v.Levels == nil {
			list = append(list, item{i, -1})
			continue
		}
		for level := range v.Levels[1:] {
			list = append(list, item{i, 1 + level})
		}
	}
	return shown, list
}

// Step puts two weighted sums for each item and group before the table's first step.
func (b balanced) Step(state State) Step {
	plain := b.tableOne.Step(state)
	if state["balance"] != nil {
		return plain
	}

	shown, items := b.items(state)
	if len(items) == 0 {
		return plain.then(func(state State) State { return state.with("balance", []float64{}...) })
	}

	sums := store("balance", 2*len(items)*shown.groups(), func(rows *table.Table) []float64 { return weightedSums(shown, items, rows) })
	return concat(sums, plain)
}

// weightedSums returns, for each item and group, the weight of the patients who have a value and the weighted sum of the values.
func weightedSums(shown tableOne, items []item, rows *table.Table) (part []float64) {
	weights := weightsOf(rows)
	for _, it := range items {
		v := shown.variables[it.variable]
		sums, s := make([]float64, 2*shown.groups()), spanOf(v.Range[0], v.Range[1])
		for row, x := range rows.Columns[v.Name] {
			if x != x {
				continue
			}
			if it.level < 0 {
				x = (x - s.middle) / s.half
			} else {
				x = indicator(slices.Contains(shown.mergedLevels[v.Name][it.level], int(x)))
			}
			g := 0
			if shown.by != nil {
				g = int(rows.Columns[shown.by.Name][row])
			}
			sums[2*g] += weights[row]
			sums[2*g+1] += weights[row] * x
		}
		part = append(part, sums...)
	}
	return part
}

func (b balanced) Result(state State) Answer {
	a := b.tableOne.Result(state)
	shown, items := b.items(state)
	for i, it := range items {
		v := shown.variables[it.variable]
		samples, line, s := shown.itemIn(state, it), Balance{Variable: v.Name}, spanOf(v.Range[0], v.Range[1])
		if it.level >= 0 {
			line.Level, s = v.Levels[it.level], span{0, 1}
		}
		for g, own := range samples {
			sums := state["balance"][2*(i*shown.groups()+g):]
			line.Before.Mean = append(line.Before.Mean, Number(own.mean))
			line.After.Mean = append(line.After.Mean, Number(s.middle+s.half*sums[1]/sums[0]))
		}
		for _, m := range []*Means{&line.Before, &line.After} {
			if len(samples) == 2 {
				smd := (m.Mean[1] - m.Mean[0]) / Number(math.Sqrt((samples[0].variance+samples[1].variance)/2))
				m.SMD = &smd
			}
		}
		a.Balance = append(a.Balance, line)
	}
	return a
}

// itemIn returns the samples of an item in the groups. A level is 1 in patients who have it, and 0 in the others.
func (b tableOne) itemIn(state State, it item) []sampleMoments {
	if it.level < 0 {
		return b.samples(state, it.variable)
	}
	var samples []sampleMoments
	for g := range b.groups() {
		counts := b.sums(state, it.variable, g)
		n, share := sumOf(counts), counts[it.level]/sumOf(counts)
		samples = append(samples, sampleMoments{n, share, share * (1 - share) * n / (n - 1)})
	}
	return samples
}
