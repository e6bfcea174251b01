package cox

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/survival"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// Piecewise is Cox's model with one baseline hazard for all hospitals: a Poisson regression of events on the time that patients
// are at risk (Holford 1980, Biometrics 36, 299; Laird, Olivier 1981, Journal of the American Statistical Association 76, 231).
// Within an interval the hazard follows the life table of all patients, and the model finds its height. Sums over those at risk
// on a single day would show patients. So an interval holds minEvents events, and no patient has more than about a tenth of
// the weight of its sums.
type Piecewise struct {
	Model
	by      *table.Variable      // strata, each with a baseline hazard and intervals of its own; nil: there is one
	stratum int                  // the stratum that periods, Ends and baseline describe: see [Piecewise.in]
	pooled  []survival.TimePoint // the life table, once a step has read it from the state
}

const (
	minEvents    = disclosure.FewestPatients // in an interval
	maxIntervals = 50

	// A stratum has at least intervalsPerStratum where its events suffice.
	intervalsPerStratum = 6
)

// pooledTable returns the definition of the life table of all hospitals, by stratum and by cause.
func (p Piecewise) pooledTable() survival.LifeTable {
	l := survival.LifeTable{Outcome: p.Outcome, By: p.by}
	if p.outcome != nil {
		l.Event = p.outcome
	}
	return l
}

// timePoints returns the life table of all strata.
func (p Piecewise) timePoints(state engine.State) []survival.TimePoint {
	if p.pooled != nil {
		return p.pooled
	}
	return p.pooledTable().Pooled(state)
}

// events counts the events of the modelled cause in a period.
func (p Piecewise) events(t result.Period) float64 {
	if p.outcome == nil {
		return t.Events()
	}
	return t.Ended[p.cause]
}

// periods returns the life table up to the last event.
func (p Piecewise) periods(state engine.State) []result.Period {
	list := p.pooledTable().Periods(p.timePoints(state), p.stratum)
	for len(list) > 0 && p.events(list[len(list)-1]) == 0 {
		list = list[:len(list)-1]
	}

	if p.pooledTable().OnCalendar(state) {
		return p.calendarPeriods(state, list)
	}
	return list
}

// eventsPerInterval returns how many events an interval holds at least. A small stratum gets shorter intervals than the others, as
// far as the disclosure rules allow.
func (p Piecewise) eventsPerInterval(state engine.State) float64 {
	events := state.Scalar(fit.KeyEvents)
	own := 0.
	for _, t := range p.periods(state) {
		own += p.events(t)
	}

	least := events / maxIntervals
	if p.by != nil {
		least = min(least, own/intervalsPerStratum)
	}
	return max(minEvents, least)
}

// intervals joins the periods until each interval has enough events. In a study the last intervals are joined until no patient
// dominates them; the result is empty if even one interval for everything is not enough.
func (p Piecewise) intervals(state engine.State) (list [][]result.Period) {
	periods := p.periods(state)
	least := p.eventsPerInterval(state)
	var starts []int
	next := 0
	held := 0.
	for i, t := range periods {
		if held += p.events(t); held >= least {
			starts = append(starts, next)
			next = i + 1
			held = 0
		}
	}

	for len(starts) > 0 && p.isDominated(state, periods[starts[len(starts)-1]:]) {
		starts = starts[:len(starts)-1]
	}

	for i, start := range starts {
		end := len(periods)
		if i+1 < len(starts) {
			end = starts[i+1]
		}
		list = append(list, periods[start:end])
	}
	return list
}

// isDominated reports whether a patient who is at risk throughout some periods would have more than a tenth of their exposure. Where
// the patients of a stratum exit within a period is not known, so they count as leaving at its start.
func (p Piecewise) isDominated(state engine.State, periods []result.Period) bool {
	var one, all float64
	for _, t := range periods {
		// Only the periods of a study's intervals have a Timing. calendarPeriods makes its own check.
		if t.Timing.Step == 0 {
			return false
		}

		var stay, passed float64 // the mean share of the period's hazard that a patient who exits in it is exposed to
		for _, part := range p.parts(state, t) {
			if p.by == nil || t.Timing.Last == num.Sum(t.Ended) {
				// passed is the share before this part. Within it, ½ + Offset is the mean position of an exit, which is exposed to the end
				// of its time on the grid, half a step later.
				stay += float64(part.Share * (passed + float64(part.Share*(0.5+part.Offset+0.5/part.Times))))
			}
			passed += part.Share
		}

		// Exposure is measured in cumulative hazard: one is that of a patient at risk throughout, and all that of everybody.
		hazard := p.hazard(state, t)
		one += hazard
		all += float64(hazard * (t.AtRisk - float64(num.Sum(t.Ended)*(1-stay))))
	}

	return all < float64(disclosure.FewestPatients*one)
}

