package replay040

import (
	"math"
	"slices"
)

// This file is release 0.4.0's form of eval_curve.go in package trainer: the learning curve, the best model and early stopping.

// Columns of a row of the learning curve, which has a float64 for each.
const (
	columnRound   = 0
	columnTested  = 1
	columnMetrics = 5 // after the examples, the hospitals, and those of them that clipped their change

	maxPoints = 10_000
)

func (p *Plan) rowLength() int { return 8 * (columnMetrics + len(p.Metrics)) }

// newRow returns the row of a model that has no metrics yet.
func (p *Plan) newRow(round, examples, hospitals, shortened int) []byte {
	counts := asFloats([]int{round, 0, examples, hospitals, shortened})
	return encodeFloats(append(counts, slices.Repeat([]float64{math.NaN()}, len(p.Metrics))...))
}

func (p *Plan) curveRows(s state) []byte {
	if rows := s.sections["curve"]; len(rows) > 0 && len(rows)%p.rowLength() == 0 {
		return rows
	}
	return p.newRow(min(s.modelRound(), p.Rounds), 0, 0, 0)
}

// addPoint adds the model that the round has trained. A curve of maxPoints first loses one of each two neighbours.
func (r *round) addPoint() {
	rows, length := r.curveRows(r.s), r.rowLength()
	earlier, last := rows[:len(rows)-length], rows[len(rows)-length:]

	if len(earlier) >= maxPoints*length {
		var kept []byte
		best, isNumber := float64(r.s.integer("best")), func(x float64) bool { return !math.IsNaN(x) }
		for pair := range slices.Chunk(earlier, 2*length) {
			first, second := decodeFloats(pair[:length]), decodeFloats(pair[len(pair)-length:])
			// The second of a pair is kept if it is the best round, or if the first is neither the best nor evaluated.
			if second[columnRound] == best || first[columnRound] != best && !slices.ContainsFunc(first[columnMetrics:], isNumber) {
				pair = pair[len(pair)-length:]
			}
			kept = append(kept, pair[:length]...)
		}
		earlier = kept
	}

	row := r.newRow(r.s.modelRound()+1, r.next.examples(), r.next.integer("hospitals"), r.next.integer("shortened"))
	r.next.set("curve", slices.Concat(earlier, last, row))
}

// record enters the metrics of the model after a round into the head and the curve. It reports whether patience has run out.
func (r *round) record(round int, model []byte, tested int, metrics []float64, hospitals []int) (exhausted bool) {
	r.next.setFloats("evaluated", 1)
	r.next.setWord(headTestExamples, uint64(tested))
	copy(r.next.head[8*headMetrics:], encodeFloats(metrics))

	rows, length := slices.Clone(r.curveRows(r.next)), r.rowLength()
	row := rows[len(rows)-length:]
	// The round that evaluated the model may also have trained the next one, whose row is then the last.
	if int(decodeFloats(row)[columnRound]) > round {
		row = rows[len(rows)-2*length:][:length]
	}

	point := decodeFloats(row)
	point[columnTested] = float64(tested)
	for i, value := range metrics {
		if point[columnMetrics+i] = math.NaN(); tested > 0 && !math.IsNaN(value) {
			point[columnMetrics+i] = value
		}
	}
	if r.Best != "" {
		exhausted = r.trackBest(point, model, hospitals)
	}
	copy(row, encodeFloats(point))
	r.next.set("curve", rows)
	return exhausted
}

// search is the state of the search for the best round, in which only evaluations over the fullest set of hospitals count. It has
// the best round, the evaluations since, the rank of its set (see rankSet) and its value. evaluations counts all of them, and
// missed the latest ones in a row that were skipped.
type search struct{ round, since, size, value, evaluations, missed float64 }

