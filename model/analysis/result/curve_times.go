package result

import (
	"math"
	"slices"
)

// GroupSize counts the patients behind a group's survival curve, and their events of any cause.
type GroupSize struct {
	Strata string `json:"strata"`
	N      Count  `json:"n"`
	Events Count  `json:"n.event"`
	// AtLeast says that Events counts only those in the curve that readers see, because the rest are few.
	AtLeast bool `json:"at_least,omitempty"`
}

// Estimate is the value of a survival or incidence curve at a chosen time.
type Estimate struct {
	Strata   string `json:"strata"`
	Cause    string `json:"cause,omitempty"`
	Time     Number `json:"time"`
	Risk     Count  `json:"n.risk"`
	RiskLow  Count  `json:"n.risk.low"` // the numbers at risk between which Risk is interpolated
	RiskHigh Count  `json:"n.risk.high"`
	Estimate Number `json:"estimate"`
	StdError Number `json:"std.error"`
	ConfLow  Number `json:"conf.low"`
	ConfHigh Number `json:"conf.high"`
	Bounds   Bounds `json:"-"`
}

// CurveAt evaluates each curve of an answer at the same times, as R's summary(fit, times = …) does. Times after the end of a
// curve are left out. A curve of intervals is interpolated, and so is the number at risk. CurveAt reads only the
// curve's points, so it reveals nothing that they do not.
func (a Answer) CurveAt(times []Number) (values []Estimate) {
	for rest := a.Curve; len(rest) > 0; {
		end := slices.IndexFunc(rest, func(p Point) bool { return p.Strata != rest[0].Strata || p.Cause != rest[0].Cause })
		if end < 0 {
			end = len(rest)
		}
		for _, time := range times {
			if time <= rest[end-1].Time {
				values = append(values, a.evaluate(rest[:end], time))
			}
		}
		rest = rest[end:]
	}
	return values
}

// evaluate returns one curve's value at a time that is not after its last point.
func (a Answer) evaluate(curve []Point, time Number) Estimate {
	i := slices.IndexFunc(curve, func(p Point) bool { return p.Time >= time })
	next := curve[i]
	before := origin(curve[i].Cause)
	if i > 0 {
		before = curve[i-1]
	}

	var e Estimate
	if next.Accuracy.Step > 0 {
		e = interpolate(before, next, a.leaving(next), time, a.ConfType)
		if next.Accuracy.IsProtected && mayDeferCensorings(curve[:i+1], time) {
			e.RiskLow = max(0, e.RiskLow-(MinCount-1))
		}
	} else {
		e = a.stepOrLine(before, next, time)
	}

	if a.Rows != nil && a.Rows.Hides {
		e.Risk = e.Risk.protected()
		e.RiskLow = e.RiskLow.protected()
		e.RiskHigh = e.RiskHigh.protected()
	}
	return e
}

// mayDeferCensorings reports whether the number at risk at a time in the last interval of a protected curve can include patients who
// were censored before. Fewer than MinCount censorings are shown as none, and counted in a later interval.
func mayDeferCensorings(curve []Point, time Number) bool {
	last := len(curve) - 1
	if curve[last].Accuracy.timesBefore(time) == 0 { // nobody has left this interval yet
		last--
	}
	return last >= 0 && curve[last].Censor == 0
}

// stepOrLine evaluates an exact curve, which is a step function, or one on a fixed grid, which is linear between its points.
func (a Answer) stepOrLine(before, next Point, time Number) Estimate {
	passed := Number(0) // of the way from the point before to the next
	switch {
	case time == next.Time:
		passed = 1
	case a.Intervals:
		passed = (time - before.Time) / (next.Time - before.Time)
	}
	between := func(from, to Number) Number {
		switch passed {
		case 0:
			return from
		case 1:
			return to
		}
		return from + passed*(to-from)
	}

	risk := next.Risk
	low := next.Risk
	high := next.Risk
	if a.Intervals && time > 0 {
		leaving := a.leaving(next)
		risk = max(0, high-Count(math.Round(float64(passed)*float64(leaving))))
		low = max(0, high-leaving)
		if passed == 1 {
			high = low
		}
	}

	return Estimate{
		Strata:   next.Strata,
		Cause:    next.Cause,
		Time:     time,
		Risk:     risk,
		RiskLow:  low,
		RiskHigh: high,
		Estimate: between(before.Estimate, next.Estimate),
		StdError: between(before.StdError, next.StdError),
		ConfLow:  between(before.ConfLow, next.ConfLow),
		ConfHigh: between(before.ConfHigh, next.ConfHigh),
	}
}

// leaving counts the patients of a group who were censored, or had an event of any cause, in the interval that ends at a point.
func (a Answer) leaving(end Point) Count {
	if exits := end.Accuracy.TailExits; exits > 0 {
		return Count(exits)
	}

	n := end.Censor
	for _, p := range a.Curve {
		if p.Strata == end.Strata && p.Time == end.Time {
			n += p.Event
		}
	}
	return n
}

// summarised evaluates the curves at the times that the question asks for.
func (a Answer) summarised() Answer {
	a.Summary = a.CurveAt(a.Times)
	return a
}

// protectedGroups withholds the events of all groups if those of one are below 5, or differ by fewer than 5 from those in the
// curve that readers see. Readers then get the latter, which shown has by group. It is nil if the curves are complete.
func protectedGroups(all []GroupSize, shown map[string]float64) []GroupSize {
	revealing := slices.ContainsFunc(all, func(g GroupSize) bool {
		beyondCurve := g.Events - Count(shown[g.Strata])
		return g.Events.protected() < 0 || (g.N-g.Events).protected() < 0 || shown != nil && beyondCurve.protected() < 0
	})

	all = slices.Clone(all)
	for i := range all {
		g := &all[i]
		g.N = g.N.protected()
		if visible := Count(shown[g.Strata]); revealing && visible > 0 {
			g.Events = visible
			g.AtLeast = true
		} else if revealing {
			g.Events = Withheld
		}
	}
	return all
}
