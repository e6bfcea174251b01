package analysis

import (
	"errors"
	"fmt"
	"math"

	"consilium/model/table"
)

// Counts with noise. A patient is in one cell, so one sum opens all of them with little noise.

// addOneHot passes on a vector with a single 1.
func addOneHot(add func([]float64), vector []float64, at int) {
	vector[at] = 1
	add(vector)
	vector[at] = 0
}

// singleSum is a question that takes one sum.
type singleSum struct{}

func (singleSum) learn(state State, values []float64, sd float64) State {
	return state.with("counts", values...).with("noise", sd)
}

// noisyTable is a cross table.
type noisyTable struct {
	contingency
	singleSum
}

func (t noisyTable) sum(State) *boundedSum {
	length := t.cells()
	return &boundedSum{length: length, share: 1, sensitivity: 1, each: func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, length)
		for i, x := range rows.Columns[t.rows.Name] {
			addOneHot(add, vector, int(x)*len(t.columns.Levels)+int(rows.Columns[t.columns.Name][i]))
		}
	}}
}

// result returns the counts, and Pearson's test against the differences that chance and noise make.
func (t noisyTable) result(state State) Answer {
	cells, sd, width := state["counts"], state.scalar("noise"), len(t.columns.Levels)
	n := sumOf(cells)
	if n < 10*sd*math.Sqrt(float64(len(cells))) {
		return Answer{Refused: tooNoisy}
	}
	expected, _, _, df := pearsonTest(positiveOnly(cells), width)
	statistic := 0.0
	for i, x := range cells {
		statistic += (x - expected[i]) * (x - expected[i]) / (expected[i] + sd*sd)
	}
	a := Answer{
		Rows:   &Rows{Used: int(math.Round(n)), About: true},
		Levels: [][]string{t.rows.Levels, t.columns.Levels},
		Glance: map[string]Number{"nobs": Number(math.Round(n)), "statistic": Number(statistic), "parameter": Number(df),
			"p.value": chiSquaredTail(statistic, df)},
		Note: fmt.Sprintf("It moves each count by about %.0f.", math.Ceil(sd)),
	}
	addCounts(&a, cells, expected, width)
	if len(cells) == 4 {
		a.OddsRatio = oddsWithNoise(cells, sd)
	}
	return a
}

// rounded returns a count for readers.
func rounded(x float64) Count { return Count(math.Round(max(0, x))) }

func positiveOnly(cells []float64) []float64 {
	all := make([]float64, len(cells))
	for i, x := range cells {
		all[i] = max(0, x)
	}
	return all
}

// oddsWithNoise returns the odds ratio of four cells with its 95 % interval. It is undefined where noise could empty a cell.
func oddsWithNoise(cells []float64, sd float64) []Number {
	variance := 0.0
	for _, x := range cells {
		if x < 4*sd {
			return []Number{notDefined, notDefined, notDefined}
		}
		variance += 1/x + sd*sd/x/x
	}
	ratio, factor := cells[0]*cells[3]/cells[1]/cells[2], math.Exp(z95*math.Sqrt(variance))
	return []Number{Number(ratio), Number(ratio / factor), Number(ratio * factor)}
}

// noisySurvival is survival curves in intervals of equal length.
type noisySurvival struct {
	survivalCurves
	singleSum
}

// noisySteps is how many intervals a curve with noise has. Each of them has noise of its own.
const noisySteps = 20

func newNoisySurvival(s survivalCurves) (mechanism, error) {
	switch {
	case len(s.causeNames()) > 0:
		return nil, errors.New("several causes have no answer with noise: ask about one, as in Surv(days, outcome == \"relapse\")")
	case s.strata:
		return nil, errors.New("strata(hospital) has no answer with noise: leave it out")
	}
	return noisySurvival{survivalCurves: s}, nil
}

