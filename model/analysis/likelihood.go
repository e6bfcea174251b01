package analysis

import (
	"math"

	"consilium/model"
)

// likelihood is how an outcome is distributed, given a patient's score: the sum of weights times
// columns. The loss is the negative logarithm, as far as it depends on the score.
type likelihood struct {
	// Row is a patient's loss, and its first and second derivative by the score.
	Row func(score, y, offset float64) (loss, first, second float64)
	// Rest is what the loss leaves out, and Best the least loss that any score could have.
	Rest func(y float64) float64
	Best func(y float64) float64
	// Start is a score from which a search begins, for the mean outcome and the mean of what the
	// offsets alone would give. It is computed at every hospital with the same bits.
	Start func(mean, exposure float64) float64
	ratio string // what exp(coefficient) is
}

// weightedRow is Row of a patient who counts for so many.
func (l likelihood) weightedRow(score, y, offset, count float64) (loss, first, second float64) {
	loss, first, second = l.Row(score, y, offset)
	return count * loss, count * first, count * second
}

// pearson is the square of a patient's residual in standard deviations. For these likelihoods the
// second derivative is the variance.
func pearson(first, second float64) float64 {
	if second == 0 {
		return 0
	}
	return first * first / second
}

// McCullagh, Nelder 1989, Generalized Linear Models, 2.2 and 2.3.
var (
	// binomial: y is 1 with probability 1/(1+e⁻ˢ).
	binomial = likelihood{
		Row: func(score, y, offset float64) (loss, first, second float64) {
			return model.Logistic{}.Row(score+offset, y)
		},
		Rest:  func(float64) float64 { return 0 },
		Best:  func(float64) float64 { return 0 },
		Start: func(mean, _ float64) float64 { return roughLog(mean) - roughLog(1-mean) },
		ratio: "odds",
	}

	// poisson: y has the expectation eˢ.
	poisson = likelihood{
		Row: func(score, y, offset float64) (loss, first, second float64) {
			s := score + offset
			mean := math.Exp(s)
			return mean - y*s, mean - y, mean
		},
		Rest: func(y float64) float64 { l, _ := math.Lgamma(y + 1); return l },
		Best: func(y float64) float64 {
			if y == 0 {
				return 0
			}
			return y - y*math.Log(y)
		},
		Start: func(mean, exposure float64) float64 { return roughLog(mean) - roughLog(exposure) },
		ratio: "rate",
	}

	// gaussian: y is distributed normally around s; the variance is estimated afterwards.
	gaussian = likelihood{
		Row: func(score, y, offset float64) (loss, first, second float64) {
			r := score + offset - y
			return r * r / 2, r, 1
		},
		Rest:  func(float64) float64 { return 0 },
		Best:  func(float64) float64 { return 0 },
		Start: func(float64, float64) float64 { return 0 }, // outcomes are centred
	}
)

// roughLog is the natural logarithm to within 0.06, with the same bits everywhere; −20 for what is
// too small.
func roughLog(x float64) float64 {
	if !(x > 1e-9) {
		return -20
	}
	fraction, exponent := math.Frexp(x) // x = fraction·2^exponent, exactly
	return float64((2*fraction - 2 + float64(exponent)) * math.Ln2)
}
