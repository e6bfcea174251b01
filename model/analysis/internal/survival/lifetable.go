package survival

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// A product that is added to is wrapped in float64(…), which prevents a fused multiply-add: all hospitals must get the same bits.

// LifeTable counts the patients of all hospitals by when and how their observation ended. Its times are the ends of
// intervals in which at least disclosure.FewestPatients ended.
type LifeTable struct {
	Outcome
	By *table.Variable // nil: all patients are one group
}

// maxCells bounds the times of a table.
const maxCells = 20_000

// Groups returns the number of groups.
func (l LifeTable) Groups() int {
	if l.By == nil {
		return 1
	}
	return len(l.By.Levels)
}

// Width returns the spacing of the grid of times.
func (l LifeTable) Width(state engine.State) float64 {
	if l.OnCalendar(state) {
		return max(l.calendarStep(state), l.Exit.Range[1]/maxCells)
	}
	return l.step()
}

// maxGrid bounds the times of the grid, so that their indices are exact in floating point.
const maxGrid = 1 << 40

// step returns the step of the times, or for a continuous time the tenth digit of its range.
func (l LifeTable) step() float64 {
	if l.Exit.Step > 0 && l.Exit.Range[1]/l.Exit.Step < maxGrid {
		return l.Exit.Step
	}

	return math.Pow10(int(math.Ceil(math.Log10(l.Exit.Range[1]))) - 10)
}

// cells returns the number of times on the grid, from 0 on. The 1e-9 keeps a rounding error from adding one.
func (l LifeTable) cells() int { return 1 + int(math.Ceil(l.Exit.Range[1]/l.step()-1e-9)) }

// exitCells returns the index of each patient's last time on the grid.
func (l LifeTable) exitCells(rows *table.Table) []int {
	cells := make([]int, rows.Rows)
	step := l.step()
	last := l.cells() - 1
	for i, time := range rows.Columns[l.Exit.Name] {
		cells[i] = max(0, min(last, int(math.Round(time/step))))
	}
	return cells
}

// entryCell returns the index of an entry. The patient is at risk from the next time on.
func (l LifeTable) entryCell(time float64) int {
	// On the exits' own grid an entry between two times belongs to the earlier; 1e-6 allows for the rounding of decimals. On the fine grid
	// of a continuous time it is rounded as the exits are.
	if l.step() == l.Exit.Step {
		return int(math.Floor(time/l.step() + 1e-6))
	}

	return int(math.Round(time / l.step()))
}

// ExitTimes returns the patients' last times with the same bits as in the table, whatever the rounding of decimals. None is after
// the table's end or before its early end, so that a sum of exposures does not show how far out an outlier is.
func (l LifeTable) ExitTimes(state engine.State, rows *table.Table) []float64 {
	times := make([]float64, rows.Rows)
	step := l.step()
	ends := l.ends(state)
	earliest := earliestCell(state)
	for i, cell := range l.exitCells(rows) {
		times[i] = min(float64(max(earliest, cell))*step, float64(ends[len(ends)-1])*l.Width(state))
	}
	return times
}

// ends returns the last time of each interval, as an index on the grid.
func (l LifeTable) ends(state engine.State) (ends []int) {
	if l.OnCalendar(state) {
		return calendarEnds(state[KeyTimes])
	}

	for _, v := range intervalsOf(state) {
		ends = append(ends, v.lastPiece().last)
	}
	return ends
}

// cellWidth returns the number of counts for one interval and group: the exits by how they ended, and with delayed entry the entries.
func (l LifeTable) cellWidth() int {
	if l.Entry == nil {
		return l.endings()
	}
	return l.endings() + 1
}

