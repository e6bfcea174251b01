package cox

import (
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/survival"
	"consilium/model/analysis/result"
)

// baselineHazard is the cumulative hazard of all patients, which is linear between its times. It gives the baseline hazard of
// [Piecewise] its shape within each interval.
type baselineHazard struct {
	time    []float64
	hazard  []float64
	staying []float64 // the same, weighted by the censoring curve, for competing events: see [cohort.subdistribution]
	stayed  []float64 // that curve
	tied    []float64 // Efron's correction for tied events
}

// add extends the curves to a later time.
func (b *baselineHazard) add(time, hazard, staying, stayed, tied float64) {
	last := len(b.time) - 1
	b.time, b.hazard, b.staying = append(b.time, time), append(b.hazard, b.hazard[last]+hazard), append(b.staying, b.staying[last]+staying)
	b.stayed, b.tied = append(b.stayed, stayed), append(b.tied, tied)
}

// along returns a sum up to a time.
func (b baselineHazard) along(sums []float64, time float64) float64 {
	return survival.CurveBefore(b.time, sums, time, false)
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

func (p Piecewise) baseline(state engine.State) baselineHazard {
	before := -p.pooledTable().Width(state) // there can be events at time 0
	b := baselineHazard{[]float64{before}, []float64{0}, []float64{0}, []float64{1}, []float64{0}}
	surviving, incidence, stayed := 1., 0., 1.

	for _, t := range p.periods(state) {
		events, hazard, instant := p.events(t), p.hazard(state, t), p.isInstant(state, t)
		if p.outcome != nil {
			hazard *= surviving / (1 - incidence) // those with another event are still at risk
		}
		incidence += surviving * events / t.Exposed
		surviving *= 1 - t.Events()/t.Exposed

		observed, lost := t.AtRisk-t.Events()/2, 0. // the fall of the censoring curve
		if instant {
			observed = t.AtRisk - t.Events()
		}
		if observed > 0 {
			lost = stayed * t.Ended[0] / observed
		}

		for _, part := range p.parts(state, t) {
			if t.Timing.Step > 0 && part.From > b.time[len(b.time)-1] {
				b.add(part.From, 0, 0, stayed, 0)
			}

			tied, meanStayed := 0., stayed-lost*part.Share*(1-1/part.Times)/2
			if events > 0 && !p.breslow {
				tied = hazard / events * tiedWith(events, part) / 2
			}
			stayed -= lost * part.Share
			b.add(part.To, hazard*part.Share, hazard*part.Share*meanStayed, stayed, tied)
		}
	}

	return b
}
