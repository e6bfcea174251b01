package dp

import (
	"errors"
	"fmt"
	"math"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/describe"
	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/survival"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// A patient is in one cell of a table, so a single sum with sensitivity 1 gives all its counts.

// addOneHot passes on a vector with a single 1.
func addOneHot(add func([]float64), vector []float64, at int) {
	vector[at] = 1
	add(vector)
	vector[at] = 0
}

// singleSum is a question that takes one sum.
type singleSum struct{}

func (singleSum) Learn(state engine.State, values []float64, sd float64) engine.State {
	return state.With(keyCounts, values...).With(keyNoise, sd)
}

// noisyTable is a cross table.
type noisyTable struct {
	describe.Contingency
	singleSum
}

func (t noisyTable) Sum(engine.State) *BoundedSum {
	length := t.Cells()
	return &BoundedSum{Length: length, Share: 1, Sensitivity: 1, Each: func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, length)
		for i, x := range rows.Columns[t.Rows.Name] {
			addOneHot(add, vector, int(x)*len(t.Columns.Levels)+int(rows.Columns[t.Columns.Name][i]))
		}
	}}
}

// Result returns the counts, and Pearson's test against the differences that chance and noise make.
func (t noisyTable) Result(state engine.State) result.Answer {
	cells := state[keyCounts]
	sd := state.Scalar(keyNoise)
	width := len(t.Columns.Levels)
	n := num.Sum(cells)

	// The total has noise of sd·√cells, which may be a tenth of it at most.
	if n < 10*sd*math.Sqrt(float64(len(cells))) {
		return result.Answer{Refused: tooNoisy}
	}

	// A cell's variance is its expected count plus the variance of the noise.
	expected, _, _, df := describe.PearsonTest(positiveOnly(cells), width)
	statistic := 0.0
	for i, x := range cells {
		statistic += (x - expected[i]) * (x - expected[i]) / (expected[i] + sd*sd)
	}

	a := result.Answer{
		Rows:   &result.Rows{Used: int(math.Round(n)), About: true},
		Levels: [][]string{t.Rows.Levels, t.Columns.Levels},
		Glance: map[string]result.Number{
			"nobs":      result.Number(math.Round(n)),
			"statistic": result.Number(statistic),
			"parameter": result.Number(df),

			"p.value": fit.ChiSquaredTail(statistic, df),
		},
		Note: fmt.Sprintf("It moves each count by about %.0f.", math.Ceil(sd)),
	}

	describe.AddCounts(&a, cells, expected, width)
	if len(cells) == 4 {
		a.OddsRatio = oddsWithNoise(cells, sd)
	}
	return a
}

// positiveOnly returns noisy counts with the negative ones replaced by 0.
func positiveOnly(cells []float64) []float64 {
	all := make([]float64, len(cells))
	for i, x := range cells {
		all[i] = max(0, x)
	}
	return all
}

// oddsWithNoise returns the odds ratio of four cells with its 95 % confidence interval. It is undefined where noise could empty a cell.
func oddsWithNoise(cells []float64, sd float64) []result.Number {
	variance := 0.0
	for _, x := range cells {
		// A count within four standard deviations of 0 could be noise alone.
		if x < 4*sd {
			return []result.Number{engine.Undefined, engine.Undefined, engine.Undefined}
		}

		// Woolf's variance of the log odds ratio, plus that of the noise by the delta method.
		variance += 1/x + sd*sd/x/x
	}
	ratio := cells[0] * cells[3] / cells[1] / cells[2]
	factor := math.Exp(num.Z95 * math.Sqrt(variance))
	return []result.Number{result.Number(ratio), result.Number(ratio / factor), result.Number(ratio * factor)}
}

// noisySurvival is survival curves in intervals of equal length.
type noisySurvival struct {
	survival.Curves
	singleSum
}

// noisySteps is how many intervals a curve with noise has. Each of them has noise of its own.
const noisySteps = 20

func newNoisySurvival(s survival.Curves) (Mechanism, error) {
	switch {
	case len(s.CauseNames()) > 0:
		return nil, errors.New("competing risks are not supported with differential privacy: ask without [privacy], or about the " +
			"time to any event")
	case s.Entry != nil:
		return nil, errors.New("delayed entry is not supported with differential privacy: ask without [privacy]")
	case s.Strata:
		return nil, errors.New("strata(hospital) is not supported with differential privacy: ask without [privacy]")
	}
	return noisySurvival{Curves: s}, nil
}

func (noisySurvival) Reveals() string {
	return fmt.Sprintf("For each group and each of %d periods: how many patients had the event, or were last seen.", noisySteps)
}

