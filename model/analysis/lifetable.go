package analysis

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/disclosure"
	"consilium/model/table"
)

// actuarialTable counts the patients of all hospitals by when and how their observation ended. In studies its times are the ends of
// intervals in which at least disclosure.FewestPatients ended. Curves are straight in between.
type actuarialTable struct {
	survOutcome
	by    *table.Variable // nil: all patients are one group
	exact bool            // by day
}

// maxCells bounds the times of a table.
const maxCells = 20_000

// isDiscrete reports whether times have steps that are few enough to be counted one by one.
func (l survOutcome) isDiscrete() bool {
	return l.exit.Step > 0 && l.exit.Range[1]/l.exit.Step < maxCells
}

func (l actuarialTable) groups() int {
	if l.by == nil {
		return 1
	}
	return len(l.by.Levels)
}

// fitsGrid reports whether the range of times is no wider than so many intervals.
func (l actuarialTable) fitsGrid() bool { return l.wanted(State{}) >= l.exit.Range[1]/maxCells }

// width returns that of an interval: a step, or 90 days, and 30 from 1,000 patients on. Counts by day would show single
// patients.
func (l actuarialTable) width(state State) float64 {
	if l.exact {
		return l.exit.Step
	}
	return max(l.wanted(state), l.exit.Range[1]/maxCells)
}

// wanted returns 90 days, or 30, in whole steps.
func (l actuarialTable) wanted(state State) float64 {
	days := map[string]float64{"hours": 1. / 24, "weeks": 7, "months": 365.25 / 12, "years": 365.25}[l.exit.Unit]
	days = cmp.Or(days, 1)
	width := 30 / days
	if state.scalar("rows") < 1000 {
		width = 90 / days
	}
	if l.exit.Step == 0 {
		return width
	}
	return l.exit.Step * max(1, math.Round(width/l.exit.Step))
}

func (l actuarialTable) cells(state State) int {
	return 1 + int(math.Ceil(l.exit.Range[1]/l.width(state)-1e-9))
}

// stepOf returns the step of a time. A step includes its end.
func stepOf(time, width float64) int { return int(math.Ceil(time/width - 1e-9)) }

// ends returns the last step of each interval.
func (l actuarialTable) ends(state State) (ends []int) {
	if !l.exact {
		return mergeSteps(state["times"])
	}
	for cell := range l.cells(state) {
		ends = append(ends, cell)
	}
	return ends
}

// mergeSteps joins steps until each lot holds disclosure.FewestPatients, and returns the last step of each. A patient who is alone in his, as
// one who was last seen after 28 years, would show group and event.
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
func (l actuarialTable) cellWidth() int {
	if l.entry == nil {
		return l.endings()
	}
	return l.endings() + 1
}

// Step sums the exits on a grid of times, from which the intervals follow, and then the table itself.
func (l actuarialTable) Step(state State) Step {
	width := l.width(state)
	switch {
	case state["times"] == nil && !l.exact:
		return storeCounts("times", l.cells(state), func(rows *table.Table) []float64 {
			part := make([]float64, l.cells(state))
			for _, time := range rows.Columns[l.exit.Name] {
				part[stepOf(time, width)]++
			}
			return part
		})
	case state["counts"] == nil:
		ends := l.ends(state)
		return storeCounts("counts", l.cellWidth()*l.groups()*len(ends), func(rows *table.Table) []float64 { return l.count(ends, width, rows) })
	}

	return Step{}
}

// count returns this hospital's table for the given intervals.
func (l actuarialTable) count(ends []int, width float64, rows *table.Table) []float64 {
	part, times := make([]float64, l.cellWidth()*l.groups()*len(ends)), rows.Columns[l.exit.Name]
	at := func(row int, time float64) int {
		interval, _ := slices.BinarySearch(ends, stepOf(time, width))
		return l.cellWidth() * (interval*l.groups() + l.groupOf(rows, row))
	}
	for i, time := range times {
		part[at(i, time)+l.ended(rows, i)]++
		if from := l.begins(rows, i); from > 0 {
			if l.exact { // he is there on the next day
				from = math.Floor(from/l.exit.Step+1e-9) * l.exit.Step
			}
			part[at(i, from)+l.endings()]++
		}
	}
	return part
}

func (l actuarialTable) groupOf(rows *table.Table, i int) int {
	if l.by == nil {
		return 0
	}
	return int(rows.Columns[l.by.Name][i])
}

