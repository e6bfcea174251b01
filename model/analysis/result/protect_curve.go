package result

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"consilium/model/analysis/internal/num"
)

// Suppressing the small counts of a survival curve is not enough: the number of events follows from the height of a step and the number
// at risk. So the intervals are merged until none has a small count, and the curve for readers is estimated again from the merged counts
// alone.

// withoutSmallSteps returns the answer with its curves estimated again from joined intervals, and with the medians of these curves.
func (a Answer) withoutSmallSteps() Answer {
	if len(a.Curve) > 0 && a.Curve[0].Accuracy.IsProtected {
		return a
	}

	all := a.Curve
	events := 0.
	var few []string
	hidesTail := false
	a.Curve = nil
	a.Median = nil
	shown := map[string]float64{} // events by group
	for from, to := 0, 0; from < len(all); from = to {
		for to < len(all) && all[to].Strata == all[from].Strata {
			to++
		}

		strata := all[from].Strata
		causes, table := tableOf(all[from:to])
		curve, stated := protectedCurves(strata, causes, table, a.ConfType)
		if curve == nil {
			few = append(few, strata)
			continue
		}

		a.Curve = append(a.Curve, curve...)
		events += stated
		shown[strata] = stated
		hidesTail = hidesTail || slices.ContainsFunc(curve, func(p Point) bool { return p.Event == Small })
		if causes == nil {
			m := MedianOf(strata, curve, true)
			if end := curve[len(curve)-1]; end.Accuracy.IsProtected && stated < eventsIn(table) && math.IsNaN(float64(m.Estimate)) && m.Bounds == (Bounds{}) {
				m.Bounds = Bounds{end.Time, undefined} // later events may have taken the curve to one half
			}
			a.Median = append(a.Median, m)
		}
	}

	// The total of events is dropped if few of them are beyond the curves, or if it could resolve hidden tails: two tails of fewer
	// than 5 events each and a total of eight further events would have four each.
	a.Groups = protectedGroups(a.Groups, shown)
	hidesGroups := slices.ContainsFunc(a.Groups, func(g GroupSize) bool { return g.AtLeast })
	if isSmall(float64(a.Glance["nevent"])-events) || hidesTail && hidesGroups {
		a.Glance = maps.Clone(a.Glance)
		delete(a.Glance, "nevent")
	}

	if few != nil {
		a.Note = strings.TrimSpace(fmt.Sprintf("%s No curve is shown where fewer than %d had the event: %s.", a.Note, MinCount,
			strings.Join(few, ", ")))
	}
	return a
}

// protectedCurves returns the curves of one group for readers, or nil, and the number of events that they state. A stored study keeps
// the intervals that its readers have seen, since the difference between two ways of joining them would be a small count.
func protectedCurves(strata string, causes []string, table []Period, confType string) (points []Point, events float64) {
	// The table shows which release stored it: Reach is set since 0.5.0, Timing since 0.4.0, and earlier tables are on a fixed grid.
	join := joinedOnGrid
	switch {
	case eventsIn(table) < MinCount:
		return nil, 0
	case table[0].Timing.Reach != 0:
		return readersCurves(strata, causes, table, confType)
	case hasTiming(table):
		join = joinedTable
	}

	if table = join(table); len(table) == 0 {
		return nil, 0
	}
	return Curves(strata, causes, table, confType), eventsIn(table)
}

// tableOf returns the life table of a group's curves: one curve, or one for each cause.
func tableOf(curves []Point) (causes []string, table []Period) {
	for _, p := range curves {
		at := len(table)
		if p.Cause == curves[0].Cause {
			table = append(table, Period{Time: float64(p.Time), AtRisk: float64(p.Risk), Exposed: p.Accuracy.Exposed,
				Ended: []float64{float64(p.Censor), float64(p.Event)}, Timing: p.Accuracy.Timing})
			if at == 0 && p.Cause != "" {
				causes = []string{p.Cause}
			}
			continue
		}
		if causes[len(causes)-1] != p.Cause {
			causes = append(causes, p.Cause)
		}
		i := slices.IndexFunc(table, func(t Period) bool { return t.Time == float64(p.Time) })
		table[i].Ended = append(table[i].Ended, float64(p.Event))
	}
	return causes, table
}

// joinedOnGrid joins a group's intervals on a fixed grid until each cause has no event in an interval, or at least MinCount. Fewer than
// MinCount censorings are carried into the next interval. The table ends before fewer than MinCount patients remain.
func joinedOnGrid(all []Period) (table []Period) {
	left := all[0].AtRisk
	since := make([]float64, len(all[0].Ended))
	for _, t := range all {
		for i, n := range t.Ended {
			since[i] += n
		}

		gone := since[0]
		if gone < MinCount {
			gone = 0
		}

		counted := append([]float64{gone}, since[1:]...)
		rest := left - num.Sum(counted)
		// The interval goes on while the events of a cause, or the patients who remain, are few.
		if slices.ContainsFunc(append(since[1:len(since):len(since)], rest), func(n float64) bool { return Count(n).protected() < 0 }) {
			continue
		}

		exposed := left
		if t.Time > 0 {
			exposed -= gone / 2
		}

		table = append(table, Period{Time: t.Time, AtRisk: left, Exposed: exposed, Ended: counted})
		carried := since[0] - gone
		clear(since)
		left = rest
		since[0] = carried
	}

	return table
}

// protectedBins hides how many had the event where fewer than 5 did or did not. It hides one more if a hidden one would follow
// from the others: probabilities add up to the events.
func protectedBins(all []Bin) []Bin {
	if len(all) == 0 {
		return all
	}

	shown := slices.Clone(all)
	counts := make([][]Count, 2)
	for _, b := range all {
		counts[0] = append(counts[0], b.Event)
		counts[1] = append(counts[1], b.N-b.Event)
	}

	for i, n := range suppressed(counts)[0] {
		if n < 0 {
			shown[i].Event = n
			shown[i].Observed = undefined
		}
	}
	return shown
}