// Ends returns the end of each interval. The last one is at the last event.
func (p Piecewise) Ends(state engine.State) (ends []float64) {
	for _, periods := range p.intervals(state) {
		ends = append(ends, periods[len(periods)-1].Time)
	}
	return ends
}

// in returns the model with one stratum chosen.
func (p Piecewise) in(stratum int) Piecewise {
	p.stratum = stratum
	return p
}

// allEnds returns the interval ends of all strata in a row. It is nil if a stratum has events and no interval.
func (p Piecewise) allEnds(state engine.State) (all []float64) {
	for s := range p.pooledTable().Groups() {
		ends := p.in(s).Ends(state)
		if ends == nil && slices.ContainsFunc(p.pooledTable().Periods(p.timePoints(state), s), func(t result.Period) bool {
			return p.events(t) > 0
		}) {
			return nil
		}
		all = append(all, ends...)
	}

	return all
}

// largestStatistic returns the size of the largest estimate, in standard errors.
func largestStatistic(terms []result.Term) (largest float64) {
	for _, t := range terms {
		if z := math.Abs(float64(t.Statistic)); z > largest {
			largest = z
		}
	}
	return largest
}

// maxTieBias is the bias, in standard errors, up to which tied times are accepted.
const maxTieBias = 0.25

// tiesStep sums how heavily events are tied. A study's life table does not show ties within its intervals, so each hospital
// looks at its own times. It rounds its part, whose digits would show the sizes of single risk sets.
func (p Piecewise) tiesStep() engine.Step {
	if p.breslow {
		return engine.Step{}
	}

	return engine.Store(keyTied, 1, func(rows *table.Table) []float64 {
		return []float64{math.Round(4*survival.LifeTable{Outcome: p.Outcome, By: p.by}.TiedHazard(rows)) / 4}
	})
}

// tieBias estimates by how many standard errors tied times attenuate the terms. Ties that the life table does not lead one to expect
// count as in Breslow's method, which shrinks a coefficient by about half the hazard at the tied times.
func (p Piecewise) tieBias(state engine.State, terms []result.Term) float64 {
	tied := state.Scalar(keyTied)
	for s := range p.pooledTable().Groups() {
		for _, t := range p.in(s).periods(state) {
			for _, part := range p.parts(state, t) {
				// Subtract the ties that the life table leads one to expect, on the scale of TiedHazard. The model corrects for those.
				if !p.pooledTable().OnCalendar(state) && t.AtRisk > 1 {
					tied -= p.events(t) * part.Share * tiedWith(p.events(t), part) / (t.AtRisk - 1)
				}
			}
		}
	}

	return largestStatistic(terms) * tied / state.Scalar(fit.KeyEvents) / 2
}

// spell is the time that a patient was at risk in an interval, and how many events an average patient is expected to have then.
type spell struct {
	Interval int
	Expected float64
}

// spells returns the exposure, by interval, of a patient who exits at a given time.
func (p Piecewise) spells(ends []float64, b baselineHazard, rows *table.Table, row int, to float64) (list []spell) {
	begin := b.time[0]
	died := rows.Columns[p.Event.Name][row] == 1
	other := p.outcome != nil && !died && rows.Columns[p.outcome.Name][row] != 0
	day, _ := slices.BinarySearch(b.time, to)

	list = make([]spell, 0, len(ends))
	for i, end := range ends {
		expected := b.interpolate(b.hazard, min(to, end)) - b.interpolate(b.hazard, min(to, begin))

		// Efron's correction for the events that are tied with the patient's own.
		if died && to > begin && to <= end {
			expected -= b.tied[day]
		}

		// After a competing event at s the patient stays at risk with Fine and Gray's weight G(t)/G(s), where G is the censoring
		// curve.
		if after := max(to, begin); other && after < end && b.uncensored[max(day, 1)-1] > 0 {
			expected += (b.interpolate(b.weightedHazard, end) - b.interpolate(b.weightedHazard, after)) / b.uncensored[max(day, 1)-1]
		}
		if expected > 0 {
			list = append(list, spell{i, expected})
		}
		if end >= to && !other {
			break
		}
		begin = end
	}

	return list
}