// Step searches for the intervals, and then sums the table itself.
func (l LifeTable) Step(state engine.State) engine.Step {
	if state[keyCounts] != nil {
		return engine.Step{}
	}

	if search := l.searchStep(state); search.Len > 0 {
		return search
	}

	ends := l.ends(state)
	counts := engine.StoreCounts(keyCounts, l.cellWidth()*l.Groups()*len(ends), func(rows *table.Table) []float64 {
		return l.count(ends, rows)
	})
	return engine.Concat(counts, l.positionStep(state))
}

// count returns this hospital's table for the given intervals.
func (l LifeTable) count(ends []int, rows *table.Table) []float64 {
	part := make([]float64, l.cellWidth()*l.Groups()*len(ends))
	at := func(row, cell int) int {
		interval, _ := slices.BinarySearch(ends, cell)
		return l.cellWidth() * (min(interval, len(ends)-1)*l.Groups() + l.GroupOf(rows, row))
	}

	for i, cell := range l.exitCells(rows) {
		part[at(i, cell)+l.ended(rows, i)]++
		if from := l.begins(rows, i); from > 0 {
			part[at(i, l.entryCell(from))+l.endings()]++
		}
	}

	return part
}

// GroupOf returns the group of a row.
func (l LifeTable) GroupOf(rows *table.Table, i int) int {
	if l.By == nil {
		return 0
	}
	return int(rows.Columns[l.By.Name][i])
}

// TimePoint is a row of a life table, with counts by group.
type TimePoint struct {
	Time    float64
	atRisk  []float64   // just before Time
	Entered []float64   // delayed entries
	Ended   [][]float64 // exits: censored, and with each cause

	// The interval that ends at Time, with figures of all groups.
	parts   []Part
	times   float64 // of the grid
	exits   float64
	late    float64 // see [interval]
	located float64 // the share of exits whose positions are summed
	derived bool    // see derived.go
	isEnd   bool    // see ends.go
	reach   result.Reach

	eventOffset float64 // the mean position of the events, as [Part.Offset]; NaN if it is not summed
}

func (m TimePoint) events(group int) float64 { return num.Sum(m.Ended[group][1:]) }

// ofHospital returns the table of one hospital's patients, by their own times.
func (l LifeTable) ofHospital(rows *table.Table) []TimePoint {
	times := slices.Clone(rows.Columns[l.Exit.Name])
	for i := range rows.Rows {
		if from := l.begins(rows, i); from > 0 {
			times = append(times, from)
		}
	}

	slices.Sort(times)
	times = slices.Compact(times)
	sum := make([]float64, len(times)*l.Groups()*l.cellWidth())
	at := func(row int, time float64) int {
		j, _ := slices.BinarySearch(times, time)
		return l.cellWidth() * (j*l.Groups() + l.GroupOf(rows, row))
	}

	for i, time := range rows.Columns[l.Exit.Name] {
		sum[at(i, time)+l.ended(rows, i)]++
		if from := l.begins(rows, i); from > 0 {
			sum[at(i, from)+l.endings()]++
		}
	}
	return l.timePoints(times, sum)
}

// TiedHazard sums, over this hospital's events, the share of the others at risk who have the event at the same time. Divided by the
// number of events it estimates the mean hazard at tied times, whatever the size of the hospital.
func (l LifeTable) TiedHazard(rows *table.Table) (sum float64) {
	for _, m := range l.ofHospital(rows) {
		for g, atRisk := range m.atRisk {
			if events := m.events(g); events > 1 {
				sum += events * (events - 1) / (atRisk - 1)
			}
		}
	}

	return sum
}

// Pooled returns the life table of all hospitals.
func (l LifeTable) Pooled(state engine.State) []TimePoint {
	var times []float64
	for _, end := range l.ends(state) {
		times = append(times, float64(end)*l.Width(state))
	}

	points := l.timePoints(times, state[keyCounts])
	l.describeIntervals(state, points)
	return points
}

