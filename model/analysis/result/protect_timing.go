package result

import (
	"math"
	"slices"
)

// This file merges the fine intervals of a study's life table into those that readers see; protect_curve.go says why. A merged interval
// keeps a [Timing], so that the curve can be interpolated within it. Exact figures there would reveal the small counts of the
// fine intervals, so each is rounded to a multiple of MinCount patients.

// joinedTable joins a group's intervals until each has no event or enough of them, and until no few patients are left after it.
// Censorings that are too few are counted in a later interval. The last few events join the latest interval with events of their cause;
// if even that leaves a small count, the table ends earlier.
func joinedTable(all []Period) []Period {
	table, starts := joinedForwards(all)

	// While fine intervals are left over, try to join them to ever earlier intervals.
	for keep := len(table) - 1; keep >= 0 && starts[len(table)] < len(all); keep-- {
		t, ok := joined(all, table[:keep], starts[keep], len(all)-1)
		if ok {
			return append(table[:keep], t)
		}
		// With enough events it is the few remaining patients that fail, and joining further back cannot change those.
		if table[keep].Events() > 0 && !slices.ContainsFunc(t.Ended[1:], isSmall) {
			break
		}
	}

	return table
}

// joinedForwards ends each joined interval as early as it may. starts has the first fine interval of each, and then the first that is
// left over.
func joinedForwards(all []Period) (table []Period, starts []int) {
	starts = []int{0}
	for end := range all {
		if t, ok := joined(all, table, starts[len(table)], end); ok {
			table = append(table, t)
			starts = append(starts, end+1)
		}
	}
	return table, starts
}

// joined returns the fine intervals from first to last as one row, which follows the rows in before. It reports whether that row may
// be shown: no count of events is small, nor the number still at risk.
func joined(all, before []Period, first, last int) (Period, bool) {
	t := Period{Time: all[last].Time, AtRisk: all[0].AtRisk, Ended: make([]float64, len(all[0].Ended))}
	for _, shown := range before {
		t.AtRisk -= shown.Ended[0] + shown.Events()
	}

	t.Ended[0] = t.AtRisk - all[first].AtRisk // censorings that earlier rows have deferred
	early := 0.
	for _, part := range all[first : last+1] {
		if part.Events() > 0 {
			early = t.Ended[0] + part.Timing.Early
		}
		for i, n := range part.Ended {
			t.Ended[i] += n
		}
	}

	if t.Ended[0] < MinCount {
		t.Ended[0] = 0
	}
	if slices.ContainsFunc(t.Ended[1:], isSmall) || isSmall(t.AtRisk-t.Ended[0]-t.Events()) {
		return t, false
	}

	t.Exposed, t.Timing = t.AtRisk, joinedTiming(all[first:last+1], t.Events())
	if t.Events() > 0 {
		// This denominator would make the joined curve equal the fine one at the end of the row. It is rounded, like all that follows.
		exposed := t.Events() / (1 - surviving(all[:last+1])/surviving(before))
		t.Exposed -= roundedCensored(t.AtRisk-exposed, t.Ended[0])
		t.Timing.Early = max(roundUp(early), t.AtRisk-t.Exposed)
	}
	return t, true
}

// isSmall reports whether a count is from 1 to MinCount−1. Unlike [Count.isSmall], it is false for 0.
func isSmall(n float64) bool { return Count(n).protected() < 0 }

// surviving returns the share of patients without any event at the end of a table.
func surviving(table []Period) float64 {
	share := 1.
	for _, t := range table {
		share *= 1 - t.Events()/t.Exposed
	}
	return share
}

// roundedCensored rounds the number of patients who are censored before the average event: to all, half, or a multiple of MinCount.
func roundedCensored(n, all float64) float64 {
	n = max(0, min(all, n))
	nearest := min(all, MinCount*math.Round(n/MinCount))
	for _, other := range []float64{all / 2, all} {
		if math.Abs(other-n) < math.Abs(nearest-n) {
			nearest = other
		}
	}
	return nearest
}

func roundUp(n float64) float64 { return MinCount * math.Ceil(n/MinCount) }

// joinedTiming returns the rounded timing of consecutive intervals with so many events.
func joinedTiming(parts []Period, events float64) Timing {
	first, last := parts[0], parts[len(parts)-1]
	t := Timing{Step: first.Timing.Step, From: first.Timing.From, Mean: 0.5, Late: roundUp(last.Timing.Late)}
	// Last stays exact only if it equals the exits of a single interval, which readers see anyway.
	if t.Last = last.Timing.Last; len(parts) > 1 || t.Last < last.Ended[0]+last.Events() {
		t.Last = MinCount * math.Floor(t.Last/MinCount)
	}
	if events == 0 {
		return t
	}

	var offsets, covered float64 // the sum of the events' offsets from the middle, and the share of time that has exits
	for _, p := range parts {
		start := (p.Timing.From - t.From) / (last.Time - t.From)
		width := (p.Time - p.Timing.From) / (last.Time - t.From)
		offsets += p.Events() * (start + width*p.Timing.Mean - 0.5)
		covered += width
		t.Uneven = t.Uneven || p.Timing.Uneven && p.Events() > 0
	}
	// Exits are also heaped if they fill less than half of the time, or if the mean offset exceeds 1/6, the most that a linear density
	// allows.
	t.Uneven = t.Uneven || covered < 0.5 || math.Abs(offsets) > events/6

	// Moving one event changes the sum by at most 1, and by about half of that if the events are spread evenly.
	unit := float64(MinCount)
	if len(parts) == 1 && !t.Uneven {
		unit /= 2
	}
	t.Mean += max(-0.5, min(0.5, unit*math.Round(offsets/unit)/events))

	// A uniform position has the variance 1/12. For a single interval its own error plus that of the rounding may be smaller.
	t.MeanError = math.Sqrt(1 / (12 * events))
	if len(parts) == 1 {
		t.MeanError = min(t.MeanError, math.Hypot(first.Timing.MeanError, unit/math.Sqrt(12)/events))
	}

	return t
}
