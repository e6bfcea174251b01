package analysis

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"consilium/internal/words"
	"consilium/model/cholesky"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// piecewise is Cox's model with one baseline hazard for all hospitals: a Poisson regression of events on the time that patients
// are at risk (Holford 1980, Biometrics 36, 299; Laird, Olivier 1981, Journal of the American Statistical Association 76, 231).
// Within an interval the hazard follows the life table of all patients, and the model finds its height. Sums over those at risk
// on a single day would show patients. So an interval holds minEvents events, and no patient has more than about a tenth of
// the weight of its sums.
type piecewise struct {
	coxModel
	by      *table.Variable // strata, each with a baseline hazard and intervals of its own; nil: there is one
	stratum int             // that periods, ends and baseline are about
}

const (
	minEvents    = disclosure.FewestPatients // in an interval
	maxIntervals = 50

	// With fewer than minIntervals the hazard is nearly taken as constant, which can move an estimate by most of a standard error.
	minIntervals = 3
	// Where one person has all tables, fewer than fewEvents get an interval for each event or two.
	fewEvents = 100
	// A stratum has at least intervalsPerStratum where its events suffice.
	intervalsPerStratum = 6
)

// pooledTable returns when patients were last seen.
func (p piecewise) pooledTable() actuarialTable {
	l := actuarialTable{survOutcome: p.survOutcome, by: p.by, exact: p.exact && p.isDiscrete()}
	if p.outcome != nil {
		l.event = p.outcome
	}
	return l
}

// events counts those of the model in a period, and not those of other causes.
func (p piecewise) events(t period) float64 {
	if p.outcome == nil {
		return t.events()
	}
	return t.ended[p.cause]
}

// periods returns those of the life table, up to the last event. In studies it joins the last ones until the patient who is
// observed for longest has a tenth of their time. There are none where that needs all.
func (p piecewise) periods(state State) []period {
	list := p.pooledTable().periods(p.pooledTable().pooled(state), p.stratum)
	for len(list) > 0 && p.events(list[len(list)-1]) == 0 {
		list = list[:len(list)-1]
	}
	for !p.pooledTable().exact && len(list) > 0 {
		last, from := list[len(list)-1], 0.
		if len(list) > 1 {
			from = list[len(list)-2].time
		}
		if p.observed(state, from, last.time) >= float64(disclosure.FewestPatients*(last.time-from)) {
			break
		}
		if list = list[:len(list)-1]; len(list) > 0 {
			list[len(list)-1] = joinPeriods(list[len(list)-1], last)
		}
	}
	return list
}

// joinPeriods returns both periods as one.
func joinPeriods(t period, next period) period {
	both := period{time: next.time, atRisk: t.atRisk, exposed: t.exposed + next.exposed - next.atRisk}
	for i, n := range t.ended {
		both.ended = append(both.ended, n+next.ended[i])
	}
	return both
}

// observed returns for how long all patients together were observed, at least, between two times.
func (p piecewise) observed(state State, from, to float64) (time float64) {
	if p.by != nil {
		begins := 0.
		for _, m := range p.pooledTable().pooled(state) {
			time, begins = time+float64(sumOf(m.ended[p.stratum])*max(0, min(begins, to)-from)), m.time
		}
		return time
	}

	for step, patients := range state["times"] {
		begins := float64(max(0, step-1)) * p.pooledTable().width(state)
		time += float64(patients * max(0, min(begins, to)-from))
	}
	return time
}

// eventsPerInterval returns how many events an interval holds at least. A small stratum gets shorter intervals than the others, as
// far as the disclosure rules allow.
func (p piecewise) eventsPerInterval(state State) float64 {
	events, own, fewest := state.scalar("events"), 0., float64(minEvents)
	for _, t := range p.periods(state) {
		own += p.events(t)
	}

	least := events / maxIntervals
	if p.by != nil {
		least = min(least, own/intervalsPerStratum)
	}
	if p.pooledTable().exact && (events < fewEvents || p.by != nil) {
		fewest = 1
	}

	return max(fewest, least)
}

