package analysis

import (
	"math"
	"strconv"
)

// Point is a time of a survival curve.
type Point struct {
	Strata   string `json:"strata"`
	Cause    string `json:"cause,omitempty"` // the curve is the share that has had it; without, the share without the event
	Time     Number `json:"time"`
	Risk     Count  `json:"n.risk"`
	Event    Count  `json:"n.event"`
	Censor   Count  `json:"n.censor"`
	Estimate Number `json:"estimate"`
	StdError Number `json:"std.error"`
	ConfLow  Number `json:"conf.low"`
	ConfHigh Number `json:"conf.high"`
}

// Median is the time by which half of a group had the event.
type Median struct {
	Strata   string `json:"strata"`
	Estimate Number `json:"estimate"`
	ConfLow  Number `json:"conf.low"`
	ConfHigh Number `json:"conf.high"`
}

// CauseTest says whether groups differ in one cause.
type CauseTest struct {
	Cause string `json:"cause"`
	Test
}

// Result returns a curve for each group and cause, medians, and whether groups differ.
func (s survivalCurves) Result(state State) Answer {
	a := Answer{Glance: map[string]Number{"nobs": Number(state.scalar("rows"))}, Intervals: !s.exact}
	moments, events := s.pooled(state), 0.
	if s.causeNames() != nil {
		a.Events = map[string]Count{}
	}
	for g := range s.groups() {
		strata := "all"
		if s.by != nil {
			strata = s.labels[g]
		}
		table := s.periods(moments, g)
		if len(table) == 0 {
			continue
		}
		curve := curvesOf(strata, s.causeNames(), table)
		if a.Curve = append(a.Curve, curve...); s.causeNames() == nil {
			a.Median = append(a.Median, medianOf(strata, curve, a.Intervals))
		}
		group := GroupSize{Strata: strata, N: Count(table[0].atRisk)}
		for _, t := range table {
			events, group.Events = events+t.events(), group.Events+Count(t.events())
			for c, cause := range s.causeNames() {
				a.Events[cause] += Count(t.ended[1+c])
			}
		}
		a.Groups = append(a.Groups, group)
	}
	a.Glance["nevent"] = Number(events)
	if s.compared() > 1 {
		s.compare(&a, state, moments)
	}

	a.Times, a.Summary = s.times, a.CurveAt(s.times)
	return a
}

// compare adds the tests: within hospitals, and of all patients together where their curves are known.
func (s survivalCurves) compare(a *Answer, state State, moments []timePoint) {
	within, together := s.within(state["logrank"]), s.tests(moments)
	if s.strata {
		a.Note = "The test compares patients within hospitals. The curves are of all hospitals together."
	}
	if s.causeNames() == nil {
		if a.LogRankStrata = within[0].test(); s.exact && !s.strata {
			a.LogRank = together[0].test()
		}
		return
	}
	for c, cause := range s.causeNames() {
		a.GrayStrata = append(a.GrayStrata, CauseTest{cause, *within[c].test()})
		if !s.strata {
			a.Gray = append(a.Gray, CauseTest{cause, *together[c].test()})
		}
	}
}

// curvesOf returns those of a group: of survival, or of the incidence of each cause.
func curvesOf(strata string, causes []string, table []period) (points []Point) {
	if causes == nil {
		return kaplanMeier(strata, table)
	}
	for c, curve := range incidence(table, len(causes)) {
		for _, p := range curve {
			p.Strata, p.Cause = strata, causes[c]
			points = append(points, p)
		}
	}
	return points
}

// kaplanMeier returns the product of the shares that survive each time, with Greenwood's variance. The 95 % interval is
// symmetric on the scale of logarithms, as R's.
func kaplanMeier(strata string, table []period) (curve []Point) {
	share, variance := 1., 0. // that of its logarithm
	for _, t := range table {
		events := t.events()
		share *= 1 - events/t.exposed
		variance += events / (t.exposed * (t.exposed - events))
		spread := math.Sqrt(variance)
		curve = append(curve, Point{
			Strata:   strata,
			Time:     Number(tidy(t.time)),
			Risk:     Count(t.atRisk),
			Event:    Count(events),
			Censor:   Count(t.ended[0]),
			Estimate: Number(share),
			StdError: Number(share * spread),
			ConfLow:  Number(share * math.Exp(-z95*spread)),
			ConfHigh: Number(min(1, share*math.Exp(z95*spread))),
		})
	}
	return curve
}

// tidy removes the rounding error of a multiplication by a step like 0.1.
func tidy(x float64) float64 {
	if size := math.Abs(x); size > 1e-13 && size < 1e-4 { // of a variable with a tiny unit
		x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'e', 8, 64), 64)
		return x
	}

	return math.Round(x*1e9) / 1e9
}

func medianOf(strata string, curve []Point, intervals bool) Median {
	when := func(height func(Point) Number) Number { return half(curve, intervals, height) }
	return Median{strata, when(func(p Point) Number { return p.Estimate }), when(func(p Point) Number { return p.ConfLow }),
		when(func(p Point) Number { return p.ConfHigh })}
}

// half returns when a curve falls to one half. If it stays there exactly, that is the middle of that time. In wide intervals it
// is taken to fall evenly.
func half(curve []Point, intervals bool, height func(Point) Number) Number {
	const rounding = 1e-8
	before, at := Number(1), Number(0)
	for i, p := range curve {
		h := height(p)
		switch {
		case h != h: // without patients at risk there is no interval
			continue
		case h > 0.5+rounding:
			before, at = h, p.Time
			continue
		case intervals && h < before:
			return at + (p.Time-at)*(before-0.5)/(before-h)
		case h >= 0.5-rounding:
			for _, later := range curve[i:] {
				if height(later) < 0.5-rounding {
					return (p.Time + later.Time) / 2
				}
			}
			return (p.Time + curve[len(curve)-1].Time) / 2
		}
		return p.Time
	}
	return undefined
}
