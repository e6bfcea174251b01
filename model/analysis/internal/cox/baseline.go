package cox

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/survival"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// baselineHazard is the cumulative hazard of all patients, which is linear between its times. It gives the baseline hazard of
// [Piecewise] its shape within each interval.
type baselineHazard struct {
	time           []float64
	hazard         []float64
	weightedHazard []float64 // the same, weighted by the censoring curve, for competing events: see [cohort.subdistribution]
	uncensored     []float64 // the censoring curve
	tied           []float64 // Efron's correction for tied events
}

// add extends the curves to a later time.
func (b *baselineHazard) add(time, hazard, weightedHazard, uncensored, tied float64) {
	last := len(b.time) - 1
	b.time = append(b.time, time)
	b.hazard = append(b.hazard, b.hazard[last]+hazard)
	b.weightedHazard = append(b.weightedHazard, b.weightedHazard[last]+weightedHazard)
	b.uncensored = append(b.uncensored, uncensored)
	b.tied = append(b.tied, tied)
}

// interpolate returns one of b's cumulative curves, hazard or weightedHazard, at a time.
func (b baselineHazard) interpolate(sums []float64, time float64) float64 {
	return survival.CurveBefore(b.time, sums, time)
}

// parts returns how the exits of a period are spread over it.
func (p Piecewise) parts(state engine.State, t result.Period) []survival.Part {
	return survival.PartsAt(p.timePoints(state), t.Time)
}

// isInstant reports whether all exits of a period are at one time.
func (p Piecewise) isInstant(state engine.State, t result.Period) bool {
	parts := p.parts(state, t)
	return len(parts) == 1 && parts[0].Times == 1
}

// hazard returns the cumulative hazard of the modelled cause in a period. As in Efron's method, a patient with an event is at risk
// of half of the others.
func (p Piecewise) hazard(state engine.State, t result.Period) float64 {
	// Spread over a period, events of every cause shorten the exposure. At one instant only the ties of the modelled cause do.
	leaving := t.Events()
	if p.isInstant(state, t) {
		leaving = p.events(t)
	}
	return p.events(t) / (t.Exposed - float64(max(0, leaving-1)/2))
}

// tiedWith returns how many others of a period's events are expected at the time of an event in one of its parts.
func tiedWith(events float64, part survival.Part) float64 {
	return max(0, events-1) * part.Share / part.Times
}

// baseline builds the cumulative hazard of the chosen stratum from the life table. Each period's hazard is spread over its parts in
// proportion to their exits.
func (p Piecewise) baseline(state engine.State) baselineHazard {
	before := -p.pooledTable().Width(state) // there can be events at time 0
	// The curves begin one step before time 0, without any hazard, and with the censoring curve at 1.
	b := baselineHazard{[]float64{before}, []float64{0}, []float64{0}, []float64{1}, []float64{0}}

	// Before each period: survival free of any event, the cumulative incidence of the modelled cause, and the censoring curve.
	surviving := 1.
	incidence := 0.
	uncensored := 1.

	for _, t := range p.periods(state) {
		events := p.events(t)
		hazard := p.hazard(state, t)
		instant := p.isInstant(state, t)
		if p.outcome != nil {
			hazard *= surviving / (1 - incidence) // the subdistribution hazard: patients with a competing event stay at risk
		}
		incidence += surviving * events / t.Exposed
		surviving *= 1 - t.Events()/t.Exposed

		// observed is the number at risk of censoring. Half of a period's events precede the average censoring, and at one instant all do.
		observed := t.AtRisk - t.Events()/2
		lost := 0. // the fall of the censoring curve
		if instant {
			observed = t.AtRisk - t.Events()
		}
		if observed > 0 {
			lost = uncensored * t.Ended[0] / observed
		}

		for _, part := range p.parts(state, t) {
			// The curves are flat over a gap without exits.
			if t.Timing.Step > 0 && part.From > b.time[len(b.time)-1] {
				b.add(part.From, 0, 0, uncensored, 0)
			}

			// meanUncensored is the mean of the censoring curve over the part. By Efron's method a patient with an event escapes the
			// hazard of half of the events that are tied with it.
			tied := 0.
			meanUncensored := uncensored - lost*part.Share*(1-1/part.Times)/2
			if events > 0 && !p.breslow {
				tied = hazard / events * tiedWith(events, part) / 2
			}
			uncensored -= lost * part.Share
			b.add(part.To, hazard*part.Share, hazard*part.Share*meanUncensored, uncensored, tied)
		}
	}

	return b
}