// timePoint is a time at which a patient was last seen, with numbers by group.
type timePoint struct {
	time    float64
	atRisk  []float64   // are observed just before
	entered []float64   // come at this time
	ended   [][]float64 // were last seen: without an event, and with each cause
}

func (m timePoint) events(group int) float64 { return sumOf(m.ended[group][1:]) }

// ofHospital returns the table of one hospital's patients, by their own times.
func (l actuarialTable) ofHospital(rows *table.Table) []timePoint {
	times := slices.Clone(rows.Columns[l.exit.Name])
	for i := range rows.Rows {
		if from := l.begins(rows, i); from > 0 {
			times = append(times, from)
		}
	}
	slices.Sort(times)
	times = slices.Compact(times)
	sum := make([]float64, len(times)*l.groups()*l.cellWidth())
	at := func(row int, time float64) int {
		j, _ := slices.BinarySearch(times, time)
		return l.cellWidth() * (j*l.groups() + l.groupOf(rows, row))
	}
	for i, time := range rows.Columns[l.exit.Name] {
		sum[at(i, time)+l.ended(rows, i)]++
		if from := l.begins(rows, i); from > 0 {
			sum[at(i, from)+l.endings()]++
		}
	}
	return l.timePoints(times, sum)
}

// pooled returns that of all patients.
func (l actuarialTable) pooled(state State) []timePoint {
	var times []float64
	for _, end := range l.ends(state) {
		times = append(times, float64(end)*l.width(state))
	}
	return l.timePoints(times, state["counts"])
}

func (l actuarialTable) timePoints(times, sum []float64) []timePoint {
	moments := make([]timePoint, len(times))
	for i, time := range times {
		moments[i].time = time
		for range l.groups() {
			ended, came := sum[:l.endings()], sum[l.endings():l.cellWidth()]
			moments[i].entered, moments[i].ended = append(moments[i].entered, sumOf(came)), append(moments[i].ended, ended)
			sum = sum[l.cellWidth():]
		}
	}
	return atRisk(moments, l.groups())
}

// atRisk counts, from the end, the patients who are at risk just before each time.
func atRisk(moments []timePoint, groups int) []timePoint {
	left := make([]float64, groups)
	for j := len(moments) - 1; j >= 0; j-- {
		for g := range left {
			left[g] += sumOf(moments[j].ended[g]) - moments[j].entered[g]
		}
		moments[j].atRisk = slices.Clone(left)
	}
	return moments
}

// period is a time of one group's life table.
type period struct {
	time    float64
	atRisk  float64   // are there just before
	exposed float64   // could have had an event then
	ended   []float64 // were last seen: without an event, and with each cause
}

func (t period) events() float64 { return sumOf(t.ended[1:]) }

// periods returns the table of a group, at the times at which a patient was last seen. Those who came or were last seen within an
// interval were at risk in half of it (Berkson, Gage 1950).
func (l actuarialTable) periods(moments []timePoint, group int) (list []period) {
	for _, m := range moments {
		if sumOf(m.ended[group]) == 0 {
			continue
		}
		t := period{m.time, m.atRisk[group], m.atRisk[group], m.ended[group]}
		if !l.exact && m.time > 0 {
			t.exposed += (m.entered[group] - m.ended[group][0]) / 2
		}
		list = append(list, t)
	}
	return list
}

// failureCurve returns the share of all patients who had an event before a time, the strata taken together.
func (l actuarialTable) failureCurve(state State) func(time float64) float64 {
	times, shares := []float64{0}, []float64{0} // after each time
	left := 1.
	for _, t := range l.periods(l.pooled(state), 0) {
		left *= 1 - t.events()/t.exposed
		times, shares = append(times, t.time), append(shares, 1-left)
	}
	return func(time float64) float64 { return curveBefore(times, shares, time, l.exact) }
}

// curveBefore returns a curve just before a time, given its values after some times. It falls on these days, or evenly in between.
func curveBefore(times, values []float64, time float64, steps bool) float64 {
	next, _ := slices.BinarySearch(times, time) // the first that is not before
	switch {
	case next == 0:
		return values[0]
	case steps || next == len(times):
		return values[next-1]
	}
	return values[next-1] + (values[next]-values[next-1])*(time-times[next-1])/(times[next]-times[next-1])
}
