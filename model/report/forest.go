package report

import (
	"math"
	"slices"

	"consilium/model/analysis"
)

// forest is the axis of a forest plot, which is a column of the table. Positions on it are in per cent of its width. low and high are
// on the scale of the coefficients, so they are logarithms for ratios.
type forest struct {
	None  float64 // where there is no difference
	Ticks []tick
	low   float64
	high  float64
	log   bool
}

type tick struct {
	At   float64
	Text string
}

// mark is an estimate with its interval.
type mark struct{ Low, At, High float64 }

const interceptTerm = "(Intercept)"

// addForest draws the terms beside their numbers. Ratios have a logarithmic axis: a half and 2 are equally far from 1.
func (t *tableView) addForest(terms []analysis.Term) {
	f := &forest{log: terms[0].Ratio != ""}
	values := make([][3]float64, len(terms))
	for i, term := range terms {
		values[i] = [3]float64{float64(term.Estimate), float64(term.ConfLow), float64(term.ConfHigh)}
		for _, end := range []int{1, 2} { // an estimate without a confidence interval is drawn as a point
			if !isDrawable(values[i][end]) {
				values[i][end] = values[i][0]
			}
		}
		if x := values[i]; term.Term != interceptTerm && isDrawable(x[0]) {
			f.low, f.high = min(f.low, x[1]), max(f.high, x[2])
		}
	}

	if f.low == f.high {
		return // nothing but an intercept
	}
	const margin = 0.1
	room := margin * (f.high - f.low)
	f.low, f.high = f.low-room, f.high+room
	f.None, f.Ticks = f.at(0), f.ticks()
	for i, x := range values {
		if terms[i].Term != interceptTerm && isDrawable(x[0]) {
			t.Rows[i].Mark = &mark{Low: f.at(x[1]), At: f.at(x[0]), High: f.at(x[2])}
		}
	}
	t.Forest = f
}

// isDrawable reports whether a value is a number, and small enough for the length of the axis not to overflow.
func isDrawable(value float64) bool { return math.Abs(value) <= 1e150 }

func (f *forest) at(x float64) float64 {
	return math.Round(1000*(x-f.low)/(f.high-f.low)) / 10
}

// Round ratios, upwards from 1 and downwards.
var (
	moreOften = []float64{1.05, 1.1, 1.2, 1.3, 1.5, 2, 3, 5, 10, 20, 50, 100, 1000}
	lessOften = []float64{0.95, 0.9, 0.8, 0.7, 0.6, 0.5, 0.3, 0.2, 0.1, 0.05, 0.02, 0.01, 0.001}
)

// ticks returns the place of no difference, and on each side the outermost round value whose text has room.
func (f *forest) ticks() (list []tick) {
	show := func(value, at float64) tick { return tick{f.at(at), short(analysis.Number(value), 3)} }
	var sides [2][]tick
	if f.log {
		list = []tick{show(1, 0)}
		for i := range moreOften {
			sides[0] = append(sides[0], show(lessOften[i], math.Log(lessOften[i])))
			sides[1] = append(sides[1], show(moreOften[i], math.Log(moreOften[i])))
		}
	} else {
		list = []tick{show(0, 0)}

		// 1, 2 and 5 times the powers of ten from 10⁻⁵ to 10⁴.
		for i := range 30 {
			x := []float64{1, 2, 5}[i%3] * math.Pow(10, float64(i/3-5))
			sides[0] = append(sides[0], show(-x, -x))
			sides[1] = append(sides[1], show(x, x))
		}
	}

	const edge, apart = 8, 24 // per cent: a label's least distance from the ends, and from the line of no difference
	for _, side := range sides {
		for _, t := range slices.Backward(side) {
			if t.At >= edge && t.At <= 100-edge {
				if math.Abs(t.At-f.None) >= apart {
					list = append(list, t)
				}
				break
			}
		}
	}
	return list
}