// judge counts an evaluation, and reports whether its model is the best so far. size ranks its set of hospitals (see rankSet): a
// lower rank than the best model's is skipped, and a higher one wins whatever its value. since counts towards patience.
func (p *Plan) judge(s *search, round, value, size float64) (best bool) {
	if s.evaluations++; size < s.size {
		s.missed++
		return false
	}

	s.missed = 0
	if size > s.size || p.Least && value < s.value || !p.Least && value > s.value {
		s.round, s.since, s.size, s.value = round, 0, size, value
		return true
	}
	s.since++
	return false
}

// trackBest applies the rule to an evaluated model, and reports whether patience has run out.
func (r *round) trackBest(point []float64, model []byte, hospitals []int) (exhausted bool) {
	s := r.resumeSearch()
	switch value := r.selectionValue(point); {
	case !math.IsNaN(value):
		if r.judge(&s, point[columnRound], value, r.rankSet(s, point[columnTested], asFloats(hospitals))) {
			r.next.set("best model", model)
			r.next.set("best groups", r.next.sections["groups"])
		}
	case s.size > 0 && r.next.integer("hospitals") < r.Parties: // hospitals are offline, and the others are too few for the metric
		r.judge(&s, point[columnRound], value, 0)
	default:
		return false
	}

	r.next.setFloats("best", s.round, s.since, s.size, s.value, s.evaluations, s.missed)
	return r.Patience > 0 && int(s.since) >= r.Patience
}

// selectionValue returns the metric of a point that chooses the best model, or NaN.
func (p *Plan) selectionValue(point []float64) float64 {
	if i := slices.Index(p.Metrics, p.Best); i >= 0 {
		return point[columnMetrics+i]
	}
	return math.NaN()
}

// rankSet returns the rank of a set of hospitals in the search, and stores the set if it is the fullest so far. The first set ranks
// by its test examples. Later, the fullest set keeps its rank, a larger one gets a higher rank, and any other gets 0.
func (r *round) rankSet(s search, tested float64, set []float64) (size float64) {
	switch fullest := r.next.floats("fullest set"); {
	case fullest == nil:
		size = tested
	case slices.Equal(set, fullest):
		size = s.size
	case len(set) > len(fullest):
		size = s.size + 1
	}
	if size >= s.size {
		r.next.setFloats("fullest set", set...)
	}
	return size
}

// resumeSearch decodes the search. One of release 0.3.0 has seven numbers, and is rebuilt from the curve.
func (r *round) resumeSearch() (s search) {
	n := r.next.floats("best")
	if len(n) == 6 {
		return search{n[0], n[1], n[2], n[3], n[4], n[5]}
	}
	if len(n) != 7 {
		return s
	}

	keptRound, keptValue, keptSize := n[0], math.NaN(), 0.0
	for row := range slices.Chunk(r.curveRows(r.next), r.rowLength()) {
		point := decodeFloats(row)
		value := r.selectionValue(point)
		if !math.IsNaN(value) {
			r.judge(&s, point[columnRound], value, point[columnTested])
		}
		if point[columnRound] == keptRound {
			keptValue, keptSize = value, point[columnTested]
		}
	}

	// The state holds the model of keptRound only, so that round stays the best even if the rebuilt search prefers another. Unless
	// its value is comparable, it gets the worst possible one, and the next evaluation replaces it.
	if keptRound != s.round {
		s.round, s.since, s.value = keptRound, 0, -math.MaxFloat64
		if r.Least {
			s.value = math.MaxFloat64
		}
		if !math.IsNaN(keptValue) && keptSize == s.size {
			s.value = keptValue
		}
	}
	return s
}

// stopAt ends the training with the model after a round, and discards the step that was taken from it.
func (r *round) stopAt(round int, model []byte) {
	r.next.setFloats("stopped", 1)
	r.next.setWord(headStep, uint64(round+1))
	copy(r.next.model, model)

	rows := r.curveRows(r.next)
	r.next.set("curve", rows[:len(rows)-r.rowLength()])
}