func (s noisySurvival) sum(State) *boundedSum {
	length := 2 * noisySteps * s.groups()
	return &boundedSum{length: length, share: 1, sensitivity: 1, each: func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, length)
		for i, time := range rows.Columns[s.exit.Name] {
			step := min(noisySteps-1, max(0, int(math.Ceil(time/s.exit.Range[1]*noisySteps))-1))
			addOneHot(add, vector, 2*(s.groupOf(rows, i)*noisySteps+step)+int(rows.Columns[s.event.Name][i]))
		}
	}}
}

// result returns a curve for each group. It ends where noise would hide how many patients are still at risk.
func (s noisySurvival) result(state State) Answer {
	sd, n, events := state.scalar("noise"), sumOf(state["counts"]), 0.0
	a := Answer{
		Rows:      &Rows{Used: int(math.Round(n)), About: true},
		Glance:    map[string]Number{"nobs": Number(math.Round(n))},
		Intervals: true,
		Note:      fmt.Sprintf("It moves each count by about %.0f. There is no log-rank test.", math.Ceil(sd)),
	}
	for g := range s.groups() {
		cells := state["counts"][2*g*noisySteps : 2*(g+1)*noisySteps]
		for i := 1; i < len(cells); i += 2 {
			events += cells[i]
		}
		strata := "all"
		if s.by != nil {
			strata = s.by.Name + "=" + s.by.Levels[g]
		}
		if curve := s.noisyCurve(strata, cells, sd); len(curve) > 0 {
			a.Curve, a.Median = append(a.Curve, curve...), append(a.Median, medianOf(strata, curve, true))
		}
	}
	if len(a.Curve) == 0 {
		return Answer{Refused: tooNoisy}
	}
	a.Glance["nevent"], a.Times = Number(math.Round(events)), s.times
	a.Summary = a.CurveAt(a.Times)
	return a
}

// noisyCurve returns that of a group, from pairs of censored patients and events.
func (s noisySurvival) noisyCurve(strata string, cells []float64, sd float64) (curve []Point) {
	logs := func(cells []float64) []float64 { // of the share that has survived each interval
		all, log, risk := make([]float64, noisySteps), 0.0, sumOf(cells)
		for j := range all {
			log += math.Log1p(-min(0.999, max(0, cells[2*j+1]/(risk-cells[2*j]/2))))
			all[j], risk = log, risk-cells[2*j]-cells[2*j+1]
		}
		return all
	}
	shares, noise := logs(cells), propagated(cells, sd, logs)
	risk, variance := sumOf(cells), 0.0
	for j := range shares {
		censored, events := cells[2*j], cells[2*j+1]
		if left := risk - censored/2; left < 4*sd*math.Sqrt(float64(2*(noisySteps-j))) || events >= left {
			break
		} else if events > 0 {
			variance += events / (left * (left - events))
		}
		spread, share := math.Sqrt(variance+noise[j]*noise[j]), math.Exp(shares[j])
		curve = append(curve, Point{
			Strata:   strata,
			Time:     Number(tidy(s.exit.Range[1] * float64(j+1) / noisySteps)),
			Risk:     rounded(risk),
			Event:    rounded(events),
			Censor:   rounded(censored),
			Estimate: Number(share),
			StdError: Number(share * spread),
			ConfLow:  Number(share * math.Exp(-z95*spread)),
			ConfHigh: Number(min(1, share*math.Exp(z95*spread))),
		})
		risk -= censored + events
	}
	return curve
}

// noisyBaseline is a Table 1 of means, spreads and shares.
type noisyBaseline struct {
	tableOne
	singleSum
}

// places returns where each variable's numbers of the first group begin. Those of the next group follow.
func (b noisyBaseline) places() (places []int, length int) {
	length = b.groups()
	for _, v := range b.variables {
		places = append(places, length)
		length += sumsPerCell(v) * b.groups()
	}
	return places, length
}