// patient is one patient's contribution at given coefficients: the event, and the expected events in each interval.
type patient struct {
	x        []float64
	weight   float64
	score    float64
	Event    int // the interval of the event, or -1
	Expected []spell
}

// Patients yields the contribution of each of this hospital's patients.
func (p Piecewise) Patients(state engine.State, weights []float64, rows *table.Table) iter.Seq2[int, patient] {
	x := p.Design.Matrix(rows, len(p.Design.Columns))
	count := engine.WeightsOf(rows)
	columns := p.scales(state)
	pooled := p.pooledTable()
	times := pooled.ExitTimes(state, rows)

	var ends [][]float64
	var hazards []baselineHazard
	firsts := []int{0} // the weight of each stratum's first interval, and of the first column
	for s := range pooled.Groups() {
		ends = append(ends, p.in(s).Ends(state))
		hazards = append(hazards, p.in(s).baseline(state))
		firsts = append(firsts, firsts[s]+len(ends[s]))
	}

	return func(yield func(int, patient) bool) {
		for i := range x {
			for j, s := range columns {
				x[i][j] = s.Standardise(x[i][j])
			}

			stratum := pooled.GroupOf(rows, i)
			time := times[i]
			own := patient{x: x[i], weight: count[i], score: cholesky.Dot(weights[firsts[len(ends)]:], x[i]), Event: -1}
			if rows.Columns[p.Event.Name][i] == 1 { // at the latest in the last interval
				own.Event, _ = slices.BinarySearch(ends[stratum], time)
				own.Event += firsts[stratum]
			}

			own.Expected = p.spells(ends[stratum], hazards[stratum], rows, i, time)
			for at, s := range own.Expected {
				s.Interval += firsts[stratum]
				own.Expected[at] = spell{s.Interval, s.Expected * (own.weight * math.Exp(weights[s.Interval]+own.score))}
			}
			if !yield(i, own) {
				return
			}
		}
	}
}

// search looks for the logarithm of the hazard in each interval, and the coefficients.
func (p Piecewise) search(state engine.State) fit.Objective {
	var names []string
	for _, end := range p.allEnds(state) {
		names = append(names, fmt.Sprint("until ", end))
	}

	intervals := len(names)
	names = append(names, p.Design.Names()...)
	return fit.Objective{Columns: names, Evaluate: func(weights []float64, rows *table.Table) fit.Derivatives {
		// The Poisson loss is the expected events minus, for an event, its log hazard. Among the intervals the Hessian is diagonal.
		// The block of the columns is the end of the upper triangle, so it is summed apart in slopes and copied there.
		d := fit.NewDerivatives(len(weights))
		slopes := fit.NewDerivatives(len(weights) - intervals)
		at := func(i, j int) *float64 { return &d.Hessian[cholesky.Triangle(len(weights), i, j)] }
		for _, own := range p.Patients(state, weights, rows) {
			all := 0.
			for _, e := range own.Expected {
				all += e.Expected
				d.Gradient[e.Interval] += e.Expected
				*at(e.Interval, e.Interval) += e.Expected
				for j, x := range own.x {
					*at(e.Interval, intervals+j) += e.Expected * x
				}
			}

			d.Loss += all
			slopes.AddOuter(all, own.x)
			if own.Event >= 0 {
				d.Loss -= own.weight * (weights[own.Event] + own.score)
				d.Gradient[own.Event] -= own.weight
				all -= own.weight
			}

			for j, x := range own.x {
				d.Gradient[intervals+j] += all * x
			}
		}
		copy(d.Hessian[len(d.Hessian)-len(slopes.Hessian):], slopes.Hessian)
		return d
	}}
}

// influences yields each patient's score vector, the gradient of its log-likelihood, for the meat of the sandwich.
func (p Piecewise) influences(state engine.State, rows *table.Table) iter.Seq2[int, []float64] {
	weights := state[fit.KeyWeights]
	intervals := len(p.allEnds(state))
	return func(yield func(int, []float64) bool) {
		for i, own := range p.Patients(state, weights, rows) {
			score := make([]float64, len(weights))
			all := 0.
			if own.Event >= 0 {
				score[own.Event] = own.weight
				all = own.weight
			}
			for _, e := range own.Expected {
				score[e.Interval] -= e.Expected
				all -= e.Expected
			}
			for j, x := range own.x {
				score[intervals+j] = all * x
			}
			if !yield(i, score) {
				return
			}
		}
	}
}

