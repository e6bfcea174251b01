package adaptive

// Patients with a rare and decisive level score far beyond the outermost bin. If they counted as its middle, the recalibration would
// steepen the model until their risks were near 0 or 1. So each end of a histogram has a tail, which lies a distance called the reach
// further out. A patient between the two is divided among them by linear binning, which keeps the mean score, and a norm of at most 1.

// tailThreshold is how many standard deviations of a value's noise the two classes' tails must exceed together.
const tailThreshold = 3

// histogramLength is the length of checkBinary's sum.
const histogramLength = 2 * (scoreBins + 2)

// tailIndex returns the place in that sum of the tail beyond a class's first or last bin.
func tailIndex(class, bin int) int { return 2*scoreBins + 2*class + min(bin, 1) }

// extremeScore returns a score that few patients exceed: the norm of the features' largest contributions.
func (f Fit) extremeScore(weights []float64) float64 {
	largest := f.extremes()
	for i := range largest {
		largest[i] *= weights[1+i]
	}
	return norm(largest)
}

// foldTails adds each tail that stands out from the noise to its bin, and returns how far that moves the bins' mean scores.
func foldTails(r revealed, reach float64) (shifts [scoreBins]float64) {
	fold := func(bin int) (shift float64) {
		others := r.values[tailIndex(0, bin)]
		events := r.values[tailIndex(1, bin)]
		tail := others + events
		if tail <= tailThreshold*r.noise {
			return 0
		}

		r.values[bin] += others
		r.values[scoreBins+bin] += events
		return reach * tail / max(tail, r.values[bin]+r.values[scoreBins+bin])
	}

	shifts[0] = -fold(0)
	shifts[scoreBins-1] = fold(scoreBins - 1)
	return shifts
}
