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

// Piecewise is Cox's model with one baseline hazard for all hospitals: a Poisson regression of events on the time that patients
// are at risk (Holford 1980, Biometrics 36, 299; Laird, Olivier 1981, Journal of the American Statistical Association 76, 231).
// Within an interval the hazard follows the life table of all patients, and the model finds its height. Sums over those at risk
// on a single day would show patients. So an interval holds minEvents events, and no patient has more than about a tenth of
// the weight of its sums.
type Piecewise struct {
	Model
	by      *table.Variable      // strata, each with a baseline hazard and intervals of its own; nil: there is one
	stratum int                  // that periods, ends and baseline are about
	pooled  []survival.TimePoint // the life table, once a step has read it from the state
}

const (
	minEvents    = disclosure.FewestPatients // in an interval
	maxIntervals = 50
	// With delayed entry or time-dependent covariates the risk set changes quickly, so that intervals have to be shorter.
	maxEntryIntervals = 200

	// With fewer than minIntervals the hazard is nearly taken as constant, which can move an estimate by most of a standard error.
	minIntervals = 3
	// Where one person has all tables, fewer than fewEvents get an interval for each event or two.
	fewEvents = 100
	// A stratum has at least intervalsPerStratum where its events suffice.
	intervalsPerStratum = 6
)

