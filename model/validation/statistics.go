package validation

import (
	"math"
	"slices"

	"consilium/model"
	"consilium/model/analysis/result"
)

func sum(values []float64) (total float64) {
	for _, x := range values {
		total += x
	}
	return total
}

// moments returns the mean, and the sum of squared deviations from it, which is exactly 0 for equal values.
func moments(values []float64) (mean, squares float64) {
	for i, x := range values {
		deviation := x - mean
		mean += deviation / float64(i+1)
		squares += deviation * (x - mean)
	}
	return mean, squares
}

func measureErrors(observed, predicted []float64) *Numeric {
	residual := 0.0
	for i, y := range observed {
		residual += (y - predicted[i]) * (y - predicted[i])
	}

	_, total := moments(observed)
	mse := residual / float64(len(observed))
	return &Numeric{MSE: result.Number(mse), RMSE: result.Number(math.Sqrt(mse)), RSquared: result.Number(1 - residual/total)}
}

// deLong returns the AUC with DeLong's 95 % confidence interval. Both classes need two rows.
func deLong(events, risks []float64) (auc float64, interval []float64) {
	var cases, controls []float64
	for i, risk := range risks {
		if events[i] == 1 {
			cases = append(cases, risk)
		} else {
			controls = append(controls, risk)
		}
	}
	slices.Sort(cases)
	slices.Sort(controls)

	auc, ofCases := meanPlacement(cases, controls)
	_, ofControls := meanPlacement(controls, cases)
	return auc, intervalOf(auc, math.Sqrt(ofCases+ofControls))
}

// intervalOf returns the 95 % confidence interval of a share.
func intervalOf(share, stdError float64) []float64 {
	const z = 1.959963984540054
	return []float64{max(0, share-z*stdError), min(1, share+z*stdError)}
}

// meanPlacement returns the mean share of the sorted others that lie below a risk, with the variance of that mean. Ties count half.
func meanPlacement(risks, others []float64) (mean, variance float64) {
	// The risks are sorted too, so both bounds only move up.
	placements := make([]float64, len(risks))
	below, upTo := 0, 0
	for i, risk := range risks {
		for below < len(others) && others[below] < risk {
			below++
		}
		for upTo < len(others) && others[upTo] <= risk {
			upTo++
		}
		placements[i] = float64(below+upTo) / float64(2*len(others))
	}

	mean, squares := moments(placements)
	n := float64(len(risks))
	return mean, squares / (n - 1) / n
}

// calibrationSlope fits glm(event ~ qlogis(risk), binomial) by Newton's method, and returns NaN if that does not converge.
func calibrationSlope(events, risks []float64) float64 {
	const (
		maxSteps  = 50
		tolerance = 1e-9
		minRisk   = 1e-15 // a risk may have been rounded to 0 or 1
	)

	logits := make([]float64, len(risks))
	for i, risk := range risks {
		risk = min(max(risk, minRisk), 1-minRisk)
		logits[i] = math.Log(risk / (1 - risk))
	}
	centre, _ := moments(logits)

	var intercept, slope float64
	for range maxSteps {
		var g0, g1, h00, h01, h11 float64 // the gradient and the Hessian
		for i, logit := range logits {
			x := logit - centre
			p := model.Sigmoid(intercept + slope*x)
			g0 += events[i] - p
			g1 += (events[i] - p) * x
			h00 += p * (1 - p)
			h01 += p * (1 - p) * x
			h11 += p * (1 - p) * x * x
		}

		determinant := h00*h11 - h01*h01
		step0 := (h11*g0 - h01*g1) / determinant
		step1 := (h00*g1 - h01*g0) / determinant
		intercept += step0
		slope += step1
		if math.Abs(step0)+math.Abs(step1) < tolerance && determinant > tolerance*h00*h11 {
			return slope
		}
	}
	return math.NaN()
}