// timePoints unpacks counts that are laid out by time, then by group, then as cellWidth describes.
func (l LifeTable) timePoints(times, sum []float64) []TimePoint {
	points := make([]TimePoint, len(times))
	groups := l.Groups()
	endings := l.endings()
	width := l.cellWidth()
	for i, time := range times {
		points[i].Time = time
		points[i].Entered = make([]float64, groups)
		points[i].Ended = make([][]float64, groups)
		for g := range groups {
			points[i].Ended[g] = sum[:endings]
			points[i].Entered[g] = num.Sum(sum[endings:width])
			sum = sum[width:]
		}
	}
	return AtRisk(points, groups)
}

// AtRisk counts, from the end, the patients who are at risk just before each time.
func AtRisk(points []TimePoint, groups int) []TimePoint {
	left := make([]float64, groups)
	for j := len(points) - 1; j >= 0; j-- {
		for g := range left {
			left[g] += num.Sum(points[j].Ended[g]) - points[j].Entered[g]
		}
		points[j].atRisk = slices.Clone(left)
	}
	return points
}

// Periods returns the life table of one group, at the times at which it has exits. Patients who enter or are censored within an
// interval count as exposed for half of it (Berkson, Gage 1950), except that those censored at the time of an event are at risk of it.
func (l LifeTable) Periods(points []TimePoint, group int) (list []result.Period) {
	for i := range points {
		m := &points[i]
		if num.Sum(m.Ended[group]) == 0 {
			continue
		}
		if list == nil {
			list = make([]result.Period, 0, len(points)-i)
		}
		t := result.Period{Time: m.Time, AtRisk: m.atRisk[group], Exposed: m.atRisk[group], Ended: m.Ended[group]}
		switch {
		case m.parts != nil:
			t.Timing = m.timing(group, l.step())
			t.Exposed += m.actuarialCorrection(group, t.Timing.Early)
		case m.Time > 0:
			t.Exposed += (m.Entered[group] - m.Ended[group][0]) / 2
		}
		list = append(list, t)
	}
	return list
}

// actuarialCorrection returns what entries and censorings in a study's interval add to the number at risk of its average event. A
// censoring precedes that event half of the time unless the two are tied, and at most early patients are censored before any event.
func (m TimePoint) actuarialCorrection(group int, early float64) float64 {
	entered := m.Entered[group]
	censored := m.Ended[group][0]
	censoredBefore := min(early, censored*m.untied()/2)
	return float64(entered/2) - censoredBefore
}

// FailureCurve returns the share of all patients who had an event before a time, the strata taken together.
func (l LifeTable) FailureCurve(state engine.State) func(time float64) float64 {
	times := []float64{-l.step()}
	shares := []float64{0} // after each time
	points := l.Pooled(state)
	failed := 0.
	for _, t := range l.Periods(points, 0) {
		rise := (1 - failed) * t.Events() / t.Exposed
		for _, p := range PartsAt(points, t.Time) {
			if t.Timing.Step > 0 { // a point in the middle gives the exits their mean position
				times = append(times, p.From, (p.From+p.To)/2)
				// A line through (0, 0), (½, m) and (1, 1) is a distribution function with the mean ¾ − m/2, which is to be ½ + Offset.
				shares = append(shares, failed, failed+rise*p.Share*max(0, min(1, 0.5-2*p.Offset)))
			}
			failed += rise * p.Share
			times = append(times, p.To)
			shares = append(shares, failed)
		}
	}

	// A linear curve has no jump at the time itself, so "just before" is one step earlier.
	return func(time float64) float64 { return CurveBefore(times, shares, time-l.step()) }
}

// CurveBefore returns a curve just before a time, given its values after some times. It is linear between those times.
func CurveBefore(times, values []float64, time float64) float64 {
	next, _ := slices.BinarySearch(times, time) // the first that is not before
	switch {
	case next == 0:
		return values[0]
	case next == len(times):
		return values[next-1]
	}
	return values[next-1] + (values[next]-values[next-1])*(time-times[next-1])/(times[next]-times[next-1])
}
