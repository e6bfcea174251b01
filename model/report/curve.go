package report

import (
	"math"
	"slices"

	"consilium/model/analysis"
	"consilium/model/table"
)

// curve returns a table of the survival, or of each cause's incidence, with the number at risk. The times are the same for all groups.
func curve(a analysis.Answer, d *table.Dictionary) grid {
	g := grid{{"", "time", "at risk", curveKind(a).share, "95 % interval"}}
	for _, group := range groups(a.Curve) {
		values := valuesOf(a, group, shownTimes(a))
		for _, e := range values {
			share := fixed(e.Estimate, 3)
			if hasBounds(e.Bounds) {
				share = fixed(e.Bounds[0], 3) + "–" + fixed(e.Bounds[1], 3)
			}
			g = append(g, []string{curveName(group[0], d), short(e.Time, 6), atRisk(e), share,
				fixed(e.ConfLow, 3) + " to " + fixed(e.ConfHigh, 3)})
		}

		// Times that were asked for, and lie beyond the curve.
		for _, late := range a.Times[min(len(values), len(a.Times)):] {
			g = append(g, []string{curveName(group[0], d), short(late, 6), none, none, "after the curve ends"})
		}
	}
	return g
}

// shownTimes returns the times that the question asks for, or round ones.
func shownTimes(a analysis.Answer) []analysis.Number {
	if a.Times != nil {
		return a.Times
	}
	return times(a.Curve)
}

func hasBounds(b analysis.Bounds) bool { return b != analysis.Bounds{} }

// median writes a median, or its bounds where the intervals leave it open.
func median(m analysis.Median) string {
	switch {
	case !hasBounds(m.Bounds):
		return digits(m.Estimate, 3)
	case math.IsNaN(float64(m.Bounds[1])):
		return "≥ " + short(m.Bounds[0], 4)
	}
	return short(m.Bounds[0], 4) + "–" + short(m.Bounds[1], 4)
}

// atRisk writes a number at risk, or its bounds where so many patients leave within one interval that interpolation is a guess.
func atRisk(e analysis.Estimate) string {
	// A suppressed count is negative.
	low := max(0, e.RiskLow)
	if leaving := e.RiskHigh - low; leaving > 10 && leaving > e.Risk {
		return low.String() + "–" + e.RiskHigh.String()
	}
	return e.Risk.String()
}

// valuesOf evaluates one curve of an answer.
func valuesOf(a analysis.Answer, curve []analysis.Point, at []analysis.Number) []analysis.Estimate {
	ofAnother := func(e analysis.Estimate) bool { return e.Strata != curve[0].Strata || e.Cause != curve[0].Cause }
	return slices.DeleteFunc(a.CurveAt(at), ofAnother)
}

// medians shows each group's patients, events and median time to the event.
func medians(a analysis.Answer, d *table.Dictionary) grid {
	g := grid{{"", "median", "95 % interval"}}
	if a.Groups != nil {
		g[0] = slices.Insert(g[0], 1, "patients", "events")
	}

	for _, m := range a.Median {
		row := []string{termName(m.Strata, d), median(m), interval(m.ConfLow, m.ConfHigh, 3)}
		if i := slices.IndexFunc(a.Groups, func(g analysis.GroupSize) bool { return g.Strata == m.Strata }); i >= 0 {
			events := a.Groups[i].Events.String()
			if a.Groups[i].AtLeast {
				events = "≥ " + events
			}
			row = slices.Insert(row, 1, a.Groups[i].N.String(), events)
		}
		g = append(g, row)
	}
	return g
}

// interpolation says which figures of a curve of intervals are approximate.
func interpolation(a analysis.Answer) string {
	if len(a.Curve) == 0 || !a.Intervals {
		return ""
	}

	text := "The curves are known at the ends of intervals. Values between them, numbers at risk and medians are approximate."
	if slices.ContainsFunc(a.CurveAt(shownTimes(a)), func(e analysis.Estimate) bool { return hasBounds(e.Bounds) }) ||
		slices.ContainsFunc(a.Median, func(m analysis.Median) bool { return hasBounds(m.Bounds) }) {
		text += " A range gives the least and the greatest value that the exact times allow."
	}
	if from, to, found := steepInterval(a.Curve); found && a.Step == 0 { // on a fixed grid no bounds show this
		text += " From time " + short(from, 6) + " to " + short(to, 6) + " a curve changes too fast for that: do not report a median, " +
			"a value or a confidence interval that lies between these times."
	}

	return text
}

// minSteepFall is the share of a group from which on the events of one interval can make its interpolation misleading.
const minSteepFall = 0.25

// steepInterval returns the span of the intervals in whose middle the straight line is more than a standard error from the curve of a
// constant hazard. Confidence intervals do not allow for that error.
func steepInterval(curves []analysis.Point) (from, to analysis.Number, found bool) {
	from = analysis.Number(math.Inf(1))
	for _, curve := range groups(curves) {
		start := analysis.Number(0)
		before := 1.0
		stdError := 0.0
		for _, p := range curve {
			after := float64(p.Estimate)
			if p.Cause != "" {
				after = 1 - after // a cumulative incidence rises: treat it as a survival curve
			}
			if !math.IsNaN(float64(p.StdError)) { // a curve that has reached 0 has none
				stdError = float64(p.StdError)
			}

			// In the middle of an interval the straight line is at the arithmetic mean of its ends, and the curve of a constant hazard
			// at their geometric mean.
			if p.Time > start && before-after >= minSteepFall && (before+after)/2-math.Sqrt(before*after) > stdError {
				from = min(from, start)
				to = max(to, p.Time)
				found = true
			}
			start = p.Time
			before = after
		}
	}

	return from, to, found
}

// curveName says whose curve it is, and for which cause.
func curveName(p analysis.Point, d *table.Dictionary) string {
	if p.Cause == "" {
		return termName(p.Strata, d)
	}
	return p.Cause + ", " + termName(p.Strata, d)
}

// groups splits points into the curve of each group.
func groups(all []analysis.Point) (list [][]analysis.Point) {
	for from := 0; from < len(all); {
		to := from
		for to < len(all) && all[to].Strata == all[from].Strata && all[to].Cause == all[from].Cause {
			to++
		}
		list = append(list, all[from:to])
		from = to
	}
	return list
}

// times returns five to twelve round times, up to the end of the longest curve.
func times(curve []analysis.Point) (list []analysis.Number) {
	last := 0.0
	for _, p := range curve {
		last = max(last, float64(p.Time))
	}
	if last == 0 {
		return []analysis.Number{0}
	}

	const fewest = 5
	step := math.Pow(10, math.Floor(math.Log10(last/fewest)))
	for _, factor := range []float64{5, 2} {
		if last/(step*factor) >= fewest {
			step *= factor
			break
		}
	}
	for i := 1.0; i*step <= last*(1+1e-9); i++ {
		list = append(list, analysis.Number(min(i*step, last)))
	}
	return list
}
