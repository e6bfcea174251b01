package survival

import (
	"cmp"
	"math"
	"path"

	"consilium/model/analysis/internal/engine"
	"consilium/model/disclosure"
)

// This file reads the life tables of releases up to 0.3.0, which counted exits on a grid of 30 or 90 days.

// HasCalendar reports whether a question's state has exits that were counted on the calendar grid.
func HasCalendar(state engine.State) bool {
	for key := range state {
		if path.Base(key) == KeyTimes {
			return true
		}
	}
	return false
}

// OnCalendar reports whether the stored table has the intervals of the calendar grid.
func (l LifeTable) OnCalendar(state engine.State) bool {
	return state[keyCounts] != nil && state[keyPieces] == nil
}

// FitsCalendar reports whether maxCells steps of the 90-day grid cover the declared range of times.
func (l LifeTable) FitsCalendar() bool {
	return l.calendarStep(engine.State{}) >= l.Exit.Range[1]/maxCells
}

// calendarStep returns 90 days, or 30 from 1,000 patients on, in whole steps.
func (l LifeTable) calendarStep(state engine.State) float64 {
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

// calendarEnds merges steps of the grid until each interval holds FewestPatients exits, and returns the last step of each.
func calendarEnds(patients []float64) (ends []int) {
	held := 0.
	seen := 0
	for step, n := range patients {
		held += n
		if n > 0 {
			seen = step
		}
		if held >= disclosure.FewestPatients {
			ends = append(ends, step)
			held = 0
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