// ends returns the end of each interval. The last one is at the last event.
func (p piecewise) ends(state State) (ends []float64) {
	least, held, last := p.eventsPerInterval(state), 0., 0.
	for _, t := range p.periods(state) {
		held, last = held+p.events(t), t.time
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
func (p piecewise) in(stratum int) piecewise {
	p.stratum = stratum
	return p
}

// allEnds returns those of all strata, one after the other. It is nil if a stratum has events and no interval.
func (p piecewise) allEnds(state State) (all []float64) {
	for s := range p.pooledTable().groups() {
		ends := p.in(s).ends(state)
		if ends == nil && slices.ContainsFunc(p.pooledTable().periods(p.pooledTable().pooled(state), s), func(t period) bool { return p.events(t) > 0 }) {
			return nil
		}
		all = append(all, ends...)
	}

	return all
}

// tooCoarse reports whether a stratum with events has too few intervals. Where one person has all tables, times are exact.
func (p piecewise) tooCoarse(state State) bool {
	for s := range p.pooledTable().groups() {
		if n := len(p.in(s).ends(state)); n > 0 && n < minIntervals && !p.pooledTable().exact {
			return true
		}
	}

	return false
}

// timeOf returns a patient's time. One at the end of a step gets the same bits as that end, whatever the rounding of decimals.
func timeOf(time, width float64) float64 {
	if end := float64(stepOf(time, width)) * width; math.Abs(time-end) < 1e-9*width {
		return end
	}

	return time
}

// baselineHazard is that of all patients over time, from their life table: sums up to the end of each period.
type baselineHazard struct {
	time    []float64
	hazard  []float64
	staying []float64 // of those who had another event, times the censoring curve: see [cohort.subdistribution]
	stayed  []float64 // that curve
	tied    []float64 // by how much less those are at risk who have the event (Efron)
}

func (p piecewise) baseline(state State) baselineHazard {
	b := baselineHazard{[]float64{0}, []float64{0}, []float64{0}, []float64{1}, []float64{0}}
	surviving, incidence := 1., 0.
	for i, t := range p.periods(state) {
		events, all := p.events(t), t.events()
		exposed := t.exposed - all/2 // who has an event in a period is there for half of it
		if p.pooledTable().exact {
			exposed = t.exposed - max(0, events-1)/2
		}
		there := exposed
		if p.outcome != nil {
			there *= (1 - incidence) / surviving // and those with another event
		}
		hazard, stayed, without := events/there, b.stayed[i], all
		if !p.pooledTable().exact {
			without /= 2
		}
		after := stayed
		if t.atRisk > without {
			after *= 1 - t.ended[0]/(t.atRisk-without)
		}
		incidence += surviving * events / t.exposed
		surviving *= 1 - all/t.exposed
		if !p.pooledTable().exact {
			stayed = (stayed + after) / 2
		}
		b.time, b.hazard = append(b.time, t.time), append(b.hazard, b.hazard[i]+hazard)
		b.staying, b.stayed = append(b.staying, b.staying[i]+hazard*stayed), append(b.stayed, after)
		b.tied = append(b.tied, 0)
		if p.pooledTable().exact && events > 0 {
			b.tied[i+1] = hazard * (events - 1) / (2 * events)
		}
	}
	return b
}

// along returns a sum up to a time. Within a period it grows evenly.
func (b baselineHazard) along(sums []float64, time float64) float64 {
	return curveBefore(b.time, sums, time, false)
}

// spell is the time that a patient was at risk in an interval, and how many events an average patient is expected to have then.
type spell struct {
	interval int
	expected float64
}

// spells returns those of a patient who was observed until a time.
func (p piecewise) spells(ends []float64, b baselineHazard, rows *table.Table, row int, to float64) (list []spell) {
	begin := 0.
	died := rows.Columns[p.event.Name][row] == 1
	other := p.outcome != nil && !died && rows.Columns[p.outcome.Name][row] != 0
	day, _ := slices.BinarySearch(b.time, to)
	for i, end := range ends {
		expected := b.along(b.hazard, min(to, end)) - b.along(b.hazard, min(to, begin))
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

// patient is what one adds, at some weights: events, and how many he was expected to have in each interval.
type patient struct {
	x        []float64
	weight   float64
	score    float64
	event    int // the interval of his event, or -1
	expected []spell
}

// patients returns those of this hospital.
func (p piecewise) patients(state State, weights []float64, rows *table.Table) iter.Seq2[int, patient] {
	x, count, columns := p.design.matrix(rows, len(p.design.columns)), weightsOf(rows), p.scales(state)
	lifeTable := p.pooledTable()
	width := lifeTable.width(state)

	var ends [][]float64
	var hazards []baselineHazard
	firsts := []int{0} // the weight of each stratum's first interval, and of the first column
	for s := range lifeTable.groups() {
		ends, hazards = append(ends, p.in(s).ends(state)), append(hazards, p.in(s).baseline(state))
		firsts = append(firsts, firsts[s]+len(ends[s]))
	}

	return func(yield func(int, patient) bool) {
		for i := range x {
			for j, s := range columns {
				x[i][j] = s.standardise(x[i][j])
			}

			stratum, time := lifeTable.groupOf(rows, i), timeOf(rows.Columns[p.exit.Name][i], width)
			own := patient{x: x[i], weight: count[i], score: cholesky.Dot(weights[firsts[len(ends)]:], x[i]), event: -1}
			if rows.Columns[p.event.Name][i] == 1 { // at the latest in the last interval
				own.event, _ = slices.BinarySearch(ends[stratum], time)
				own.event += firsts[stratum]
			}

			own.expected = p.spells(ends[stratum], hazards[stratum], rows, i, time)
			for at, s := range own.expected {
				s.interval += firsts[stratum]
				own.expected[at] = spell{s.interval, s.expected * (own.weight * math.Exp(weights[s.interval]+own.score))}
			}
			if !yield(i, own) {
				return
			}
		}
	}
}

// search looks for the logarithm of the hazard in each interval, and the coefficients.
func (p piecewise) search(state State) objective {
	var names []string
	for _, end := range p.allEnds(state) {
		names = append(names, fmt.Sprint("until ", end))
	}
	intervals := len(names)
	names = append(names, p.design.names()...)
	return objective{names, func(weights []float64, rows *table.Table) derivatives {
		d, slopes := newDerivatives(len(weights)), newDerivatives(len(weights)-intervals)
		at := func(i, j int) *float64 { return &d.hessian[cholesky.Triangle(len(weights), i, j)] }
		for _, own := range p.patients(state, weights, rows) {
			all := 0.
			for _, e := range own.expected {
				all += e.expected
				d.gradient[e.interval] += e.expected
				*at(e.interval, e.interval) += e.expected
				for j, x := range own.x {
					*at(e.interval, intervals+j) += e.expected * x
				}
			}
			d.loss += all
			slopes.addOuter(all, own.x)
			if own.event >= 0 {
				d.loss -= own.weight * (weights[own.event] + own.score)
				d.gradient[own.event] -= own.weight
				all -= own.weight
			}
			for j, x := range own.x {
				d.gradient[intervals+j] += all * x
			}
		}
		copy(d.hessian[len(d.hessian)-len(slopes.hessian):], slopes.hessian)
		return d
	}}
}

// influences returns the patients' scores.
func (p piecewise) influences(state State, rows *table.Table) iter.Seq2[int, []float64] {
	weights, intervals := state["weights"], len(p.allEnds(state))
	return func(yield func(int, []float64) bool) {
		for i, own := range p.patients(state, weights, rows) {
			score, all := make([]float64, len(weights)), 0.
			if own.event >= 0 {
				score[own.event], all = own.weight, own.weight
			}
			for _, e := range own.expected {
				score[e.interval] -= e.expected
				all -= e.expected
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
func (p piecewise) Step(state State) Step {
	if state["moments"] == nil {
		return p.firstStep()
	}
	if s := p.pooledTable().Step(state); s.Len > 0 {
		return s.then(p.begin)
	}
	if p.allEnds(state) == nil || state["coarse"] != nil {
		return Step{}
	}
	if s := p.search(state).Step(state); s.Len > 0 || !p.needsSandwich(state) {
		return s
	}

	return p.sandwich.Step(len(state["weights"]), func(rows *table.Table) (*table.Table, iter.Seq2[int, []float64]) {
		return rows, p.influences(state, rows)
	})
}

// begin starts the search from the life table's hazard, once that table is complete.
func (p piecewise) begin(state State) State {
	if p.pooledTable().Step(state).Len > 0 {
		return state
	}

	state = state.with("weights", make([]float64, len(p.allEnds(state))+len(p.design.columns))...)
	if p.tooCoarse(state) {
		state = state.with("coarse", 1)
	}
	return state
}

// Result returns hazard ratios, and the intervals.
func (p piecewise) Result(state State) Answer {
	names, ends := p.search(state).columns, p.allEnds(state)
	if state["coarse"] != nil {
		return Answer{Refused: fmt.Sprintf("the events fill fewer than %d intervals of time, which is too coarse for one baseline "+
			"hazard of all hospitals: add + strata(hospital), which is exact", minIntervals)}
	}
	if ends == nil {
		return Answer{Refused: "too few patients have the event, or a few are observed for far longer than all others: " +
			"add + strata(hospital)"}
	}
	e := newEstimates(state, names, p.design)
	e.ratio = "hazard"
	e.markSeparated(state, p.design, p.scales(state), len(ends))
	if why := cmp.Or(p.diverges(state), e.refusal); why != "" {
		return Answer{Refused: why}
	}
	a := Answer{Glance: map[string]Number{"nobs": Number(state.scalar("rows")), "nevent": Number(state.scalar("events"))}}
	for _, end := range ends {
		a.Ends = append(a.Ends, Number(tidy(end)))
	}
	a.Note = e.note(p.design)
	addNote(&a, fmt.Sprintf("These figures are near: one baseline hazard for all hospitals is fitted in %s of time, the first until %v "+
		"and the last until %v. With + strata(hospital) they are exact.",
		words.Count(len(ends), "interval"), slices.Min(a.Ends), slices.Max(a.Ends)))
	e.addTerms(&a, len(ends), slopes(len(names), len(ends), p.scales(state), 1))
	addTermTests(&a, p.design, 0)
	if state["varied"] != nil {
		p.sandwich.describe(&a, state)
	}
	a.Model = p.model(state, a.Terms)
	return a
}

func (p piecewise) Reveals() string {
	return "How strongly each item is related to the time until the event, the number of events, and how many patients were last seen in " +
		"steps of 30 or 90 days. The totals in each step that lead there are for intervals with at least 10 events."
}
