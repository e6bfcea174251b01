package num

import "math"

// Log returns the natural logarithm of a positive number. Unlike math.Log, it gives the same bits on every processor.
func Log(x float64) float64 {
	fraction, exponent := math.Frexp(x)

	// log f = 2·artanh z for z = (f − 1)/(f + 1), and |z| ≤ 1/3 makes the first omitted term smaller than 10⁻¹⁸.
	z := (fraction - 1) / (fraction + 1)
	series := 0.0
	for k := 35.0; k > 0; k -= 2 {
		series = 1/k + float64(z*z*series)
	}
	return float64(2*z*series) + float64(float64(exponent)*math.Ln2)
}

// Exp returns eˣ to 13 digits, with x limited to ±700. Unlike math.Exp, it gives the same bits on every processor.
func Exp(x float64) float64 {
	if math.IsNaN(x) {
		return x
	}
	x = max(-700, min(700, x))

	// eˣ = 2ᵏ·eʳ, and |r| ≤ 0.35 makes the first omitted term of the series smaller than 10⁻¹⁷.
	k := math.Round(x / math.Ln2)
	r := x - float64(k*math.Ln2)
	series := 1.0
	for i := 13.0; i > 0; i-- {
		series = 1 + float64(r*series/i)
	}
	return math.Ldexp(series, int(k))
}