func (b noisyBaseline) sum(State) *boundedSum {
	places, length := b.places()
	squaredNorm := 1.0
	for _, v := range b.variables {
		if squaredNorm++; v.Levels == nil {
			squaredNorm += 2
		}
	}
	return &boundedSum{length: length, share: 1, sensitivity: math.Sqrt(squaredNorm), each: func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, length)
		for i := range rows.Rows {
			clear(vector)
			g := 0
			if b.by != nil {
				g = int(rows.Columns[b.by.Name][i])
			}
			vector[g] = 1
			for j, v := range b.variables {
				x, at := rows.Columns[v.Name][i], places[j]+g*sumsPerCell(v)
				switch {
				case x != x:
				case v.Levels != nil:
					vector[at+int(x)] = 1
				default:
					u := spanOf(v.Range[0], v.Range[1]).position(x)
					vector[at], vector[at+1], vector[at+2] = 1, u, u*u
				}
			}
			add(vector)
		}
	}}
}

func (b noisyBaseline) result(state State) Answer {
	values, sd := state["counts"], state.scalar("noise")
	sizes := values[:b.groups()]
	n := sumOf(sizes)
	if n < 10*sd*math.Sqrt(float64(len(sizes))) {
		return Answer{Refused: tooNoisy}
	}
	a := Answer{
		Rows:   &Rows{Used: int(math.Round(n)), About: true},
		Glance: map[string]Number{"nobs": Number(math.Round(n))},
		Note:   fmt.Sprintf("It moves each count by about %.0f. There are no quartiles and no tests.", math.Ceil(sd)),
	}
	places, _ := b.places()
	for j, v := range b.variables {
		groups := make([][]float64, 0, b.groups()+1)
		together := make([]float64, sumsPerCell(v))
		for g := range b.groups() {
			own := values[places[j]+g*sumsPerCell(v) : places[j]+(g+1)*sumsPerCell(v)]
			groups = append(groups, own)
			for i, x := range own {
				together[i] += x
			}
		}
		if b.by == nil {
			groups = nil
		}
		var lines []sampleMoments
		for g, own := range append(groups, together) {
			name, size, noise := "", n, sd*math.Sqrt(float64(b.groups()))
			if g < len(groups) {
				name, size, noise = b.by.Levels[g], sizes[g], sd
			}
			lines = append(lines, b.line(&a, v, name, own, size, noise))
		}
		if len(groups) == 2 {
			a.Tests = append(a.Tests, Comparison{Variable: v.Name, SMD: b.apart(v, groups, lines)})
		}
	}
	return a
}

// line adds the figures of a variable in a group.
func (b noisyBaseline) line(a *Answer, v *table.Variable, group string, own []float64, size, sd float64) (s sampleMoments) {
	if v.Levels != nil {
		there := max(1, sumOf(own))
		for i, level := range v.Levels {
			percent := Number(100 * min(1, max(0, own[i]/there)))
			a.Table = append(a.Table, Cell{
				Variable: v.Name,
				Level:    level,
				Group:    group,
				N:        rounded(own[i]),
				Missing:  rounded(size - there),
				Percent:  &percent,
			})
		}
		return s
	}
	mean, spread := notDefined, notDefined
	if s.n = own[0]; s.n > 10*sd {
		within := spanOf(v.Range[0], v.Range[1])
		at := own[1] / s.n
		s.mean = within.middle + within.half*at
		variance := own[2]/s.n - at*at
		if variance < 2*sd/s.n*(1+at*at) { // within two standard deviations of its noise
			variance = math.NaN()
		}
		s.variance = within.half * within.half * variance
		mean, spread = Number(s.mean), Number(math.Sqrt(s.variance))
	}
	a.Table = append(a.Table, Cell{
		Variable: v.Name,
		Group:    group,
		N:        rounded(own[0]),
		Missing:  rounded(size - own[0]),
		Mean:     &mean,
		SD:       &spread,
	})
	return s
}

// apart returns the standardised difference of two groups.
func (b noisyBaseline) apart(v *table.Variable, groups [][]float64, lines []sampleMoments) *Number {
	smd := Number((lines[1].mean - lines[0].mean) / math.Sqrt((lines[0].variance+lines[1].variance)/2))
	if v.Levels != nil {
		smd = standardisedDifference(positiveOnly(groups[0]), positiveOnly(groups[1]), v)
	}
	return &smd
}

// isCounted reports whether the only sum of a question that takes one is known.
func isCounted(state State) bool { return state["counts"] != nil }
