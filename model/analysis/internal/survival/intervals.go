package survival

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// A study finds the intervals of its life table by bisection. Each round halves some pieces of the time axis, and sums how many
// patients exit in each half, without their group or event. Pieces with few exits are then joined into intervals, and only these
// are counted by group and event. Outliers are kept out of these counts: see ends.go for a recorded time, and derived.go for one that
// the question computes. The search is part of the replicated state, so it uses no operation whose rounding differs between processors.

const (
	minExits   = disclosure.FewestPatients // in an interval, and in a piece whose positions are summed
	minToHalve = 2 * minExits              // exits of a piece that may be halved
	minCrowd   = 4 * minExits              // exits at one time that get an interval of their own
	maxCuts    = 64                        // of the time axis, each of which reveals one more count
	// The moments of the positions in a piece of fewer than minTimes times could be solved for the exits at each time.
	minTimes = 16
)

// piece is a run of the grid's times that has exits.
type piece struct {
	first, last int
	exits       float64
	isEnd       bool // it holds the outliers of one end of the axis: see ends.go
}

func (p piece) times() int { return p.last - p.first + 1 }

// isCrowded reports whether the piece is a single time with many exits, such as the day of a yearly visit.
func (p piece) isCrowded() bool { return p.times() == 1 && p.exits >= minCrowd }

// isLastDay reports whether the piece could be a common last day of follow-up, if few exits follow it.
func (p piece) isLastDay() bool { return p.times() == 1 && p.exits >= minExits }

func (p piece) hasPositions() bool { return p.exits >= minExits && p.times() >= minTimes && !p.isEnd }

// offset returns the position of a time relative to the middle of the piece, between −½ and ½.
func (p piece) offset(cell int) float64 { return (float64(cell-p.first)+0.5)/float64(p.times()) - 0.5 }

func exitsIn(pieces []piece) (exits float64) {
	for _, p := range pieces {
		exits += p.exits
	}
	return exits
}

func piecesOf(state engine.State) (pieces []piece) {
	for p := range slices.Chunk(state[keyPieces], 3) {
		pieces = append(pieces, piece{first: int(p[0]), last: int(p[1]), exits: p[2]})
	}
	if pieces != nil && state[keyEnds] != nil {
		pieces[0].isEnd = true
		pieces[len(pieces)-1].isEnd = true
	}
	return pieces
}

// findPiece returns the index of the piece that contains a time of the grid.
func findPiece(pieces []piece, cell int) (int, bool) {
	at, _ := slices.BinarySearchFunc(pieces, cell, func(p piece, cell int) int { return cmp.Compare(p.last, cell) })
	return at, at < len(pieces) && pieces[at].first <= cell
}

func withPieces(state engine.State, pieces []piece) engine.State {
	var values []float64
	for _, p := range pieces {
		values = append(values, float64(p.first), float64(p.last), p.exits)
	}
	return state.With(keyPieces, values...)
}

// searchStep returns the next sum of the search for intervals. It is the zero Step when the search has ended.
func (l LifeTable) searchStep(state engine.State) engine.Step {
	if state[keyLate] != nil {
		return engine.Step{}
	}

	pieces := piecesOf(state)
	switch ends := l.endsStep(state); {
	case l.derived && pieces == nil: // the whole axis is given enough exits to be halved
		pieces = []piece{{last: l.cells() - 1, exits: minExits}}
	case l.derived:
	case ends.Len > 0:
		return ends
	case pieces == nil:
		return l.countingStep(nil, nil, l.firstPieces(state))
	}

	var halves, whole []piece
	for i, halve := range l.toHalve(pieces) {
		p := pieces[i]
		middle := (pieces[i].first + pieces[i].last) / 2
		if halve {
			halves = append(halves, piece{first: p.first, last: middle}, piece{first: middle + 1, last: p.last})
		} else {
			whole = append(whole, p)
		}
	}
	return l.countingStep(pieces, whole, halves)
}

// countingStep counts the exits in the halves. With the pieces that stay whole, they replace the pieces of the round before.
func (l LifeTable) countingStep(before, whole, halves []piece) engine.Step {
	// Exits are reported exactly, or coarsely if the question computes the time: see derived.go.
	width := 1
	encode := func(n float64) []float64 { return []float64{n} }
	decode := func(sum []float64) float64 { return sum[0] }
	if l.derived {
		width = coarseLength
		encode = coarseExits
		decode = leastExits
	}

	return engine.Step{
		Len: width * len(halves),
		Local: func(rows *table.Table) (part []float64) {
			exits := make([]float64, len(halves))
			for _, cell := range l.exitCells(rows) {
				if at, found := findPiece(halves, cell); found {
					exits[at]++
				}
			}
			for _, n := range exits {
				part = append(part, encode(n)...)
			}
			return part
		},
		Apply: func(state engine.State, sum []float64) (engine.State, error) {
			next := slices.Clone(whole)
			for i, half := range halves {
				if half.exits = decode(sum[width*i:][:width]); half.exits > 0 {
					next = append(next, half)
				}
			}
			if len(next) < max(1, len(before)) && !l.derived { // a piece has lost its exits
				return nil, engine.ErrBadSum
			}
			slices.SortFunc(next, func(a, b piece) int { return cmp.Compare(a.first, b.first) })

			switch {
			case slices.Contains(l.toHalve(next), true):
				state = withPieces(state, next)
			case l.derived:
				state = l.withDerivedIntervals(state, next, before)
			default:
				state = l.withLateEnd(state, next)
			}
			return state, engine.CheckCounts(sum)
		},
	}
}

