package survival

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// Any recorded number can serve as the time, and an exact count at either end of the axis would be that of its outliers: the only
// young patient with a diagnosis, say. So the ends are top- and bottom-coded before anything is counted exactly. A bisection finds a
// first and a last piece with minExits exits each, from counts that do not depend on where a hospital's most extreme patients exit.
// These two pieces are never halved, and their positions are not summed.

// extremes is the number of a hospital's patients, at each end of the axis, whose times the bisection does not see.
const extremes = disclosure.Places

// end is the state of the bisection at one end of the axis. Its times are counted from that end.
type end struct {
	first, last     int     // the times between which the minExits-th reported exit lies
	before, through float64 // the reported exits before first, and up to last
	all             float64 // and on the whole axis
}

func (e end) middle() int { return (e.first + e.last) / 2 }

// isFound reports whether the end piece is as small as reports in steps of extremes+1 can make it, and is no crowd that lies far from its
// outliers.
func (e end) isFound() bool {
	return e.first == e.last || e.through <= minExits+extremes && e.through-e.before < minExits
}

// isCommonDay reports whether the bisection has ended at a time that a tenth of the patients share, such as the last day of a fixed
// follow-up. A curve is exact on such a day only if the day is counted apart, and then the number of exits beyond it follows.
func (e end) isCommonDay() bool {
	return e.first == e.last && e.through-e.before >= max(minToHalve, e.all/10)
}

// narrowed returns the half in which the bisection continues, given the reported exits up to the middle.
func (e end) narrowed(exits float64) end {
	if exits >= minExits {
		e.last = e.middle()
		e.through = exits
	} else {
		e.first = e.middle() + 1
		e.before = exits
	}
	return e
}

// endsOf returns the early and the late end, or nil before their first sum.
func endsOf(state engine.State) (ends []end) {
	for e := range slices.Chunk(state[keyEnds], 5) {
		ends = append(ends, end{int(e[0]), int(e[1]), e[2], e[3], e[4]})
	}
	return ends
}

func withEnds(state engine.State, ends ...end) engine.State {
	var values []float64
	for _, e := range ends {
		values = append(values, float64(e.first), float64(e.last), e.before, e.through, e.all)
	}
	return state.With(keyEnds, values...)
}

// reportedExits returns what a hospital reports if so many of its patients exit between one end of the axis and a cut. It is at most
// the true number, and the same wherever the extreme patients of either end exit.
func reportedExits(exits, patients int) float64 {
	if exits = min(exits, patients-extremes); exits <= extremes {
		return 0
	}
	return float64(exits)
}

// endsStep bisects both ends. It is the zero Step once they are found.
func (l LifeTable) endsStep(state engine.State) engine.Step {
	ends := endsOf(state)
	lastCell := l.cells() - 1
	if ends == nil {
		return engine.Step{
			Len:   1,
			Local: func(rows *table.Table) []float64 { return []float64{reportedExits(rows.Rows, rows.Rows)} },
			Apply: func(state engine.State, sum []float64) (engine.State, error) {
				// A search that release 0.4.0 began starts again.
				whole := end{last: lastCell, through: sum[0], all: sum[0]}
				return withEnds(withPieces(state, nil), whole, whole), engine.CheckCounts(sum)
			},
		}
	}
	if ends[0].isFound() && ends[1].isFound() {
		return engine.Step{}
	}

	return engine.Step{
		Len: len(ends),
		Local: func(rows *table.Table) []float64 {
			var exits [2]int
			for _, cell := range l.exitCells(rows) {
				for i, distance := range [2]int{cell, lastCell - cell} {
					if !ends[i].isFound() && distance <= ends[i].middle() {
						exits[i]++
					}
				}
			}
			return []float64{reportedExits(exits[0], rows.Rows), reportedExits(exits[1], rows.Rows)}
		},
		Apply: func(state engine.State, sum []float64) (engine.State, error) {
			next := slices.Clone(ends)
			for i, e := range ends {
				if !e.isFound() {
					next[i] = e.narrowed(sum[i])
				}
			}
			return withEnds(state, next...), engine.CheckCounts(sum)
		},
	}
}

// firstPieces returns the pieces that the ends divide the axis into, which are the first to be counted exactly.
func (l LifeTable) firstPieces(state engine.State) (pieces []piece) {
	early, late := endsOf(state)[0], endsOf(state)[1]
	afterEarly := early.last + 1
	lateStart := l.cells() - 1 - late.last

	starts := []int{0, l.cells()}
	if afterEarly <= lateStart { // else the ends overlap, and either cut could leave a few patients on its other side
		starts = append(starts, afterEarly, lateStart)
	}
	if early.isCommonDay() {
		starts = append(starts, early.last, afterEarly)
	}
	if late.isCommonDay() {
		starts = append(starts, lateStart, lateStart+1)
	}

	starts = slices.Compact(slices.Sorted(slices.Values(starts)))
	for i, next := range starts[1:] {
		pieces = append(pieces, piece{first: starts[i], last: next - 1})
	}
	return pieces
}

// earliestCell returns the time at which earlier exits are bottom-coded. It lies in the first piece.
func earliestCell(state engine.State) int {
	switch ends := endsOf(state); {
	case ends == nil:
		return 0
	case ends[0].isCommonDay(): // that day is a piece of its own
		return max(0, ends[0].first-1)
	default:
		return ends[0].first
	}
}

// unknownLate is stored under keyLate if the number of late exits is unknown. describeIntervals caps it at all exits of the last interval.
const unknownLate = math.MaxInt32

// withLateEnd stores the final pieces. Exits after the late end are counted at that end. How many they are is known after a common
// last day only.
func (l LifeTable) withLateEnd(state engine.State, pieces []piece) engine.State {
	late := endsOf(state)[1]
	last := &pieces[len(pieces)-1]
	lateEnd := l.cells() - 1 - late.first
	switch {
	case last.first > lateEnd && last.exits < minExits && len(pieces) > 1:
		return withPieces(state, pieces[:len(pieces)-1]).With(keyLate, last.exits)
	case last.first <= lateEnd && lateEnd < last.last:
		last.last = lateEnd
		return withPieces(state, pieces).With(keyLate, unknownLate)
	}
	return withPieces(state, pieces).With(keyLate, 0)
}
