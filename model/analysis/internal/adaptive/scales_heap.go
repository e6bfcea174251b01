package adaptive

import "math"

// If most patients share one value, as they share a coma score of 15, each narrower window shows a smaller deviation. The spread then
// shrinks towards 0, and the cutoff gives all other patients the same feature. Such a heap is recognised after the last sum of the
// scales, and its spread bounded from below. A bound for all numbers would let a few codes such as 999 inflate their spreads.

// windowFields is the number of a window's values in a state.
const windowFields = 4

// windowsOf returns the windows of the number with an index, from the first sum on.
func (f Fit) windowsOf(i int) (all []window) {
	for at := i * windowFields; at < len(f.windows); at += len(f.numbers) * windowFields {
		v := f.windows[at:]
		all = append(all, window{centre: v[0], reach: v[1], mean: v[2], distance: v[3]})
	}
	return all
}

// tail returns the smaller of the means of the positions' positive and negative parts. Once a window is narrow beside the distances from
// a heap, that is the share of the patients who lie off the heap.
func (w window) tail() float64 { return float64((w.distance - math.Abs(w.mean)) / 2) }

const (
	// maxTail lies below the tail of about 0.175 that any number has once its spread has converged.
	maxTail = 0.17
	// minTail is the share below which the values off a heap are taken for strays, which may hide the spread of all others.
	minTail = 0.02
	// spreadPerDistance puts the cutoff at 2.4 times the mean distance of the values off a heap.
	spreadPerDistance = 0.6
)

// showsHeap reports whether a number's last two windows show a heap, given the noise of a mean. A spread that is widened in error can
// hide an input, so the multiples of the noise are tuned to make that rare.
func showsHeap(before, last window, noise float64) bool {
	tail := last.tail()
	isShrinking := last.reach < before.reach && tail+float64(2*noise) <= maxTail
	standsOut := tail+noise >= minTail && tail+before.tail() >= 3.5*noise

	// While the windows close in on values that merely lie near each other, the tail grows in inverse proportion to the reach. Beside a
	// heap it hardly grows: here by at most the cube root of that proportion.
	cube := func(x float64) float64 { return x * square(x) }
	isSteady := cube(tail)*last.reach <= cube(before.tail()+float64(noise/4))*before.reach
	return isShrinking && standsOut && isSteady
}

// minSpread returns the bound for the spread of a number with a heap at its centre, and 0 for any other number.
func (n number) minSpread(windows []window, noise float64) float64 {
	last := windows[len(windows)-1]
	if !showsHeap(windows[len(windows)-2], last, noise) {
		return 0
	}

	// Each window that contains the heap gives two lower bounds of the patients' mean distance from it, by the triangle inequality. They are
	// lowered by twice their noise.
	distance := 0.0
	for _, w := range windows {
		if offset := w.centre - n.centre; math.Abs(offset) < w.reach {
			byMean := math.Abs(offset + float64(w.reach*w.mean))
			byDistance := float64(w.reach*w.distance) - math.Abs(offset)
			distance = max(distance, max(byMean, byDistance)-float64(2*noise*w.reach))
		}
	}

	ofSurvey := windows[0].reach / windowSpreads
	return min(ofSurvey, spreadPerDistance*distance/max(last.tail(), minTail))
}