// pooledTable returns when patients were last seen.
func (p Piecewise) pooledTable() survival.LifeTable {
	l := survival.LifeTable{Outcome: p.Outcome, By: p.by, Exact: p.exact}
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

// periods returns the life table up to the last event. In a study the last periods are merged until no patient has more than a tenth
// of their person-time. The result is empty if even one period for everything is not enough.
func (p Piecewise) periods(state engine.State) []result.Period {
	list := p.pooledTable().Periods(p.timePoints(state), p.stratum)
	for len(list) > 0 && p.events(list[len(list)-1]) == 0 {
		list = list[:len(list)-1]
	}

	for !p.pooledTable().Exact && len(list) > 0 {
		last, from := list[len(list)-1], 0.
		if len(list) > 1 {
			from = list[len(list)-2].Time
		}
		if p.observed(state, from, last.Time) >= float64(disclosure.FewestPatients*(last.Time-from)) {
			break
		}
		if list = list[:len(list)-1]; len(list) > 0 {
			list[len(list)-1] = joinPeriods(list[len(list)-1], last)
		}
	}

	return list
}

// joinPeriods returns both periods as one.
func joinPeriods(t result.Period, next result.Period) result.Period {
	both := result.Period{Time: next.Time, AtRisk: t.AtRisk, Exposed: t.Exposed + next.Exposed - next.AtRisk}
	for i, n := range t.Ended {
		both.Ended = append(both.Ended, n+next.Ended[i])
	}
	return both
}

// observed returns for how long all patients together were observed, at least, between two times.
func (p Piecewise) observed(state engine.State, from, to float64) (time float64) {
	if p.by != nil {
		begins := 0.
		for _, m := range p.timePoints(state) {
			time, begins = time+float64(num.Sum(m.Ended[p.stratum])*max(0, min(begins, to)-from)), m.Time
		}
		return time
	}

	for step, patients := range state[survival.KeyTimes] {
		begins := float64(max(0, step-1)) * p.pooledTable().Width(state)
		time += float64(patients * max(0, min(begins, to)-from))
	}
	return time
}

// eventsPerInterval returns how many events an interval holds at least. A small stratum gets shorter intervals than the others, as
// far as the disclosure rules allow.
func (p Piecewise) eventsPerInterval(state engine.State) float64 {
	events, own, fewest := state.Scalar(fit.KeyEvents), 0., float64(minEvents)
	for _, t := range p.periods(state) {
		own += p.events(t)
	}

	least := events / maxIntervals
	if p.Entry != nil {
		least = events / maxEntryIntervals
	}
	if p.by != nil {
		least = min(least, own/intervalsPerStratum)
	}
	if p.pooledTable().Exact && (events < fewEvents || p.by != nil || p.Entry != nil) {
		fewest = 1
	}

	return max(fewest, least)
}

// Ends returns the end of each interval. The last one is at the last event.
func (p Piecewise) Ends(state engine.State) (ends []float64) {
	least, held, last := p.eventsPerInterval(state), 0., 0.
	for _, t := range p.periods(state) {
		held, last = held+p.events(t), t.Time
		if held >= least {
			ends, held = append(ends, last), 0
		}
	}

	if len(ends) > 0 {
		ends[len(ends)-1] = last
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

// tooCoarse reports whether a stratum with events has too few intervals. Where one person has all tables, times are exact.
func (p Piecewise) tooCoarse(state engine.State) bool {
	for s := range p.pooledTable().Groups() {
		if n := len(p.in(s).Ends(state)); n > 0 && n < minIntervals && !p.pooledTable().Exact {
			return true
		}
	}

	return false
}

// maxTieBias is the bias, in standard errors, up to which tied times are accepted.
const maxTieBias = 0.25

// tiesStep sums how heavily events are tied. A study's life table does not show ties within a step of its grid, so each hospital
// looks at its own times. It rounds its part, whose digits would show the sizes of single risk sets.
func (p Piecewise) tiesStep() engine.Step {
	if p.exact || p.breslow {
		return engine.Step{}
	}

	return engine.Store(keyTied, 1, func(rows *table.Table) []float64 {
		return []float64{math.Round(4*survival.LifeTable{Outcome: p.Outcome, By: p.by}.TiedHazard(rows)) / 4}
	})
}

// tieBias estimates by how many standard errors tied times attenuate the terms. In a study ties count as in Breslow's method, which
// shrinks a coefficient by about half the hazard at the tied times.
func (p Piecewise) tieBias(state engine.State, terms []result.Term) (bias float64) {
	hazard := state.Scalar(keyTied) / state.Scalar(fit.KeyEvents)
	for _, t := range terms {
		if own := math.Abs(float64(t.Estimate/t.StdError)) * hazard / 2; own > bias {
			bias = own
		}
	}

	return bias
}

// baselineHazard is the cumulative hazard of all patients at the end of each period of their life table.
type baselineHazard struct {
	time    []float64
	hazard  []float64
	staying []float64 // the same, weighted by the censoring curve, for competing events: see [cohort.subdistribution]
	stayed  []float64 // that curve
	tied    []float64 // Efron's correction for tied events
}

func (p Piecewise) baseline(state engine.State) baselineHazard {
	b := baselineHazard{[]float64{0}, []float64{0}, []float64{0}, []float64{1}, []float64{0}}
	surviving, incidence := 1., 0.
	for i, t := range p.periods(state) {
		events, all := p.events(t), t.Events()
		exposed := t.Exposed - all/2 // who has an event in a period is there for half of it
		if p.pooledTable().Exact {
			exposed = t.Exposed - max(0, events-1)/2
		}

		there := exposed
		if p.outcome != nil {
			there *= (1 - incidence) / surviving // and those with another event
		}

		hazard, stayed, without := events/there, b.stayed[i], all
		if !p.pooledTable().Exact {
			without /= 2
		}

		after := stayed
		if t.AtRisk > without {
			after *= 1 - t.Ended[0]/(t.AtRisk-without)
		}

		incidence += surviving * events / t.Exposed
		surviving *= 1 - all/t.Exposed
		if !p.pooledTable().Exact {
			stayed = (stayed + after) / 2
		}

		b.time, b.hazard = append(b.time, t.Time), append(b.hazard, b.hazard[i]+hazard)
		b.staying, b.stayed = append(b.staying, b.staying[i]+hazard*stayed), append(b.stayed, after)
		b.tied = append(b.tied, 0)
		if p.pooledTable().Exact && events > 0 && !p.breslow {
			b.tied[i+1] = hazard * (events - 1) / (2 * events)
		}
	}

	return b
}

// along returns a sum up to a time. Within a period it grows evenly.
func (b baselineHazard) along(sums []float64, time float64) float64 {
	return survival.CurveBefore(b.time, sums, time, false)
}

// spell is the time that a patient was at risk in an interval, and how many events an average patient is expected to have then.
type spell struct {
	Interval int
	Expected float64
}

// entry returns the last time of the life table at which a patient was not yet at risk. Delayed entry needs an exact table, whose
// hazard does not grow between its times.
func (p Piecewise) entry(b baselineHazard, rows *table.Table, row int) float64 {
	if p.Entry == nil {
		return 0
	}

	at, found := slices.BinarySearch(b.time, p.pooledTable().EntryTime(rows.Columns[p.Entry.Name][row]))
	if !found {
		at--
	}

	return b.time[at]
}

// spells returns the exposure, by interval, of a patient who exits at a given time.
func (p Piecewise) spells(ends []float64, b baselineHazard, rows *table.Table, row int, to float64) (list []spell) {
	begin := 0.
	died := rows.Columns[p.Event.Name][row] == 1
	other := p.outcome != nil && !died && rows.Columns[p.outcome.Name][row] != 0
	day, _ := slices.BinarySearch(b.time, to)
	entry := p.entry(b, rows, row)

	for i, end := range ends {
		expected := b.along(b.hazard, min(to, end)) - b.along(b.hazard, min(to, max(begin, entry)))
		if died && to > begin && to <= end {
			expected -= b.tied[day]
		}
		if after := max(to, begin); other && after < end && b.stayed[max(day, 1)-1] > 0 {
			expected += (b.along(b.staying, end) - b.along(b.staying, after)) / b.stayed[max(day, 1)-1]
		}
		if expected > 0 {
			list = append(list, spell{i, expected})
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
	x, count, columns := p.Design.Matrix(rows, len(p.Design.Columns)), engine.WeightsOf(rows), p.scales(state)
	pooled := p.pooledTable()
	width := pooled.Width(state)

	var ends [][]float64
	var hazards []baselineHazard
	firsts := []int{0} // the weight of each stratum's first interval, and of the first column
	for s := range pooled.Groups() {
		ends, hazards = append(ends, p.in(s).Ends(state)), append(hazards, p.in(s).baseline(state))
		firsts = append(firsts, firsts[s]+len(ends[s]))
	}

	return func(yield func(int, patient) bool) {
		for i := range x {
			for j, s := range columns {
				x[i][j] = s.Standardise(x[i][j])
			}

			stratum, time := pooled.GroupOf(rows, i), pooled.ExitTime(rows.Columns[p.Exit.Name][i], width)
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
		d, slopes := fit.NewDerivatives(len(weights)), fit.NewDerivatives(len(weights)-intervals)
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

// influences returns the patients' scores.
func (p Piecewise) influences(state engine.State, rows *table.Table) iter.Seq2[int, []float64] {
	weights, intervals := state[fit.KeyWeights], len(p.allEnds(state))
	return func(yield func(int, []float64) bool) {
		for i, own := range p.Patients(state, weights, rows) {
			score, all := make([]float64, len(weights)), 0.
			if own.Event >= 0 {
				score[own.Event], all = own.weight, own.weight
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

// Step sums the moments of the columns and the life table, takes Newton steps, and last sums the meat of the sandwich.
func (p Piecewise) Step(state engine.State) engine.Step {
	if state[fit.KeyMoments] == nil {
		return engine.Concat(p.firstStep(), p.tiesStep())
	}
	if s := p.pooledTable().Step(state); s.Len > 0 {
		return s.Then(p.begin)
	}

	p.pooled = p.timePoints(state)
	if p.allEnds(state) == nil || state[keyCoarse] != nil {
		return engine.Step{}
	}
	if s := p.search(state).Step(state); s.Len > 0 || !p.needsSandwich(state) {
		return s
	}

	return p.sandwich.Step(len(state[fit.KeyWeights]), func(rows *table.Table) (*table.Table, iter.Seq2[int, []float64]) {
		return rows, p.influences(state, rows)
	})
}

// begin starts the search from the life table's hazard, once that table is complete.
func (p Piecewise) begin(state engine.State) engine.State {
	if p.pooledTable().Step(state).Len > 0 {
		return state
	}

	p.pooled = p.timePoints(state)
	state = state.With(fit.KeyWeights, make([]float64, len(p.allEnds(state))+len(p.Design.Columns))...)
	if p.tooCoarse(state) {
		state = state.With(keyCoarse, 1)
	}
	return state
}

// Result returns hazard ratios, and the intervals.
func (p Piecewise) Result(state engine.State) result.Answer {
	p.pooled = p.timePoints(state)
	names, ends := p.search(state).Columns, p.allEnds(state)
	if state[keyCoarse] != nil {
		return result.Answer{Refused: fmt.Sprintf("the events fill fewer than %d intervals of time, which is too coarse for one baseline "+
			"hazard of all hospitals: add + strata(hospital), which is exact", minIntervals)}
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

	a.Note = e.Note(p.Design)
	engine.AddNote(&a, fmt.Sprintf("These figures are approximate, though near R's: one baseline hazard for all hospitals is fitted "+
		"in %s of time, the first until %v and the last until %v. With + strata(hospital) they are exact.",
		words.Count(len(ends), "interval"), slices.Min(a.Ends), slices.Max(a.Ends)))
	e.AddTerms(&a, len(ends), fit.Slopes(len(names), len(ends), p.scales(state), 1))
	if p.tieBias(state, a.Terms) > maxTieBias {
		return result.Answer{Refused: "so many times are tied that one baseline hazard of all hospitals would bias the estimates: " +
			"add + strata(hospital), which is exact"}
	}

	fit.AddTermTests(&a, p.Design, 0)
	if state[fit.KeyMeat] != nil {
		p.sandwich.Describe(&a, state)
	}
	a.Model, a.Means = p.model(state, a.Terms), p.means(state)
	return a
}

func (p Piecewise) Reveals() string {
	return "How strongly each item is related to the time until the event, the number of events, and how many patients were last seen in " +
		"steps of 30 or 90 days. How often events fall on the same day. " +
		"The totals in each step that lead there are for intervals with at least 10 events."
}
