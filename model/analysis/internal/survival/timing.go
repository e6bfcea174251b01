package survival

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// Part is a stretch of time within an interval of a life table, with what is known of the exits of all groups in it.
type Part struct {
	From, To float64 // the exits are after From, and at To at the latest
	Times    float64 // of the grid
	Share    float64 // of the interval's exits
	// Offset is the mean position of the exits relative to the middle, between −½ and ½, and square the mean of its square. They are
	// those of a uniform distribution where they were not summed.
	Offset, square float64
}

// PartsAt returns how the exits are spread over the interval that ends at a time point. On the calendar grid that is one time.
func PartsAt(points []TimePoint, time float64) []Part {
	at, _ := slices.BinarySearchFunc(points, time, func(m TimePoint, time float64) int { return cmp.Compare(m.Time, time) })
	if points[at].parts == nil {
		return []Part{{To: time, Times: 1, Share: 1}}
	}
	return points[at].parts
}

// uniformSquare is the variance of the position under a uniform distribution on so many times.
func uniformSquare(times float64) float64 { return (1 - 1/(times*times)) / 12 }

// describeIntervals adds to each time point of a study what the search has found out about its interval.
func (l LifeTable) describeIntervals(state engine.State, points []TimePoint) {
	step := l.step()
	positions := state[keyPositions]
	eventPositions := state[keyEventPositions]
	intervals := intervalsOf(state)
	for i, v := range intervals {
		m := &points[i]
		m.exits = exitsIn(v.pieces)
		m.late = v.late
		m.times = float64(v.times())
		m.derived = state[keyDerived] != nil
		for _, p := range v.pieces {
			part := Part{From: float64(p.first-1) * step, To: float64(p.last) * step, Times: float64(p.times()), Share: p.exits / m.exits}
			part.square = uniformSquare(part.Times)
			if p.hasPositions() && !m.derived {
				part.Offset = positions[0] / p.exits
				part.square = positions[1] / p.exits
				positions = positions[2:]
				m.located += part.Share
			}
			m.parts = append(m.parts, part)
			m.isEnd = m.isEnd || p.isEnd
		}
		if m.derived {
			m.exits = m.allExits()
		}

		m.eventOffset = math.NaN()
		if eventPositions != nil && m.hasEventPositions() {
			m.eventOffset = eventPositions[0] / m.allEvents()
			eventPositions = eventPositions[1:]
		}

		// The last interval ends where the search stopped or where the last patient exits, unless many exit on its last day.
		if state[keyLate] != nil {
			m.reach = result.Followed
			if i == len(intervals)-1 {
				m.late = min(state.Scalar(keyLate), m.allExits())
				if !v.lastPiece().isLastDay() {
					m.reach = result.BeyondFollowUp
				}
			}
		}
	}
}

func (m TimePoint) allExits() (exits float64) {
	for _, ended := range m.Ended {
		exits += num.Sum(ended)
	}
	return exits
}

func (m TimePoint) allEvents() (events float64) {
	for g := range m.Ended {
		events += m.events(g)
	}
	return events
}

// hasEventPositions reports whether the positions of the events are summed apart from those of the censorings. Both have to be many.
// An interval that joins pieces is left out, since the sum could show whether the exits of a small piece are events.
func (m TimePoint) hasEventPositions() bool {
	return len(m.parts) == 1 && m.located > 0 && m.late == 0 && min(m.allEvents(), m.exits-m.allEvents()) >= minExits
}

// eventPositionStep follows the table, and sums the positions of the events in the intervals that allow it.
func (l LifeTable) eventPositionStep(state engine.State) engine.Step {
	if state[keyPieces] == nil || state[keyEventPositions] != nil {
		return engine.Step{}
	}

	var large []piece
	points := l.Pooled(state)
	for i, v := range intervalsOf(state) {
		if points[i].hasEventPositions() {
			large = append(large, v.lastPiece())
		}
	}

	return engine.Store(keyEventPositions, len(large), func(rows *table.Table) []float64 {
		sums := make([]float64, len(large))
		for row, cell := range l.exitCells(rows) {
			if at, found := findPiece(large, cell); found && l.ended(rows, row) > 0 {
				sums[at] += large[at].offset(cell)
			}
		}
		return sums
	})
}

// untied returns the probability that two exits of the interval are at different times.
func (m TimePoint) untied() float64 {
	tied := 0.
	for _, p := range m.parts {
		tied += p.Share * p.Share / p.Times
	}
	return 1 - tied
}

// positions returns the mean offset of the exits from the middle of the interval, and the mean of its square.
func (m TimePoint) positions() (offset, square float64) {
	from := m.parts[0].From

	// Each part's moments are shifted to its middle and scaled to its width within the interval.
	for _, p := range m.parts {
		middle := ((p.From+p.To)/2-from)/(m.Time-from) - 0.5
		width := p.Times / m.times
		offset += p.Share * (middle + width*p.Offset)
		square += p.Share * (middle*middle + 2*middle*width*p.Offset + width*width*p.square)
	}
	return offset, square
}

// isUneven reports whether the exits contradict a density that is linear in time, as they do around the dates of visits. Such a
// density has a mean offset of at most 1/6, and the mean square of a uniform one, whose variance is 1/180 for each exit.
func (m TimePoint) isUneven() bool {
	if m.derived || m.isEnd { // nothing is known of the positions
		return m.times > 1
	}

	offset, square := m.positions()
	// The mean square may be off by 2.5 standard errors.
	return math.Abs(offset) > 1./6 || math.Abs(square-uniformSquare(m.times)) > 2.5*math.Sqrt(1/(180*m.exits))
}

// timing returns what is known of the times of one group's events in the interval.
func (m TimePoint) timing(group int, step float64) result.Timing {
	t := result.Timing{Step: step, From: m.parts[0].From, Mean: 0.5, Uneven: m.isUneven(), Early: m.Ended[group][0], Late: m.late}
	t.Reach = m.reach

	// If the last part is a single time, the exits before it, of all groups, bound how many of this group can be censored earlier, and
	// how many must exit at that time.
	if last := m.parts[len(m.parts)-1]; last.Times == 1 {
		earlier := math.Round((1 - last.Share) * m.exits)
		t.Early = min(t.Early, earlier)
		t.Last = max(0, num.Sum(m.Ended[group])-earlier)
	}

	events := m.events(group)
	switch {
	case events == 0:
		return t
	case !math.IsNaN(m.eventOffset):
		// The group's events are a sample without replacement from all events, whose positions have the uniform variance 1/12.
		t.Mean = 0.5 + m.eventOffset
		t.MeanError = math.Sqrt((1 - events/m.allEvents()) / (12 * events))
		return t
	}

	// Otherwise the positions are those of all exits, so they say the less about events the more patients are censored. Even with all
	// others at one end, though, the events have to make up the mean.
	offset, _ := m.positions()
	share := min(1, m.allEvents()/m.exits)
	slack := (1 - share) / 2
	t.Mean += max((offset-slack)/share, min((offset+slack)/share, share*offset))
	t.MeanError = math.Sqrt((1 - m.located*min(1, events/m.exits)*share) / (12 * events))

	return t
}
