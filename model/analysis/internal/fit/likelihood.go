package fit

import (
	"math"

	"consilium/model"
	"consilium/model/analysis/internal/num"
)

// Likelihood is how an outcome is distributed, given a patient's score: the sum of weights times
// columns. The loss is the negative logarithm, as far as it depends on the score.
type Likelihood struct {
	// Row is a patient's loss, and its first and second derivative by the score.
	Row func(score, y, offset float64) (loss, first, second float64)
	// Rest is what the loss leaves out, and Best the least loss that any score could have.
	Rest func(y float64) float64
	Best func(y float64) float64
	// Start is a score from which a search begins, for the mean outcome and the mean of what the
	// offsets alone would give. It is computed at every hospital with the same bits.
	Start func(mean, exposure float64) float64
	Ratio string // what exp(coefficient) is
}

// WeightedRow is Row of a patient who counts for so many.
func (l Likelihood) WeightedRow(score, y, offset, count float64) (loss, first, second float64) {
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
	// Binomial: y is 1 with probability 1/(1+e⁻ˢ), or the proportion of such events among as many trials as the row's weight.
	Binomial = Likelihood{
		Row: func(score, y, offset float64) (loss, first, second float64) {
			return model.Logistic{}.Row(score+offset, y)
		},
		Rest:  func(float64) float64 { return 0 },
		Best:  entropy,
		Start: func(mean, _ float64) float64 { return num.RoughLog(mean) - num.RoughLog(1-mean) },
		Ratio: "odds",
	}

	// Poisson: y has the expectation eˢ.
	Poisson = Likelihood{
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
		Start: func(mean, exposure float64) float64 { return num.RoughLog(mean) - num.RoughLog(exposure) },
		Ratio: "rate",
	}

	// Gaussian: y is distributed normally around s; the variance is estimated afterwards.
	Gaussian = Likelihood{
		Row: func(score, y, offset float64) (loss, first, second float64) {
			r := score + offset - y
			return r * r / 2, r, 1
		},
		Rest:  func(float64) float64 { return 0 },
		Best:  func(float64) float64 { return 0 },
		Start: func(float64, float64) float64 { return 0 }, // outcomes are centred
	}
)

// entropy returns the loss of one trial in the saturated binomial model.
func entropy(y float64) float64 {
	if y <= 0 || y >= 1 {
		return 0
	}

	return -y*math.Log(y) - (1-y)*math.Log1p(-y)
}