// Step sums the moments of the columns and the life table, takes Newton steps, and last sums the likely error and the meat
// of the sandwich.
func (p Piecewise) Step(state engine.State) engine.Step {
	if state[fit.KeyMoments] == nil {
		return engine.Concat(p.firstStep(false), p.tiesStep())
	}
	if s := p.pooledTable().Step(state); s.Len > 0 {
		return s.Then(p.begin)
	}

	p.pooled = p.timePoints(state)
	// There are no usable intervals, so nothing is fitted, and Result refuses.
	if p.allEnds(state) == nil || state[keyCoarse] != nil {
		return engine.Step{}
	}
	if s := p.search(state).Step(state); s.Len > 0 {
		return s
	}

	var meat engine.Step
	if p.needsSandwich(state) {
		meat = p.sandwich.Step(len(state[fit.KeyWeights]), func(rows *table.Table) (*table.Table, iter.Seq2[int, []float64]) {
			return rows, p.influences(state, rows)
		})
	}
	return engine.Concat(p.lossStep(state), meat)
}

// begin starts the search from the life table's hazard, once that table is complete.
func (p Piecewise) begin(state engine.State) engine.State {
	if p.pooledTable().Step(state).Len > 0 {
		return state
	}

	p.pooled = p.timePoints(state)
	return state.With(fit.KeyWeights, make([]float64, len(p.allEnds(state))+len(p.Design.Columns))...).With(keyChecksError, 1)
}

const tooCoarse = ", which is too coarse for one baseline hazard of all hospitals: add + strata(hospital), which is exact"

// Result returns hazard ratios, and the intervals.
func (p Piecewise) Result(state engine.State) result.Answer {
	p.pooled = p.timePoints(state)
	names := p.search(state).Columns
	ends := p.allEnds(state)
	if state[keyCoarse] != nil {
		return result.Answer{Refused: "the events fill fewer than 3 intervals of time" + tooCoarse}
	}
	if ends == nil {
		return result.Answer{Refused: "too few patients have the event, or a few are observed for far longer than all others: " +
			"add + strata(hospital)"}
	}

	e := fit.NewEstimates(state, names, p.Design)
	e.Ratio = "hazard"
	e.MarkSeparated(state, p.Design, p.scales(state), len(ends))
	if why := cmp.Or(p.diverges(state), e.Refusal); why != "" {
		return result.Answer{Refused: why}
	}

	a := result.Answer{
		Glance: map[string]result.Number{
			"nobs": result.Number(state.Scalar(engine.KeyRows)), "nevent": result.Number(state.Scalar(fit.KeyEvents)),
		},
	}

	for _, end := range ends {
		a.Ends = append(a.Ends, result.Number(num.Tidy(end)))
	}

	clear(e.Missing[:len(ends)]) // the baseline hazard follows a coefficient that diverges
	a.Note = e.Note(p.Design)
	engine.AddNote(&a, fmt.Sprintf("These figures are approximate, though near R's: one baseline hazard for all hospitals is fitted "+
		"in %s of time, the first until %v and the last until %v. With + strata(hospital) they are exact.",
		words.Count(len(ends), "interval"), slices.Min(a.Ends), slices.Max(a.Ends)))
	p.warnOfOutcomeAmongTerms(&a)
	e.AddTerms(&a, len(ends), fit.Slopes(len(names), len(ends), p.scales(state), 1))
	if p.averageError(state, a.Terms) > maxError {
		return result.Answer{Refused: "a large share of the patients at risk have the event within one interval of time" + tooCoarse}
	}
	if patientsError(state, a.Terms) > maxPatientsError(len(ends)) {
		return result.Answer{Refused: "some patients have so high a hazard that their order within an interval of time could move an " +
			"estimate by half a standard error: add + strata(hospital), which is exact, or take the logarithm of a skewed variable"}
	}
	if p.tieBias(state, a.Terms) > maxTieBias {
		return result.Answer{Refused: "so many times are tied that one baseline hazard of all hospitals would bias the estimates: " +
			"add + strata(hospital), which is exact"}
	}

	fit.AddTermTests(&a, p.Design, 0)
	if state[fit.KeyMeat] != nil {
		p.sandwich.Describe(&a, state)
	}
	a.Model = p.model(state, a.Terms)
	a.Means = p.means(state)
	a.Model.Baseline = p.fittedBaseline(state, a.Terms)
	return a
}

func (p Piecewise) Reveals() string {
	return "How strongly each item is related to the time until the event, and the number of events. " + survival.RevealsExits +
		" How often events fall on the same day. The totals in each step that lead there are for intervals with at least 10 events."
}