func (s noisySurvival) Sum(engine.State) *BoundedSum {
	// Each group has two cells for each interval: censorings, then events.
	length := 2 * noisySteps * s.Groups()
	return &BoundedSum{Length: length, Share: 1, Sensitivity: 1, Each: func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, length)
		for i, time := range rows.Columns[s.Exit.Name] {
			step := min(noisySteps-1, max(0, int(math.Ceil(time/s.Exit.Range[1]*noisySteps))-1))
			addOneHot(add, vector, 2*(s.GroupOf(rows, i)*noisySteps+step)+int(rows.Columns[s.Event.Name][i]))
		}
	}}
}

// Result returns a curve for each group. It ends where noise would hide how many patients are still at risk.
func (s noisySurvival) Result(state engine.State) result.Answer {
	sd := state.Scalar(keyNoise)
	n := num.Sum(state[keyCounts])
	events := 0.0
	a := result.Answer{
		Rows:      &result.Rows{Used: int(math.Round(n)), About: true},
		Glance:    map[string]result.Number{"nobs": result.Number(math.Round(n))},
		Intervals: true,
		Note: fmt.Sprintf("It moves the events of each interval by about %.0f, and the patients at risk by up to about %.0f. There is no "+
			"log-rank test.", math.Ceil(sd), math.Ceil(sd*math.Sqrt(2*noisySteps))),
	}

	for g := range s.Groups() {
		cells := state[keyCounts][2*g*noisySteps : 2*(g+1)*noisySteps]
		for i := 1; i < len(cells); i += 2 {
			events += cells[i]
		}
		strata := "all"
		if s.By != nil {
			strata = s.By.Name + "=" + s.By.Levels[g]
		}
		if curve := s.noisyCurve(strata, cells, sd); len(curve) > 0 {
			a.Curve = append(a.Curve, curve...)
			a.Median = append(a.Median, result.MedianOf(strata, curve, true))
		}
	}

	if len(a.Curve) == 0 {
		return result.Answer{Refused: tooNoisy}
	}

	a.Glance["nevent"] = result.Number(math.Round(events))
	a.Times = s.Times
	a.Summary = a.CurveAt(a.Times)
	return a
}

// noisyCurve returns the curve of one group, from the censorings and the events of each interval.
func (s noisySurvival) noisyCurve(strata string, cells []float64, sd float64) (curve []result.Point) {
	// logs returns the actuarial log survival after each interval, in which a censored patient is at risk for half of the time. Noise
	// can put a hazard outside [0, 1), so it is clamped.
	logs := func(cells []float64) []float64 { // of the share that has survived each interval
		all := make([]float64, noisySteps)
		log := 0.0
		risk := num.Sum(cells)
		for j := range all {
			log += math.Log1p(-min(0.999, max(0, cells[2*j+1]/(risk-cells[2*j]/2))))
			all[j] = log
			risk = risk - cells[2*j] - cells[2*j+1]
		}
		return all
	}

	// The variance of log survival is Greenwood's plus that of the noise. The curve ends when the number at risk, a sum of the
	// 2·(noisySteps − j) remaining cells, is within four standard deviations of its noise.
	shares := logs(cells)
	noise := propagated(cells, sd, logs)
	risk := num.Sum(cells)
	variance := 0.0
	for j := range shares {
		censored := cells[2*j]
		events := cells[2*j+1]
		if left := risk - censored/2; left < 4*sd*math.Sqrt(float64(2*(noisySteps-j))) || events >= left {
			break
		} else if events > 0 {
			variance += events / (left * (left - events))
		}

		se := math.Sqrt(variance + noise[j]*noise[j])
		share := math.Exp(shares[j])
		curve = append(curve, result.Point{
			Strata:   strata,
			Time:     result.Number(num.Tidy(s.Exit.Range[1] * float64(j+1) / noisySteps)),
			Risk:     describe.Rounded(risk),
			Event:    describe.Rounded(events),
			Censor:   describe.Rounded(censored),
			Estimate: result.Number(share),
			StdError: result.Number(share * se),
			ConfLow:  result.Number(share * math.Exp(-num.Z95*se)),
			ConfHigh: result.Number(min(1, share*math.Exp(num.Z95*se))),
		})
		risk -= censored + events
	}

	return curve
}

// noisyTable1 is a Table 1 of means, standard deviations and proportions.
type noisyTable1 struct {
	describe.Table1
	singleSum
}

func (noisyTable1) Reveals() string {
	return "For each group: how many patients, their averages and the spread. There are no quartiles and no tests."
}

