package adaptive

import (
	"math"
	"slices"
)

// windowSpreads is how far the window of a number reaches to either side of its centre.
const windowSpreads = 2

// refineScales sums each number's position u in its window, from −1 to 1, and 2|u| − 1. The pair has a norm of at most √2, but of less
// than 1 for most patients.
func (f Fit) refineScales() Sum {
	vector := func(row, v []float64) {
		for i, n := range f.numbers {
			if n.isMeasured(row) {
				u := n.standardise(row, windowSpreads) / windowSpreads
				v[2*i] = u
				v[2*i+1] = 2*math.Abs(u) - 1
			}
		}
	}

	learn := func(next *Fit, r revealed) {
		next.numbers = slices.Clone(f.numbers)
		next.windows = slices.Clone(f.windows)
		for i, n := range f.numbers {
			patients := n.share * r.patients
			w := n.window(r.values[2*i]/patients, r.values[2*i+1]/patients)
			refined := n.refined(w, r.noise/patients)

			if next.stage() == scalesStage {
				next.windows = append(next.windows, w.centre, w.reach, w.mean, w.distance)
			} else {
				refined.spread = max(refined.spread, refined.minSpread(append(f.windowsOf(i), w), r.noise/patients))
			}
			next.numbers[i] = refined
		}
		if next.IsScaled() {
			next.dropOrdinaryHeaps()
		}
	}
	return Sum{Length: 2 * len(f.numbers), bound: math.Sqrt(float64(len(f.numbers))), vector: vector, learn: learn}
}

// window is what one such sum has shown of a number.
type window struct {
	centre, reach  float64 // it extends by the reach to either side
	mean, distance float64 // of u and of |u|
}

// window returns the number's window, given the noisy means of u and 2|u| − 1.
func (n number) window(first, second float64) window {
	return window{centre: n.centre, reach: windowSpreads * n.spread, mean: clip(first, 1), distance: max(0, min(1, (second+1)/2))}
}

// refined moves the centre and the spread to the mean and the deviation within the window.
func (n number) refined(w window, noise float64) number {
	deviation := math.Sqrt(max(square(w.distance)-square(w.mean), 0))

	// 1.25 converts an absolute deviation to a normal standard deviation, and the cubic term makes up for the window. The window must not
	// shrink below the noise, nor while most values lie on one side of it.
	n.centre += float64(w.reach * w.mean)
	n.spread = w.reach * max(1.25*(deviation+float64(square(deviation)*deviation)), min(noise, 0.5), square(w.mean*square(w.mean)))
	return n
}
