package describe

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// balanced is a Table 1 that also gives the covariate balance before and after weighting.
type balanced struct {
	Table1
	spec  *engine.Spec
	exact bool
}

// item is a number, or a level other than the first.
type item struct {
	variable int
	level    int // -1 for a number
}

// items returns the items that can be shown. It leaves out those in which few patients have most of the weight.
func (b balanced) items(state engine.State) (shown Table1, list []item) {
	shown = b.disclosable(state)
	weak := b.spec.DominatedGroups(state, b.exact)
	for i, v := range shown.Variables {
		if shown.overall[v.Name] || slices.ContainsFunc(weak, func(g engine.Group) bool { return g.IsOf(v) }) {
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
func (b balanced) Step(state engine.State) engine.Step {
	plain := b.Table1.Step(state)
	if state[keyBalance] != nil {
		return plain
	}

	shown, items := b.items(state)

	// A step of length 0 is skipped, so the empty result is stored with the table's own step.
	if len(items) == 0 {
		return plain.Then(func(state engine.State) engine.State { return state.With(keyBalance, []float64{}...) })
	}

	sums := engine.Store(keyBalance, 2*len(items)*shown.Groups(), func(rows *table.Table) []float64 {
		return weightedSums(shown, items, rows)
	})
	return engine.Concat(sums, plain)
}

// weightedSums returns, for each item and group, the weight of the patients who have a value and the weighted sum of the values.
func weightedSums(shown Table1, items []item, rows *table.Table) (part []float64) {
	weights := engine.WeightsOf(rows)
	for _, it := range items {
		v := shown.Variables[it.variable]
		sums, s := make([]float64, 2*shown.Groups()), design.SpanOf(v.Range[0], v.Range[1])
		for row, x := range rows.Columns[v.Name] {
			if x != x {
				continue
			}
			if it.level < 0 {
				x = (x - s.Middle) / s.Half
			} else {
				x = num.Indicator(slices.Contains(shown.mergedLevels[v.Name][it.level], int(x)))
			}
			g := 0
			if shown.By != nil {
				g = int(rows.Columns[shown.By.Name][row])
			}
			sums[2*g] += weights[row]
			sums[2*g+1] += weights[row] * x
		}
		part = append(part, sums...)
	}

	return part
}

func (b balanced) Result(state engine.State) result.Answer {
	a := b.Table1.Result(state)
	shown, items := b.items(state)
	for i, it := range items {
		v := shown.Variables[it.variable]
		samples, line, s := shown.itemIn(state, it), result.Balance{Variable: v.Name}, design.SpanOf(v.Range[0], v.Range[1])
		if it.level >= 0 {
			// weightedSums scales only numbers. A level's indicator was summed as it is, so its span is the identity.
			line.Level, s = v.Levels[it.level], design.Span{Middle: 0, Half: 1}
		}

		for g, own := range samples {
			sums := state[keyBalance][2*(i*shown.Groups()+g):]
			line.Before.Mean = append(line.Before.Mean, result.Number(own.Mean))
			line.After.Mean = append(line.After.Mean, result.Number(s.Middle+s.Half*sums[1]/sums[0]))
		}

		// Both standardised mean differences use the unweighted variances, so that they can be compared.
		for _, m := range []*result.Means{&line.Before, &line.After} {
			if len(samples) == 2 {
				smd := (m.Mean[1] - m.Mean[0]) / result.Number(math.Sqrt((samples[0].Variance+samples[1].Variance)/2))
				m.SMD = &smd
			}
		}
		a.Balance = append(a.Balance, line)
	}

	return a
}

// itemIn returns the samples of an item in the groups. A level is 1 in patients who have it, and 0 in the others.
func (b Table1) itemIn(state engine.State, it item) []SampleMoments {
	if it.level < 0 {
		return b.samples(state, it.variable)
	}
	var samples []SampleMoments
	for g := range b.Groups() {
		counts := b.sums(state, it.variable, g)
		n, share := num.Sum(counts), counts[it.level]/num.Sum(counts)
		samples = append(samples, SampleMoments{n, share, share * (1 - share) * n / (n - 1)})
	}
	return samples
}