// offsets returns the offset of each variable's sums for the first group, which the other groups follow, and the total length.
func (b noisyTable1) offsets() (offsets []int, length int) {
	length = b.Groups()
	for _, v := range b.Variables {
		offsets = append(offsets, length)
		length += describe.SumsPerCell(v) * b.Groups()
	}
	return offsets, length
}

func (b noisyTable1) Sum(engine.State) *BoundedSum {
	offsets, length := b.offsets()

	// A patient adds 1 to the size of a group, 1 to a level of each category, and (1, u, u²) with |u| ≤ 1 for each number.
	squaredNorm := 1.0
	for _, v := range b.Variables {
		squaredNorm++
		if v.Levels == nil {
			squaredNorm += 2
		}
	}

	return &BoundedSum{Length: length, Share: 1, Sensitivity: math.Sqrt(squaredNorm), Each: func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, length)
		for i := range rows.Rows {
			clear(vector)
			g := 0
			if b.By != nil {
				g = int(rows.Columns[b.By.Name][i])
			}

			vector[g] = 1
			for j, v := range b.Variables {
				x := rows.Columns[v.Name][i]
				at := offsets[j] + g*describe.SumsPerCell(v)
				switch {
				case math.IsNaN(x): // missing
				case v.Levels != nil:
					vector[at+int(x)] = 1
				default:
					u := design.SpanOf(v.Range[0], v.Range[1]).Position(x)
					vector[at] = 1
					vector[at+1] = u
					vector[at+2] = u * u
				}
			}
			add(vector)
		}
	}}
}

func (b noisyTable1) Result(state engine.State) result.Answer {
	values := state[keyCounts]
	sd := state.Scalar(keyNoise)
	sizes := values[:b.Groups()]
	n := num.Sum(sizes)
	// As in a cross table, the noise of the total may be a tenth of it at most.
	if n < 10*sd*math.Sqrt(float64(len(sizes))) {
		return result.Answer{Refused: tooNoisy}
	}

	a := result.Answer{
		Rows:   &result.Rows{Used: int(math.Round(n)), About: true},
		Glance: map[string]result.Number{"nobs": result.Number(math.Round(n))},
	}

	offsets, _ := b.offsets()
	for j, v := range b.Variables {
		groups := make([][]float64, 0, b.Groups()+1)
		together := make([]float64, describe.SumsPerCell(v))
		for g := range b.Groups() {
			own := values[offsets[j]+g*describe.SumsPerCell(v) : offsets[j]+(g+1)*describe.SumsPerCell(v)]
			groups = append(groups, own)
			for i, x := range own {
				together[i] += x
			}
		}

		if b.By == nil {
			groups = nil
		}

		var lines []describe.SampleMoments
		for g, own := range append(groups, together) {
			// The last line is of all patients. It adds up the groups, and with them the variances of their noise.
			name := ""
			size := n
			noise := sd * math.Sqrt(float64(b.Groups()))
			if g < len(groups) {
				name = b.By.Levels[g]
				size = sizes[g]
				noise = sd
			}
			lines = append(lines, b.line(&a, v, name, own, size, noise))
		}

		if len(groups) == 2 {
			smd := describe.StandardisedMeanDifference(lines[0], lines[1])
			if v.Levels != nil {
				smd = describe.StandardisedDifference(positiveOnly(groups[0]), positiveOnly(groups[1]), v)
			}
			a.Tests = append(a.Tests, result.Comparison{Variable: v.Name, SMD: &smd})
		}
	}

	a.Note = b.describeNoise(a.Table, sd)
	return a
}

// describeNoise says how far the counts of a table can be off, and what the table lacks.
func (b noisyTable1) describeNoise(cells []result.Cell, sd float64) string {
	text := fmt.Sprintf("It moves each count by about %.0f", math.Ceil(sd))
	if b.Groups() > 1 {
		text += fmt.Sprintf(" in a group, and by about %.0f over all patients", math.Ceil(sd*math.Sqrt(float64(b.Groups()))))
	}

	var unnoticed result.Count
	for _, c := range cells {
		unnoticed = max(unnoticed, c.MissingLimit)
	}
	if unnoticed > 0 {
		text += fmt.Sprintf(". Missing values are reported only where they stand out from the noise, which may hide up to %v of a variable",
			unnoticed)
	}
	return text + "." + describeHiddenDeviations(cells) + " There are no quartiles and no tests."
}

