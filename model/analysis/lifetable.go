package analysis

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/disclosure"
	"consilium/model/table"
)

// lifeTable counts the patients of all hospitals by when and how their observation ended. In studies its times are the ends of
// intervals in which at least disclosure.FewestPatients ended. Curves are straight in between.
type lifeTable struct {
	lifetime
	by    *table.Variable // nil: all patients are one group
	exact bool            // by day
}

// mostCells bounds the times of a table.
const mostCells = 20_000

// byDay reports whether times have steps that are few enough to be counted one by one.
func (l lifetime) byDay() bool { return l.time.Step > 0 && l.time.Range[1]/l.time.Step < mostCells }

func (l lifeTable) groups() int {
	if l.by == nil {
		return 1
	}
	return len(l.by.Levels)
}

// narrow reports whether the range of times is no wider than so many intervals.
func (l lifeTable) narrow() bool { return l.wanted(State{}) >= l.time.Range[1]/mostCells }

// width returns that of an interval: a step, or 90 days, and 30 from 1,000 patients on. Counts by day would show single
// patients.
func (l lifeTable) width(known State) float64 {
	if l.exact {
		return l.time.Step
	}
	return max(l.wanted(known), l.time.Range[1]/mostCells)
}

// wanted returns 90 days, or 30, in whole steps.
func (l lifeTable) wanted(known State) float64 {
	days := map[string]float64{"hours": 1. / 24, "weeks": 7, "months": 365.25 / 12, "years": 365.25}[l.time.Unit]
	days = cmp.Or(days, 1)
	width := 30 / days
	if known.one("rows") < 1000 {
		width = 90 / days
	}
	if l.time.Step == 0 {
		return width
	}
	return l.time.Step * max(1, math.Round(width/l.time.Step))
}

func (l lifeTable) cells(known State) int {
	return 1 + int(math.Ceil(l.time.Range[1]/l.width(known)-1e-9))
}

// stepOf returns the step of a time. A step includes its end.
func stepOf(time, width float64) int { return int(math.Ceil(time/width - 1e-9)) }

// ends returns the last step of each interval.
func (l lifeTable) ends(known State) (ends []int) {
	if !l.exact {
		return inLots(known["times"])
	}
	for cell := range l.cells(known) {
		ends = append(ends, cell)
	}
	return ends
}

