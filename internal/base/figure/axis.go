package figure

import (
	"math"
	"strconv"

	"gonum.org/v1/plot"
)

// Magnitudes beyond these count as infinite or as zero, so that neither the length of an axis nor the ratio of its ends overflows.
const (
	maxMagnitude = 1e150
	minMagnitude = 1e-150
)

// minSpan is the shortest axis, relative to its ends, whose ticks differ in the six digits of their labels.
const minSpan = 1e-4

// isDrawable reports whether a value has a place on a linear or a logarithmic axis.
func isDrawable(value float64, log bool) bool {
	return math.Abs(value) <= maxMagnitude && (!log || value >= minMagnitude)
}

// widen gives a range to an axis that has no values, or whose values are equal up to rounding.
func widen(a *plot.Axis) {
	size := max(math.Abs(a.Min), math.Abs(a.Max))
	switch {
	case a.Min > a.Max:
		a.Min, a.Max = 1, 10
	case size < minMagnitude:
		a.Min, a.Max = -1, 1
	case a.Max-a.Min < minSpan*size:
		a.Min, a.Max = a.Min-size/20, a.Max+size/20
	}
}

func scale(a *plot.Axis, log bool) {
	if log {
		a.Scale = plot.LogScale{}
		a.Tick.Marker = plot.TickerFunc(decades)
		return
	}
	a.Tick.Marker = plot.TickerFunc(roundTicks)
}

// decades returns the ticks of a logarithmic axis: 1 to 9 times each power of ten. The powers have labels. On an axis that spans less
// than a factor of 500, so do twice and five times a power, and below a factor of 5 all ticks do.
func decades(low, high float64) []plot.Tick {
	few := high/low < 500
	one := high/low < 5
	var ticks []plot.Tick
	for exponent := math.Floor(math.Log10(low)); exponent <= math.Log10(high); exponent++ {
		for factor := 1.0; factor < 10; factor++ {
			t := plot.Tick{Value: factor * math.Pow(10, exponent)}
			if factor == 1 || one || few && (factor == 2 || factor == 5) {
				t.Label = decadeLabel(factor, int(exponent))
			}
			if low <= t.Value*(1+1e-9) && t.Value <= high*(1+1e-9) {
				ticks = append(ticks, t)
			}
		}
	}
	return ticks
}

// decadeLabel writes factor·10^exponent: large and small powers as such.
func decadeLabel(factor float64, exponent int) string {
	if -3 <= exponent && exponent <= 3 {
		return strconv.FormatFloat(factor*math.Pow(10, float64(exponent)), 'g', 6, 64)
	}
	raised := []rune("⁰¹²³⁴⁵⁶⁷⁸⁹")
	power := "10"
	if exponent < 0 {
		power += "⁻"
	}
	for _, digit := range strconv.Itoa(max(exponent, -exponent)) {
		power += string(raised[digit-'0'])
	}
	if factor == 1 {
		return power
	}
	return strconv.FormatFloat(factor, 'f', -1, 64) + "·" + power
}

// roundTicks are four to ten multiples of 1, 2 or 5 times a power of ten. The axis must have passed through [widen].
func roundTicks(low, high float64) []plot.Tick {
	step := math.Pow(10, math.Floor(math.Log10((high-low)/4)))
	for _, factor := range []float64{5, 2} {
		if step*factor <= (high-low)/4 {
			step *= factor
			break
		}
	}
	var ticks []plot.Tick
	for i := int(math.Ceil(low/step - 1e-9)); float64(i)*step <= high+1e-9*step; i++ {
		value := float64(i) * step
		ticks = append(ticks, plot.Tick{Value: value, Label: strconv.FormatFloat(value, 'g', 6, 64)})
	}
	return ticks
}
