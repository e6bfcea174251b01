package survival

import (
	"consilium/model/analysis/internal/engine"
	"consilium/model/disclosure"
)

// A question can compute a time that puts one patient far from all others, as days + 4000*exp(-(age - 28)^2)*hiv does. An exact count
// of exits, or a mean position, would then reveal that patient's values. So on such an axis hospitals report coarse counts, in which
// one or two patients are none, and a piece exists only by the patients who remain without any one hospital's. Exact counts follow for
// whole intervals, and no positions are summed.

const coarseLength = disclosure.Steps + 1

// coarseExits returns a hospital's report of its exits in a piece: their number rounded down to 0, 3, 5, 10, 20, 40, …, and its Size.
func coarseExits(exits float64) []float64 {
	coarse := 0.
	for step := 5.; step <= exits; step *= 2 {
		coarse = step
	}
	if coarse == 0 && exits >= 3 {
		coarse = 3
	}
	return append(disclosure.SizeOf(int(coarse), true), coarse)
}

// leastExits returns a lower bound of the exits in a piece from the summed reports. It reaches minExits only if so many are left
// without any one hospital's.
func leastExits(sum []float64) float64 {
	if left := disclosure.SizeAt(sum, 0).Left(); left < minExits {
		return left
	}
	return sum[disclosure.Steps]
}

// withDerivedIntervals ends the search with one piece for each interval. Patients may exit where none was reported, so the intervals
// leave no gaps, and any exit of the last one may be later than its end. before are the pieces of the round before.
func (l LifeTable) withDerivedIntervals(state engine.State, pieces, before []piece) engine.State {
	// Coarse counts can report every half as empty.
	if len(pieces) == 0 {
		pieces = before
	}
	if at := tailStart(pieces); pieces[at].isLastDay() {
		pieces = pieces[:at+1]
	}

	var whole []piece
	intervals := joinPieces(pieces, tailStart(pieces))
	for i, v := range intervals {
		// The exact exits are unknown. With minExits, intervalsOf later makes an interval of each piece.
		p := piece{last: v.lastPiece().last, exits: minExits}
		if i > 0 {
			// A single time keeps its ties if the gap before it goes to the interval before, unless that is a single time, too.
			if previous := &whole[i-1]; v.times() == 1 && (previous.times() > 1 || i == len(intervals)-1) {
				previous.last = p.last - 1
			}
			p.first = whole[i-1].last + 1
		}
		whole = append(whole, p)
	}

	late := 0.
	if whole[len(whole)-1].last < l.cells()-1 {
		late = unknownLate
	}
	return withPieces(state, whole).With(keyLate, late).With(keyDerived, 1)
}