// tailStart returns the last piece from which on minExits patients exit, or 0 if there are fewer.
func tailStart(pieces []piece) int {
	at := max(0, len(pieces)-1)
	for at > 0 && exitsIn(pieces[at:]) < minExits {
		at--
	}
	return at
}

// toHalve chooses the pieces of the next round: those with the greatest need, but neither end of a recorded time.
func (l LifeTable) toHalve(pieces []piece) []bool {
	if len(pieces) == 0 {
		return nil
	}

	chosen := make([]bool, len(pieces))
	first := 1
	last := len(pieces) - 1
	cuts := maxCuts + 1 - len(pieces)

	// On a derived axis the end of follow-up is still to be found. The piece in which the last minExits exits begin is halved for as
	// long as it has that many. That can take log₂ of its times in cuts, which are reserved.
	if l.derived {
		first, last = 0, tailStart(pieces)
		if p := pieces[last]; p.exits >= minExits && p.times() > 1 {
			chosen[last] = true
			cuts -= bits.Len(uint(p.times() - 1))
		}
	}

	var candidates []int
	need := needs(pieces)
	total := 0.
	for i, p := range pieces[:last] {
		if i >= first && p.exits >= minToHalve && p.times() > 1 {
			candidates = append(candidates, i)
			total += need[i]
		}
	}
	if candidates == nil || cuts <= 0 {
		return chosen
	}

	// If the remaining cuts were spent evenly, every piece would end with the mean need. Halves of a piece above 1.5 times that are
	// nearer to it than the piece is.
	slices.SortStableFunc(candidates, func(a, b int) int { return cmp.Compare(need[b], need[a]) })
	threshold := min(1.5*total/float64(cuts+len(candidates)), need[candidates[0]]/1.5)
	for _, i := range candidates[:min(cuts, len(candidates))] {
		chosen[i] = need[i] >= threshold
	}

	return chosen
}

// needs returns the exits of each piece in units of the binomial standard error at its middle, up to a common factor. Pieces of equal
// need are short at both ends of a curve, where it is known best.
func needs(pieces []piece) []float64 {
	need := make([]float64, len(pieces))
	before := 0.
	all := exitsIn(pieces)
	for i, p := range pieces {
		middle := before + float64(p.exits/2)
		need[i] = p.exits / math.Sqrt(middle*(all-middle))
		before += p.exits
	}
	return need
}

// positionStep sums the first two moments of the exits' positions within each large piece.
func (l LifeTable) positionStep(state engine.State) engine.Step {
	if state[keyDerived] != nil {
		return engine.Step{}
	}

	large := slices.DeleteFunc(piecesOf(state), func(p piece) bool { return !p.hasPositions() })
	return engine.Store(keyPositions, 2*len(large), func(rows *table.Table) []float64 {
		sums := make([]float64, 2*len(large))
		for _, cell := range l.exitCells(rows) {
			if at, found := findPiece(large, cell); found {
				offset := large[at].offset(cell)
				sums[2*at] += offset
				sums[2*at+1] += offset * offset
			}
		}
		return sums
	})
}

// interval is a row of a study's life table: consecutive pieces that have at least minExits exits together. A patient alone in an
// interval, such as one followed for 28 years, would disclose group and event.
type interval struct {
	pieces []piece
	// late counts the last few exits, if they follow a crowded time, in a study of release 0.4.0. Later ones have keyLate.
	late float64
}

func (v interval) first() int       { return v.pieces[0].first }
func (v interval) lastPiece() piece { return v.pieces[len(v.pieces)-1] }
func (v interval) times() int       { return v.lastPiece().last - v.first() + 1 }

// intervalsOf returns the intervals of a search that has ended. Readers do not get the last one, so it is as short as it may be, except
// in a study of release 0.4.0.
func intervalsOf(state engine.State) []interval {
	pieces := piecesOf(state)
	if state[keyLate] == nil {
		return joinPieces(pieces, len(pieces))
	}
	return joinPieces(pieces, tailStart(pieces))
}

// joinPieces returns the intervals. Pieces with few exits join the next piece, unless that is the piece tail, a crowded time or the
// last day of follow-up, whose ties are only handled exactly in an interval of their own.
func joinPieces(pieces []piece, tail int) (intervals []interval) {
	var held []piece
	flush := func() {
		previous := &intervals[len(intervals)-1]
		previous.pieces = append(previous.pieces, held...)
		held = nil
	}
	afterCrowded := func() bool { return intervals[len(intervals)-1].lastPiece().isCrowded() }

	for i, p := range pieces {
		isLastDay := i == len(pieces)-1 && p.isLastDay()
		if (isLastDay || i == tail || p.isCrowded()) && intervals != nil && !afterCrowded() {
			flush()
		}
		if held = append(held, p); exitsIn(held) >= minExits {
			intervals = append(intervals, interval{pieces: held})
			held = nil
		}
	}

	switch {
	case intervals == nil && held != nil:
		// Fewer than minExits exits are left over. They are the only interval, count as late after a crowded time, or join the last
		// interval.
		return []interval{{pieces: held}}
	case held != nil && afterCrowded():
		intervals[len(intervals)-1].late = exitsIn(held)
	case held != nil:
		flush()
	}
	return intervals
}
