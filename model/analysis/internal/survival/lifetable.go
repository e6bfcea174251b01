package survival

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// LifeTable counts the patients of all hospitals by when and how their observation ended. In studies its times are the ends of
// intervals in which at least disclosure.FewestPatients ended. Curves are straight in between.
type LifeTable struct {
	Outcome
	By    *table.Variable // nil: all patients are one group
	Exact bool            // by day
	kept  []int           // the levels of By that are groups; nil: all
}

// maxCells bounds the times of a table.
const maxCells = 20_000

// IsDiscrete reports whether times have steps that are few enough to be counted one by one.
func (l Outcome) IsDiscrete() bool {
	return l.Exit.Step > 0 && l.Exit.Range[1]/l.Exit.Step < maxCells
}

// Groups returns the number of groups.
func (l LifeTable) Groups() int {
	switch {
	case l.By == nil:
		return 1
	case l.kept != nil:
		return len(l.kept)
	}
	return len(l.By.Levels)
}

// FitsGrid reports whether the range of times is no wider than so many intervals.
func (l LifeTable) FitsGrid() bool { return l.wanted(engine.State{}) >= l.Exit.Range[1]/maxCells }

// Width returns the spacing of the grid of times: 90 days, or 30 from 1,000 patients on, since counts by day would identify
// patients. An exact table has the step of the time variable.
func (l LifeTable) Width(state engine.State) float64 {
	if l.Exact {
		return l.exactWidth()
	}
	return max(l.wanted(state), l.Exit.Range[1]/maxCells)
}

// wanted returns 90 days, or 30, in whole steps.
func (l LifeTable) wanted(state engine.State) float64 {
	days := map[string]float64{"hours": 1. / 24, "weeks": 7, "months": 365.25 / 12, "years": 365.25}[l.Exit.Unit]
	days = cmp.Or(days, 1)
	width := 30 / days
	if state.Scalar(engine.KeyRows) < 1000 {
		width = 90 / days
	}
	if l.Exit.Step == 0 {
		return width
	}
	return l.Exit.Step * max(1, math.Round(width/l.Exit.Step))
}

func (l LifeTable) cells(state engine.State) int {
	return 1 + int(math.Ceil(l.Exit.Range[1]/l.Width(state)-1e-9))
}

// stepOf returns the step of a time. A step includes its end.
func stepOf(time, width float64) int { return int(math.Ceil(time/width - 1e-9)) }

// ends returns the last step of each interval.
func (l LifeTable) ends(state engine.State) (ends []int) {
	if !l.Exact {
		return mergeSteps(state[KeyTimes])
	}
	if state[keyBlockSize] != nil {
		for _, cell := range state[keyBlocks] {
			ends = append(ends, int(cell))
		}
		return ends
	}

	for cell := range l.cells(state) {
		ends = append(ends, cell)
	}
	return ends
}

// mergeSteps merges steps of the grid until each interval holds FewestPatients exits, and returns the last step of each. A patient
// alone in an interval, such as one followed for 28 years, would disclose group and event.
func mergeSteps(patients []float64) (ends []int) {
	held, seen := 0., 0
	for step, n := range patients {
		if held += n; n > 0 {
			seen = step
		}
		if held >= disclosure.FewestPatients {
			ends, held = append(ends, step), 0
		}
	}

	switch {
	case held > 0 && len(ends) > 0:
		ends[len(ends)-1] = seen
	case held > 0:
		ends = []int{seen}
	}
	return ends
}

// cellWidth returns how many numbers there are of an interval and group: patients who were last seen, by how that ended, and
// patients who came.
func (l LifeTable) cellWidth() int {
	if l.Entry == nil {
		return l.endings()
	}
	return l.endings() + 1
}

// Step sums the exits on a grid of times, from which the intervals follow, and then the table itself.
func (l LifeTable) Step(state engine.State) engine.Step {
	if l.isSparse() && state[keyCounts] == nil {
		if s := l.blockStep(state); s.Len > 0 {
			return s
		}
	}

	width := l.Width(state)
	switch {
	case state[KeyTimes] == nil && !l.Exact:
		return engine.StoreCounts(KeyTimes, l.cells(state), func(rows *table.Table) []float64 {
			part := make([]float64, l.cells(state))
			for _, time := range rows.Columns[l.Exit.Name] {
				part[stepOf(time, width)]++
			}
			return part
		})
	case state[keyCounts] == nil:
		ends := l.ends(state)
		return engine.StoreCounts(keyCounts, l.cellWidth()*l.Groups()*len(ends), func(rows *table.Table) []float64 {
			return l.count(ends, width, rows)
		})
	}

	return engine.Step{}
}