// inLots joins steps until each lot holds disclosure.FewestPatients, and returns the last step of each. A patient who is alone in his, as
// one who was last seen after 28 years, would show group and event.
func inLots(patients []float64) (ends []int) {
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

// figures returns how many numbers there are of an interval and group: patients who were last seen, by how that ended, and
// patients who came.
func (l lifeTable) figures() int {
	if l.from == nil {
		return l.endings()
	}
	return l.endings() + 1
}

// Step sums the exits on a grid of times, from which the intervals follow, and then the table itself.
func (l lifeTable) Step(known State) Step {
	width := l.width(known)
	switch {
	case known["times"] == nil && !l.exact:
		return storeCounts("times", l.cells(known), func(rows *table.Table) []float64 {
			part := make([]float64, l.cells(known))
			for _, time := range rows.Columns[l.time.Name] {
				part[stepOf(time, width)]++
			}
			return part
		})
	case known["counts"] == nil:
		ends := l.ends(known)
		return storeCounts("counts", l.figures()*l.groups()*len(ends), func(rows *table.Table) []float64 { return l.count(ends, width, rows) })
	}

	return Step{}
}

// count returns this hospital's table for the given intervals.
func (l lifeTable) count(ends []int, width float64, rows *table.Table) []float64 {
	part, times := make([]float64, l.figures()*l.groups()*len(ends)), rows.Columns[l.time.Name]
	at := func(row int, time float64) int {
		interval, _ := slices.BinarySearch(ends, stepOf(time, width))
		return l.figures() * (interval*l.groups() + l.group(rows, row))
	}
	for i, time := range times {
		part[at(i, time)+l.ended(rows, i)]++
		if from := l.begins(rows, i); from > 0 {
			if l.exact { // he is there on the next day
				from = math.Floor(from/l.time.Step+1e-9) * l.time.Step
			}
			part[at(i, from)+l.endings()]++
		}
	}
	return part
}

func (l lifeTable) group(rows *table.Table, i int) int {
	if l.by == nil {
		return 0
	}
	return int(rows.Columns[l.by.Name][i])
}

// moment is a time at which a patient was last seen, with numbers by group.
type moment struct {
	time    float64
	risk    []float64   // are observed just before
	entered []float64   // come at this time
	ended   [][]float64 // were last seen: without an event, and with each cause
}

func (m moment) events(group int) float64 { return total(m.ended[group][1:]) }

// ofHospital returns the table of one hospital's patients, by their own times.
func (l lifeTable) ofHospital(rows *table.Table) []moment {
	times := slices.Clone(rows.Columns[l.time.Name])
	for i := range rows.Rows {
		if from := l.begins(rows, i); from > 0 {
			times = append(times, from)
		}
	}
	slices.Sort(times)
	times = slices.Compact(times)
	sum := make([]float64, len(times)*l.groups()*l.figures())
	at := func(row int, time float64) int {
		j, _ := slices.BinarySearch(times, time)
		return l.figures() * (j*l.groups() + l.group(rows, row))
	}
	for i, time := range rows.Columns[l.time.Name] {
		sum[at(i, time)+l.ended(rows, i)]++
		if from := l.begins(rows, i); from > 0 {
			sum[at(i, from)+l.endings()]++
		}
	}
	return l.moments(times, sum)
}

// ofAll returns that of all patients.
func (l lifeTable) ofAll(known State) []moment {
	var times []float64
	for _, end := range l.ends(known) {
		times = append(times, float64(end)*l.width(known))
	}
	return l.moments(times, known["counts"])
}

func (l lifeTable) moments(times, sum []float64) []moment {
	moments := make([]moment, len(times))
	for i, time := range times {
		moments[i].time = time
		for range l.groups() {
			ended, came := sum[:l.endings()], sum[l.endings():l.figures()]
			moments[i].entered, moments[i].ended = append(moments[i].entered, total(came)), append(moments[i].ended, ended)
			sum = sum[l.figures():]
		}
	}
	return atRisk(moments, l.groups())
}

// atRisk counts, from the end, the patients who are at risk just before each time.
func atRisk(moments []moment, groups int) []moment {
	left := make([]float64, groups)
	for j := len(moments) - 1; j >= 0; j-- {
		for g := range left {
			left[g] += total(moments[j].ended[g]) - moments[j].entered[g]
		}
		moments[j].risk = slices.Clone(left)
	}
	return moments
}

// period is a time of one group's life table.
type period struct {
	time    float64
	risk    float64   // are there just before
	exposed float64   // could have had an event then
	ended   []float64 // were last seen: without an event, and with each cause
}

func (t period) events() float64 { return total(t.ended[1:]) }

// of returns the table of a group, at the times at which a patient was last seen. Those who came or were last seen within an
// interval were at risk in half of it (Berkson, Gage 1950).
func (l lifeTable) of(moments []moment, group int) (list []period) {
	for _, m := range moments {
		if total(m.ended[group]) == 0 {
			continue
		}
		t := period{m.time, m.risk[group], m.risk[group], m.ended[group]}
		if !l.exact && m.time > 0 {
			t.exposed += (m.entered[group] - m.ended[group][0]) / 2
		}
		list = append(list, t)
	}
	return list
}

// gone returns the share of all patients who had an event before a time, the strata taken together.
func (l lifeTable) gone(known State) func(time float64) float64 {
	times, shares := []float64{0}, []float64{0} // after each time
	left := 1.
	for _, t := range l.of(l.ofAll(known), 0) {
		left *= 1 - t.events()/t.exposed
		times, shares = append(times, t.time), append(shares, 1-left)
	}
	return func(time float64) float64 { return along(times, shares, time, l.exact) }
}

// along returns a curve just before a time, given its values after some times. It falls on these days, or evenly in between.
func along(times, values []float64, time float64, steps bool) float64 {
	next, _ := slices.BinarySearch(times, time) // the first that is not before
	switch {
	case next == 0:
		return values[0]
	case steps || next == len(times):
		return values[next-1]
	}
	return values[next-1] + (values[next]-values[next-1])*(time-times[next-1])/(times[next]-times[next-1])
}
