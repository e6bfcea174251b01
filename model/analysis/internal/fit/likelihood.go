package fit

import (
	"math"

	"consilium/model"
	"consilium/model/analysis/internal/num"
)

// Likelihood is the distribution of an outcome given a patient's score, which is the linear predictor. The loss is the negative
// log-likelihood, without the terms that do not depend on the score.
type Likelihood struct {
	// Row is a patient's loss, and its first and second derivative by the score.
	Row func(score, y, offset float64) (loss, first, second float64)
	// Omitted is the term of the negative log-likelihood that the loss leaves out.
	Omitted func(y float64) float64
	// Saturated is the loss of the saturated model.
	Saturated func(y float64) float64
	// Start returns the starting intercept from the mean outcome and the mean of exp(offset), with the same bits at every hospital.
	Start func(mean, exposure float64) float64
	Ratio string // what exp(coefficient) is
}

// WeightedRow is Row multiplied by the patient's weight, count.
func (l Likelihood) WeightedRow(score, y, offset, count float64) (loss, first, second float64) {
	loss, first, second = l.Row(score, y, offset)
	return count * loss, count * first, count * second
}

// pearson returns a patient's squared Pearson residual. With a canonical link the first derivative is the residual, and the second its
// variance.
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
		Omitted:   func(float64) float64 { return 0 },
		Saturated: entropy,
		Start:     func(mean, _ float64) float64 { return num.RoughLog(mean) - num.RoughLog(1-mean) },
		Ratio:     "odds",
	}

	// Poisson: y has the expectation eˢ.
	Poisson = Likelihood{
		Row: func(score, y, offset float64) (loss, first, second float64) {
			s := score + offset
			mean := math.Exp(s)
			return mean - y*s, mean - y, mean
		},
		Omitted: func(y float64) float64 { l, _ := math.Lgamma(y + 1); return l },
		Saturated: func(y float64) float64 {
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
		Omitted:   func(float64) float64 { return 0 },
		Saturated: func(float64) float64 { return 0 },
		Start:     func(float64, float64) float64 { return 0 }, // outcomes are centred
	}
)

// entropy returns the loss of one trial in the saturated binomial model.
func entropy(y float64) float64 {
	if y <= 0 || y >= 1 {
		return 0
	}

	return -y*math.Log(y) - (1-y)*math.Log1p(-y)
}
