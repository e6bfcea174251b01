package effects

import (
	"math"
	"slices"

	"consilium/model/fitted"
)

// axis maps values to coordinates of a plot.
type axis struct {
	low, high float64      // the values at its ends
	from, to  float64      // their coordinates
	scale     fitted.Scale // whose link spaces the values
}

// place returns the coordinate of a value, to a tenth of a pixel.
func (a axis) place(x float64) float64 {
	share := (link(a.scale, x) - link(a.scale, a.low)) / (link(a.scale, a.high) - link(a.scale, a.low))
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
	if a.scale == fitted.Probability {
		return a.riskTicks()
	}
	if a.scale == fitted.Hazard && a.high > 4*a.low {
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

// roundRisks are the ticks of an axis of log odds, the roundest first.
var roundRisks = []float64{0.5, 0.1, 0.9, 0.01, 0.99, 0.001, 0.999, 0.0001, 0.00001, 0.25, 0.75, 0.03, 0.97, 0.003, 0.0003, 0.00003}

// riskTicks returns the round risks between the ends, as far as their labels have room.
func (a axis) riskTicks() (ticks []float64) {
	const lineHeight = 14 // pixels

	for _, risk := range roundRisks {
		isNear := func(other float64) bool { return math.Abs(a.place(other)-a.place(risk)) < lineHeight }
		if a.low <= risk && risk <= a.high && !slices.ContainsFunc(ticks, isNear) {
			ticks = append(ticks, risk)
		}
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
