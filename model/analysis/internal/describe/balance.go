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
type balanced struct{ Table1 }

// covariate is a line of the balance table: a numeric variable, or the indicator of a level other than the first.
type covariate struct {
	variable int // index in the disclosable table
	isLevel  bool
	level    int
}

// weightedSum holds the sums of a covariate in a group. They are stored under keyBalance, by covariate and then by group.
type weightedSum struct {
	weight float64 // of the patients who have a value
	total  float64 // of weight times value; a numeric value has its range as −1…1
}

func (s weightedSum) values() []float64 { return []float64{s.weight, s.total} }

// weightedSumOf decodes the sums of one covariate in one of so many groups.
func weightedSumOf(state engine.State, covariate, group, groups int) weightedSum {
	values := state[keyBalance][2*(covariate*groups+group):]
	return weightedSum{weight: values[0], total: values[1]}
}

// covariates returns the disclosable table and its covariates. It leaves out those in which few patients have most of the weight.
func (b balanced) covariates(state engine.State) (shown Table1, list []covariate) {
	shown = b.disclosable(state)
	dominated := b.spec.DominatedGroups(state)
	for i, v := range shown.Variables {
		if shown.overallOnly[v.Name] || slices.ContainsFunc(dominated, func(g engine.Group) bool { return g.IsOf(v) }) {
			continue
		}
		if v.Levels == nil {
			list = append(list, covariate{variable: i})
		}
		for level := 1; level < len(v.Levels); level++ {
			list = append(list, covariate{variable: i, isLevel: true, level: level})
		}
	}

	return shown, list
}

// Step puts the weighted sums before the table's first step.
func (b balanced) Step(state engine.State) engine.Step {
	unweighted := b.Table1.Step(state)
	if state[keyBalance] != nil {
		return unweighted
	}

	shown, covariates := b.covariates(state)

	// A step of length 0 is skipped, so the empty result is stored with the table's own step.
	if len(covariates) == 0 {
		return unweighted.Then(func(state engine.State) engine.State { return state.With(keyBalance, []float64{}...) })
	}

	weighted := engine.Store(keyBalance, 2*len(covariates)*shown.Groups(), func(rows *table.Table) (part []float64) {
		for _, c := range covariates {
			for _, s := range shown.localWeightedSums(rows, c) {
				part = append(part, s.values()...)
			}
		}
		return part
	})
	return engine.Concat(weighted, unweighted)
}

// localWeightedSums returns this hospital's sums of a covariate in each group.
func (t Table1) localWeightedSums(rows *table.Table, c covariate) []weightedSum {
	v := t.Variables[c.variable]
	span := design.SpanOf(v.Range[0], v.Range[1])
	weights := engine.WeightsOf(rows)

	sums := make([]weightedSum, t.Groups())
	for row, x := range rows.Columns[v.Name] {
		switch {
		case math.IsNaN(x):
			continue
		case c.isLevel:
			x = num.Indicator(t.rowOf(v, int(x)) == c.level)
		default:
			x = (x - span.Middle) / span.Half
		}

		g := 0
		if t.By != nil {
			g = int(rows.Columns[t.By.Name][row])
		}
		sums[g].weight += weights[row]
		sums[g].total += weights[row] * x
	}
	return sums
}

// Result adds the means of each covariate before and after weighting to the table.
func (b balanced) Result(state engine.State) result.Answer {
	a := b.Table1.Result(state)
	shown, covariates := b.covariates(state)
	sums := shown.sums(state)

	for i, c := range covariates {
		v := shown.Variables[c.variable]
		line := result.Balance{Variable: v.Name}
		span := design.SpanOf(v.Range[0], v.Range[1])
		if c.isLevel {
			line.Level = v.Levels[c.level]
			span = design.Span{Middle: 0, Half: 1} // an indicator was summed as it is
		}

		samples := shown.covariateSamples(sums, c)
		for g, unweighted := range samples {
			s := weightedSumOf(state, i, g, shown.Groups())
			line.Before.Mean = append(line.Before.Mean, result.Number(unweighted.Mean))
			line.After.Mean = append(line.After.Mean, result.Number(span.Middle+span.Half*s.total/s.weight))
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

// covariateSamples returns the unweighted size, mean and variance of a covariate in each group.
func (t Table1) covariateSamples(sums tableSums, c covariate) (samples []SampleMoments) {
	if !c.isLevel {
		return t.samples(sums, c.variable)
	}

	for _, group := range sums.cells[c.variable] {
		n := num.Sum(group.counts)
		share := group.counts[c.level] / n
		samples = append(samples, SampleMoments{N: n, Mean: share, Variance: share * (1 - share) * n / (n - 1)})
	}
	return samples
}
