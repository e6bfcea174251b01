package num

import (
	"math"
	"strconv"
)

// Z95 is the 97.5 % quantile of the normal distribution.
var Z95 = math.Sqrt2 * math.Erfinv(0.95)

// RoughLog approximates the natural logarithm from below, to within 0.06. Unlike math.Log it gives the same bits on every processor, so
// it can compute values that all hospitals must agree on, such as the starting point of a fit. It returns −20 for x ≤ 10⁻⁹.
func RoughLog(x float64) float64 {
	if !(x > 1e-9) {
		return -20
	}
	fraction, exponent := math.Frexp(x) // x = fraction·2^exponent, exactly

	// log₂ x is interpolated linearly between powers of two.
	return float64((2*fraction - 2 + float64(exponent)) * math.Ln2)
}

// Tidy removes the rounding error of a multiplication by a step like 0.1, so that 3 × 0.1 is printed as 0.3. It rounds to nine decimals,
// or a very small number to nine significant digits.
func Tidy(x float64) float64 {
	if size := math.Abs(x); size > 1e-13 && size < 1e-4 { // of a variable with a tiny unit
		x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'e', 8, 64), 64)
		return x
	}

	return math.Round(x*1e9) / 1e9
}
