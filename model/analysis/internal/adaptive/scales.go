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
			if !math.IsNaN(row[n.column]) {
				u := n.standardise(row, windowSpreads) / windowSpreads
				v[2*i] = u
				v[2*i+1] = 2*math.Abs(u) - 1
			}
		}
	}

	learn := func(next *Fit, r revealed) {
		next.numbers = slices.Clone(f.numbers)
		for i, n := range f.numbers {
			patients := n.share * r.patients
			next.numbers[i] = n.refined(r.values[2*i]/patients, r.values[2*i+1]/patients, r.noise/patients)
		}
	}
	return Sum{Length: 2 * len(f.numbers), bound: math.Sqrt(float64(len(f.numbers))), vector: vector, learn: learn}
}

// refined moves the centre and the spread to the mean and the deviation within the window, given the means of u and 2|u| − 1.
func (n number) refined(first, second, noise float64) number {
	mean := clip(first, 1)
	distance := max(0, min(1, (second+1)/2))
	deviation := math.Sqrt(max(square(distance)-square(mean), 0))

	// 1.25 converts an absolute deviation to a normal standard deviation, and the cubic term makes up for the window. The window must not
	// shrink below the noise, nor while most values lie on one side of it.
	window := windowSpreads * n.spread
	n.centre += float64(window * mean)
	n.spread = window * max(1.25*(deviation+float64(square(deviation)*deviation)), min(noise, 0.5), square(mean*square(mean)))
	return n
}
