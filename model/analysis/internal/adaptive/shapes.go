package adaptive

import (
	"math"
	"slices"

	"consilium/model"
)

// This file chooses the hidden units of a network. Training them would take hundreds of noisy gradients, whereas one sum can try some two
// thousand fixed ones.

// form is a function of two features a and b. It consists of two rectified units, less the straight line that they resemble.
type form struct {
	units    [2]rectifier
	straight line
}

// line is constant + first·a + second·b.
type line struct{ constant, first, second float64 }

func (l line) at(a, b float64) float64 { return l.constant + float64(l.first*a) + float64(l.second*b) }

// rectifier is weight·max(0, input).
type rectifier struct {
	weight float64
	input  line
}

// These are the indices of the forms, which states store.
const (
	valley = iota
	ledge
	pair
)

var forms = [...]form{
	valley: {[2]rectifier{{1, line{0, 1, 0}}, {1, line{0, -1, 0}}}, line{-0.8, 0, 0}},         // |a| − 0.8
	ledge:  {[2]rectifier{{2.5, line{1, 1, 0}}, {-2.5, line{-1, 1, 0}}}, line{-2.5, -1.7, 0}}, // 2.5·clip(a, 1) − 1.7·a
	pair:   {[2]rectifier{{1, line{0, 1, 1}}, {-1, line{0, 1, -1}}}, line{0, 0, -1}},          // (|a + b| − |a − b|)/2
}

const (
	shapeSD      = 0.6 // of a form of normal features
	extremeShape = 3   // few patients exceed it
)

// shape is a form of two features, or of one that is given twice.
type shape struct {
	form, first, second int
	width, centre       float64
}

// of returns the form's value for some straight features.
func (s shape) of(x []float64) float64 {
	f := &forms[s.form]
	a, b := x[s.first], x[s.second]
	value := f.straight.at(a, b)
	for _, u := range f.units {
		value += float64(u.weight * max(0, u.input.at(a, b)))
	}
	return value
}

// candidate is a shape that the search tries.
type candidate struct {
	shape
	threshold float64 // in standard errors; it rises with the number of such candidates
	part      float64 // of a patient's squared norm
}

const (
	// The pairs among the first features get as much of the norm as all other pairs, and as all curves.
	firstPaired = 12
	maxPaired   = 60
	// numberBonus is the number of standard errors by which a number is preferred to a level. A valley has no relevance of its own.
	numberBonus = 2
	// fullShape is the number of standard errors, beyond its threshold, at which a shape gets the width 1.
	fullShape = 6
)

// candidates returns both curves of each number, and the pairs of the most relevant features that stem from different inputs.
func (f Fit) candidates() (all []candidate) {
	var curves, firstPairs, otherPairs []candidate
	var ranks []float64
	for j, relevance := range f.relevance {
		ranks = append(ranks, math.Sqrt(relevance))
		if j < len(f.inputNumbers()) {
			ranks[j] += numberBonus
			curves = append(curves, candidate{form: valley, first: j, second: j, threshold: 2.3},
				candidate{form: ledge, first: j, second: j, threshold: 2.8})
		}
	}

	paired := model.Descending(ranks)[:min(maxPaired, len(ranks))]
	for rank, second := range paired {
		for _, first := range paired[:rank] {
			switch s := (shape{form: pair, first: first, second: second}); {
			case f.inputOf(first) == f.inputOf(second):
			case rank < firstPaired:
				firstPairs = append(firstPairs, candidate{shape: s, threshold: 3.3})
			default:
				otherPairs = append(otherPairs, candidate{shape: s, threshold: 4.2})
			}
		}
	}

	groups := slices.DeleteFunc([][]candidate{curves, firstPairs, otherPairs}, func(group []candidate) bool { return group == nil })
	for _, group := range groups {
		for _, c := range group {
			c.part = 1 / float64(len(groups)*len(group))
			all = append(all, c)
		}
	}
	return all
}

// maxCandidates returns the most candidates that a fit with so many features can have.
func (p Problem) maxCandidates(features int) int {
	paired := min(maxPaired, features)
	return 2*len(p.Inputs) + paired*(paired-1)/2
}

// maxPairs returns the most pairs that are chosen.
func (p Problem) maxPairs() int { return (p.Curves + 1) / 2 }

// searchShapes sums each candidate times the constant model's residuals.
func (f Fit) searchShapes() Sum {
	candidates := f.candidates()
	residuals := f.firstResiduals()
	values := make([]float64, len(candidates))

	vector := func(row, v []float64) {
		x := f.straight(row)
		for i, c := range candidates {
			values[i] = c.of(x) * math.Sqrt(c.part) / shapeSD
		}
		outer(v, shorten(values, 1), residuals(row))
	}

	learn := func(next *Fit, r revealed) {
		if next.shapes = f.chooseShapes(candidates, r); next.shapes == nil {
			next.Number = f.first(momentsStage)
		}
	}
	return Sum{Length: len(candidates) * f.outputs(), bound: 1, vector: vector, learn: learn}
}

// chooseShapes returns the curves and the pairs that exceed their thresholds the most.
func (f Fit) chooseShapes(candidates []candidate, r revealed) (chosen []shape) {
	outputs := f.outputs()
	var sizes, excesses []float64
	for i, c := range candidates {
		// By chance alone, the norm grows with the root of the number of outputs.
		size := norm(r.values[i*outputs:][:outputs])/math.Sqrt(f.squaredError(c.part, r)) - math.Sqrt(float64(outputs)) + 1
		sizes = append(sizes, size)
		excesses = append(excesses, size-c.threshold)
	}

	curves, pairs := f.Curves, f.maxPairs()
	for _, i := range model.Descending(excesses) {
		c := candidates[i]
		room := &curves
		if c.form == pair {
			room = &pairs
		}
		if excesses[i] > 0 && *room > 0 {
			*room--
			c.width = min(1, math.Sqrt(square(sizes[i])-square(c.threshold))/fullShape)
			chosen = append(chosen, c.shape)
		}
	}
	return chosen
}

// centreShapes sums the chosen shapes.
func (f Fit) centreShapes() Sum {
	vector := func(row, v []float64) {
		x := f.straight(row)
		for i, s := range f.shapes {
			v[i] = s.of(x)
		}
	}

	learn := func(next *Fit, r revealed) {
		next.shapes = slices.Clone(f.shapes)
		for i, total := range r.values {
			next.shapes[i].centre = total / r.patients
		}
	}
	return Sum{Length: len(f.shapes), bound: 0.8 * math.Sqrt(float64(len(f.shapes))), vector: vector, learn: learn}
}
