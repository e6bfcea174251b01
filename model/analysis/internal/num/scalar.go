package num

import (
	"math"
	"strconv"
)

// Z95 is the 97.5 % quantile of the normal distribution.
var Z95 = math.Sqrt2 * math.Erfinv(0.95)

// RoughLog is the natural logarithm to within 0.06, with the same bits everywhere; −20 for what is
// too small.
func RoughLog(x float64) float64 {
	if !(x > 1e-9) {
		return -20
	}
	fraction, exponent := math.Frexp(x) // x = fraction·2^exponent, exactly

	// log₂ x is interpolated linearly between powers of two.
	return float64((2*fraction - 2 + float64(exponent)) * math.Ln2)
}

// Tidy removes the rounding error of a multiplication by a step like 0.1.
func Tidy(x float64) float64 {
	if size := math.Abs(x); size > 1e-13 && size < 1e-4 { // of a variable with a tiny unit
		x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'e', 8, 64), 64)
		return x
	}

	return math.Round(x*1e9) / 1e9
}
