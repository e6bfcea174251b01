package describe

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// Result returns a line for each variable and level, and a test for each variable.
func (t Table1) Result(state engine.State) result.Answer {
	shown := t.disclosable(state)
	sums := shown.sums(state)
	a := result.Answer{Note: t.disclosureNote(state, shown)}

	for i, v := range shown.Variables {
		if v.Levels != nil {
			shown.addCategorical(&a, sums, i)
		} else {
			shown.addNumeric(&a, state, sums, i)
		}
	}

	shown.dropEmpty(&a, sums)
	return a
}

// groupName returns the heading of a group's column, which is "" for the overall one.
func (t Table1) groupName(group int) string {
	if t.By == nil || group == t.overall() {
		return ""
	}
	return t.By.Levels[group]
}

// addNumeric adds the lines and tests of a numeric variable.
func (t Table1) addNumeric(a *result.Answer, state engine.State, sums tableSums, variable int) {
	v := t.Variables[variable]
	samples := t.samples(sums, variable)
	search := t.Quartiles(state)

	addLine := func(group int, s SampleMoments, patients float64) {
		mean := result.Number(s.Mean)
		if s.N == 0 {
			mean = engine.Undefined
		}
		sd := result.Number(math.Sqrt(s.Variance))
		q := search.quartiles(state, v, group, s.N)

		a.Table = append(a.Table, result.Cell{
			Variable: v.Name,
			Group:    t.groupName(group),
			N:        result.Count(s.N),
			Missing:  result.Count(patients - s.N),
			Mean:     &mean,
			SD:       &sd,
			Q1:       &q[0],
			Median:   &q[1],
			Q3:       &q[2],
		})
	}

	if t.By != nil {
		for g, s := range samples {
			addLine(g, s, sums.sizes[g])
		}
		a.Tests = append(a.Tests, t.compareNumeric(state, variable, withPatients(samples)))
	}
	addLine(t.overall(), pooledMoments(samples), num.Sum(sums.sizes))
}

// compareNumeric tests a numeric variable between the groups that have patients.
func (t Table1) compareNumeric(state engine.State, variable int, samples []SampleMoments) result.Comparison {
	equal, welch := anova(samples)
	c := result.Comparison{Variable: t.Variables[variable].Name, ANOVA: &equal, Welch: &welch}

	if state[keyRanks] != nil {
		test := t.rankTest(state).kruskalWallis(state, variable)
		c.Kruskal = &test.PValue
		c.Ranks = &test.Statistic
	}

	if len(samples) == 2 {
		smd := StandardisedMeanDifference(samples[0], samples[1])
		c.SMD = &smd
	}
	return c
}

// addCategorical adds the lines and tests of a categorical variable.
func (t Table1) addCategorical(a *result.Answer, sums tableSums, variable int) {
	v := t.Variables[variable]
	for level, name := range v.Levels {
		var count, observed, missing float64 // in all groups
		for g, c := range sums.cells[variable] {
			n := num.Sum(c.counts)
			count += c.counts[level]
			observed += n
			missing += sums.sizes[g] - n
			if t.By == nil {
				continue
			}

			line := result.Cell{Variable: v.Name, Level: name, Group: t.groupName(g), N: result.Withheld, Missing: result.Withheld}
			if !t.overallOnly[v.Name] {
				percent := result.Number(100 * c.counts[level] / n)
				line.N = result.Count(c.counts[level])
				line.Missing = result.Count(sums.sizes[g] - n)
				line.Percent = &percent
			}
			a.Table = append(a.Table, line)
		}

		percent := result.Number(100 * count / observed)
		a.Table = append(a.Table, result.Cell{
			Variable: v.Name,
			Level:    name,
			N:        result.Count(count),
			Missing:  result.Count(missing),
			Percent:  &percent,
		})
	}

	if t.By != nil && !t.overallOnly[v.Name] {
		a.Tests = append(a.Tests, compareCategorical(v, sums.cells[variable]))
	}
}

// compareCategorical returns the χ² test of a categorical variable and, for two groups, its standardised difference.
func compareCategorical(v *table.Variable, groups []cell) result.Comparison {
	var counts []float64
	for _, c := range groups {
		counts = append(counts, c.counts...)
	}

	_, _, statistic, df := PearsonTest(counts, len(v.Levels))
	p := fit.ChiSquaredTail(statistic, df)
	c := result.Comparison{Variable: v.Name, ChiSq: &p}

	if len(groups) == 2 {
		smd := StandardisedDifference(groups[0].counts, groups[1].counts, v)
		c.SMD = &smd
	}
	return c
}

// dropEmpty removes the lines of groups and levels without patients, where their variable is sparse.
func (t Table1) dropEmpty(a *result.Answer, sums tableSums) {
	for g, size := range sums.sizes {
		if t.sparseGroups && t.By != nil && size == 0 {
			a.Table = slices.DeleteFunc(a.Table, func(c result.Cell) bool { return c.Group == t.groupName(g) })
		}
	}

	for _, c := range slices.Clone(a.Table) {
		if c.Group == "" && c.Level != "" && c.N == 0 && slices.Contains(t.sparseVariables, c.Variable) {
			a.Table = slices.DeleteFunc(a.Table, func(other result.Cell) bool {
				return other.Variable == c.Variable && other.Level == c.Level
			})
		}
	}
}
