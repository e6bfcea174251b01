package effects

import "math"

// axis maps values to coordinates of a plot.
type axis struct {
	low, high float64 // the values at its ends
	from, to  float64 // their coordinates
	isLog     bool
}

// place returns the coordinate of a value, to a tenth of a pixel.
func (a axis) place(x float64) float64 {
	share := (x - a.low) / (a.high - a.low)
	if a.isLog {
		share = math.Log(x/a.low) / math.Log(a.high/a.low)
	}
	if a.isPoint() {
		share = 0.5
	}
	return math.Round(10*(a.from+share*(a.to-a.from))) / 10
}

// isPoint reports whether the ends are equal up to rounding, or undefined.
func (a axis) isPoint() bool { return !(a.high-a.low > 1e-9*math.Abs(a.high)) }

// ticks returns a few round values between the ends, at least minStep apart.
func (a axis) ticks(minStep float64) (ticks []float64) {
	const maxIntervals = 5

	if a.isPoint() {
		return []float64{a.low}
	}
	if a.isLog && a.high > 4*a.low {
		for _, exponent := range (axis{low: math.Log2(a.low), high: math.Log2(a.high)}).ticks(1) {
			ticks = append(ticks, math.Exp2(exponent))
		}
		return ticks
	}

	step := roundUp(max((a.high-a.low)/maxIntervals, minStep))
	for i := math.Ceil(a.low / step); i*step <= a.high; i++ {
		ticks = append(ticks, i*step)
	}
	return ticks
}

// roundUp returns the least number from x up that is 1, 2 or 5 times a power of ten.
func roundUp(x float64) float64 {
	power := math.Pow10(int(math.Floor(math.Log10(x))))
	for _, factor := range []float64{1, 2, 5} {
		if factor*power >= x {
			return factor * power
		}
	}
	return 10 * power
}