// describeHiddenDeviations returns a blank and a sentence on the standard deviations that are not given, or "".
func describeHiddenDeviations(cells []result.Cell) string {
	var hidden []string
	for _, c := range cells {
		if c.SDMargin != nil && math.IsNaN(float64(*c.SDMargin)) {
			hidden = words.Add(hidden, c.Variable)
		}
	}

	if hidden == nil {
		return ""
	}
	return fmt.Sprintf(" Noise hides standard deviations of %s; a narrower range in the dictionary may show them.", words.And(hidden))
}

// minVarianceScore is the number of standard deviations of its noise from which a variance is reported. With a lower threshold, the
// variances that noise has inflated would often be the only ones to pass.
const minVarianceScore = 4

// noisyDeviation returns the standard deviation of some positions u, and the 95 % margin of its noise, from Σ1, Σu and Σu² with the noise
// sd in each. Both are NaN where noise hides the variance.
//
// A second sum over a narrower window would have less noise, but would clip a long tail unnoticed, which no margin could allow for.
func noisyDeviation(sums []float64, sd float64) (deviation, margin float64) {
	n := sums[0]
	mean := sums[1] / n
	variance := sums[2]/n - mean*mean

	// By the delta method. Near an end of the range, the noise of Σu and of the count outweighs that of Σu².
	noise := sd / n * math.Hypot(1, math.Hypot(2*mean, mean*mean-variance))
	if variance < minVarianceScore*noise {
		return math.NaN(), math.NaN()
	}

	// The root is concave, so the lower limit is the further one.
	return math.Sqrt(variance), math.Sqrt(variance) - math.Sqrt(variance-num.Z95*noise)
}

// minMissingScore is the number of standard deviations of its noise from which a count of missing values is reported. Noise alone gets
// there in about one cell of 700.
const minMissingScore = 3

// countMissing returns the patients of a group who lack a variable. That is the group's size less the counts of those who have it, each
// with noise of its own. If noise explains the difference, missing is 0, and limit says how large it could be.
func countMissing(size float64, counts []float64, sd float64) (missing, limit result.Count) {
	difference := size - num.Sum(counts)
	noise := sd * math.Sqrt(float64(1+len(counts)))
	if difference > minMissingScore*noise {
		return describe.Rounded(difference), 0
	}
	return 0, result.Count(math.Ceil(max(0, difference) + num.Z95*noise))
}

// line adds the figures of a variable in a group, and returns the moments of a number. sums holds a count for each level, or Σ1, Σu and
// Σu² of the positions u in the variable's range; sd is the noise in each.
func (b noisyTable1) line(a *result.Answer, v *table.Variable, group string, sums []float64, size, sd float64) (s describe.SampleMoments) {
	if v.Levels != nil {
		observed := max(1, num.Sum(sums))
		missing, limit := countMissing(size, sums, sd)
		for i, level := range v.Levels {
			percent := result.Number(100 * min(1, max(0, sums[i]/observed)))
			a.Table = append(a.Table, result.Cell{
				Variable:     v.Name,
				Level:        level,
				Group:        group,
				N:            describe.Rounded(sums[i]),
				Missing:      missing,
				MissingLimit: limit,
				Percent:      &percent,
			})
		}
		return s
	}

	mean := engine.Undefined
	deviation := engine.Undefined
	margin := engine.Undefined
	deviationMargin := engine.Undefined
	// A mean divides by the count, so it is given only if the noise is less than a tenth of that.
	if s.N = sums[0]; s.N > 10*sd {
		within := design.SpanOf(v.Range[0], v.Range[1])
		at := sums[1] / s.N
		s.Mean = within.Middle + within.Half*at
		mean = result.Number(s.Mean)

		ofPositions, itsMargin := noisyDeviation(sums, sd)
		deviation = result.Number(within.Half * ofPositions)
		deviationMargin = result.Number(within.Half * itsMargin)
		s.Variance = float64(deviation * deviation)

		// By the delta method, the noise of Σu and that of the count both enter the mean.
		margin = result.Number(num.Z95 * within.Half * sd / s.N * math.Hypot(1, at))
	}

	missing, limit := countMissing(size, sums[:1], sd)
	a.Table = append(a.Table, result.Cell{
		Variable:     v.Name,
		Group:        group,
		N:            describe.Rounded(sums[0]),
		Missing:      missing,
		MissingLimit: limit,
		Mean:         &mean,
		MeanMargin:   &margin,
		SD:           &deviation,
		SDMargin:     &deviationMargin,
	})

	return s
}

// IsCounted reports whether the only sum of a question that takes one is known.
func IsCounted(state engine.State) bool { return state[keyCounts] != nil }