// fittedBaseline returns the baseline hazard for the model's file, or nil if each stratum has its own. Readers get that file, so in a
// study it has a point only after every minEvents events. It ends with the follow-up.
func (p Piecewise) fittedBaseline(state engine.State, terms []result.Term) *fitted.Baseline {
	if p.by != nil || p.pooledTable().OnCalendar(state) {
		return nil
	}

	weights := state[fit.KeyWeights]
	shape := p.baseline(state)
	intervals := p.intervals(state)
	shift := 0. // the model's score leaves out the columns without an estimate, which are 0 in the patients that it predicts for
	for j, s := range p.scales(state) {
		if math.IsNaN(float64(terms[j].Estimate)) {
			shift += weights[len(intervals)+j] * s.Standardise(0)
		}
	}

	b := &fitted.Baseline{Variable: p.Exit.Name, Unit: p.Exit.Unit, Step: p.Exit.Step, NinthDecile: p.Exit.NinthDecile}
	step := p.pooledTable().Width(state)
	total := 0.
	add := func(time float64) {
		if time = num.Tidy(time); len(b.Times) == 0 || time > b.Times[len(b.Times)-1] {
			b.Times = append(b.Times, time)
			b.Hazards = append(b.Hazards, total)
		}
	}

	for i, periods := range intervals {
		// left counts the interval's events that are still to come, and held those since the last point. A point needs minEvents on
		// both sides.
		var left, held float64
		for _, t := range periods {
			left += p.events(t)
		}

		from := 0.
		for _, t := range periods {
			events := p.events(t)
			if held == 0 {
				from = p.parts(state, t)[0].From
			}

			left -= events
			held += events
			if events > 0 && (left == 0 || min(left, held) >= minEvents) {
				add(min(max(0, from), t.Time-step)) // time 0 has a hazard only if it is an interval of its own
				total += math.Exp(weights[i]+shift) * (shape.interpolate(shape.hazard, t.Time) - shape.interpolate(shape.hazard, from))
				add(t.Time)
				held = 0
			}
		}
	}

	all := p.pooledTable().Periods(p.timePoints(state), 0)
	last := all[len(all)-1]
	add(last.Time)
	// Reach is 0 in a study of a release up to 0.4.0, whose table does not say how far enough patients were followed.
	if b.Followed = last.Timing.Reach != 0; b.Followed {
		b.Competing = p.competing
	}

	if last.Timing.Reach == result.BeyondFollowUp {
		end := 0.
		if len(all) > 1 {
			end = all[len(all)-2].Time
		}
		endWithFollowUp(b, num.Tidy(end), func(time float64) float64 { return shape.interpolate(shape.hazard, time) })
	}
	return b
}

// endWithFollowUp cuts a baseline hazard at the last time to which enough patients were followed. If that is within a rise, its share
// of the rise follows the life table's hazard, rounded to quarters so that it shows no small count of events.
func endWithFollowUp(b *fitted.Baseline, end float64, lifeTable func(time float64) float64) {
	next, found := slices.BinarySearch(b.Times, end)
	times := b.Times
	hazards := b.Hazards
	b.Times = times[:next+1]
	b.Hazards = hazards[:next+1]

	switch {
	case found:
		return
	case next == 0:
		hazards[0] = 0
	case hazards[next] > hazards[next-1]:
		from := lifeTable(times[next-1])
		share := math.Round(4*(lifeTable(end)-from)/(lifeTable(times[next])-from)) / 4
		b.Ceiling = hazards[next]
		hazards[next] = min(hazards[next], hazards[next-1]+share*(hazards[next]-hazards[next-1]))
	}
	times[next] = end
}