// count returns this hospital's table for the given intervals.
func (l LifeTable) count(ends []int, width float64, rows *table.Table) []float64 {
	part, times := make([]float64, l.cellWidth()*l.Groups()*len(ends)), rows.Columns[l.Exit.Name]
	at := func(row, cell int) int {
		interval, _ := slices.BinarySearch(ends, cell)
		return l.cellWidth() * (interval*l.Groups() + l.GroupOf(rows, row))
	}

	for i, time := range times {
		part[at(i, l.exitCell(time, width))+l.ended(rows, i)]++
		if from := l.begins(rows, i); from > 0 {
			part[at(i, l.entryCell(from, width))+l.endings()]++
		}
	}

	return part
}

// GroupOf returns the group of a row.
func (l LifeTable) GroupOf(rows *table.Table, i int) int {
	if l.By == nil {
		return 0
	}

	level := int(rows.Columns[l.By.Name][i])
	if l.kept != nil {
		level, _ = slices.BinarySearch(l.kept, level)
	}
	return level
}

// TimePoint is a time at which a patient was last seen, with numbers by group.
type TimePoint struct {
	Time    float64
	atRisk  []float64   // are observed just before
	Entered []float64   // come at this time
	Ended   [][]float64 // were last seen: without an event, and with each cause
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
	return l.timePoints(times, state[keyCounts])
}

func (l LifeTable) timePoints(times, sum []float64) []TimePoint {
	moments := make([]TimePoint, len(times))
	for i, time := range times {
		moments[i].Time = time
		for range l.Groups() {
			ended, came := sum[:l.endings()], sum[l.endings():l.cellWidth()]
			moments[i].Entered, moments[i].Ended = append(moments[i].Entered, num.Sum(came)), append(moments[i].Ended, ended)
			sum = sum[l.cellWidth():]
		}
	}
	return AtRisk(moments, l.Groups())
}

// AtRisk counts, from the end, the patients who are at risk just before each time.
func AtRisk(moments []TimePoint, groups int) []TimePoint {
	left := make([]float64, groups)
	for j := len(moments) - 1; j >= 0; j-- {
		for g := range left {
			left[g] += num.Sum(moments[j].Ended[g]) - moments[j].Entered[g]
		}
		moments[j].atRisk = slices.Clone(left)
	}
	return moments
}

// Periods returns the life table of one group, at the times at which it has exits. Patients who enter or are censored within an
// interval count as exposed for half of it (Berkson, Gage 1950).
func (l LifeTable) Periods(moments []TimePoint, group int) (list []result.Period) {
	for _, m := range moments {
		if num.Sum(m.Ended[group]) == 0 {
			continue
		}
		t := result.Period{Time: m.Time, AtRisk: m.atRisk[group], Exposed: m.atRisk[group], Ended: m.Ended[group]}
		if !l.Exact && m.Time > 0 {
			t.Exposed += (m.Entered[group] - m.Ended[group][0]) / 2
		}
		list = append(list, t)
	}
	return list
}

// FailureCurve returns the share of all patients who had an event before a time, the strata taken together.
func (l LifeTable) FailureCurve(state engine.State) func(time float64) float64 {
	times, shares := []float64{0}, []float64{0} // after each time
	left := 1.
	for _, t := range l.Periods(l.Pooled(state), 0) {
		left *= 1 - t.Events()/t.Exposed
		times, shares = append(times, t.Time), append(shares, 1-left)
	}
	return func(time float64) float64 { return CurveBefore(times, shares, time, l.Exact) }
}

// CurveBefore returns a curve just before a time, given its values after some times. It falls on these days, or evenly in between.
func CurveBefore(times, values []float64, time float64, steps bool) float64 {
	next, _ := slices.BinarySearch(times, time) // the first that is not before
	switch {
	case next == 0:
		return values[0]
	case steps || next == len(times):
		return values[next-1]
	}
	return values[next-1] + (values[next]-values[next-1])*(time-times[next-1])/(times[next]-times[next-1])
}
