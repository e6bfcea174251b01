package neural

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/blas/blas64"

	"consilium/model"
)

// Loss returns the sum of a loss over the rows of scores, and replaces each score by the derivative of that sum.
type Loss func(scores blas64.General) float64

// SquaredError is half the squared error of one output.
func SquaredError(outcomes []float64) Loss {
	return func(scores blas64.General) (loss float64) {
		for i, y := range outcomes {
			scores.Data[i] -= y
			loss += scores.Data[i] * scores.Data[i] / 2
		}
		return loss
	}
}

// Logistic is the negative log-likelihood of outcomes that are 0 or 1, where the one output is the log-odds.
func Logistic(outcomes []float64) Loss {
	return func(scores blas64.General) (loss float64) {
		for i, y := range outcomes {
			own, first, _ := model.Logistic{}.Row(scores.Data[i], y)
			loss += own
			scores.Data[i] = first
		}
		return loss
	}
}

// CrossEntropy is the negative log-likelihood of classes, numbered from 0, under the softmax of the outputs.
func CrossEntropy(classes []float64) Loss {
	return func(scores blas64.General) (loss float64) {
		for i, y := range classes {
			row := Row(scores, i)
			own := row[int(y)]
			loss += Softmax(row) - own
			row[int(y)]--
		}
		return loss
	}
}

// Softmax replaces scores by probabilities, and returns the logarithm of the sum of their exponentials.
func Softmax(scores []float64) float64 {
	top := slices.Max(scores)
	sum := 0.0
	for i, s := range scores {
		scores[i] = math.Exp(s - top)
		sum += scores[i]
	}
	for i := range scores {
		scores[i] /= sum
	}
	return top + math.Log(sum)
}

// Cox is the negative log partial likelihood, where the one output is the log hazard ratio. Tied events follow Efron, as in R's
// coxph. The risk sets consist of the given patients only.
func Cox(times, events []float64) Loss {
	return func(scores blas64.General) (loss float64) {
		if len(times) == 0 {
			return 0
		}

		// Subtracting the largest score changes no ratio of risks, and avoids overflow.
		top := slices.Max(scores.Data)
		groups := ByTime(times)
		risk := func(i int) float64 { return math.Exp(max(scores.Data[i]-top, -500)) } // no risk set underflows to 0

		// The increments of the cumulative hazard, for those who survive each time and those who have the event then.
		surviving := make([]float64, len(groups))
		dying := make([]float64, len(groups))
		atRisk := 0.0
		for g, group := range groups {
			var tied, tiedRisk float64
			for _, i := range group {
				atRisk += risk(i)
				tied += events[i]
				tiedRisk += events[i] * risk(i)
				loss -= events[i] * (scores.Data[i] - top)
			}
			for l := 0.0; l < tied; l++ {
				left := atRisk - l/tied*tiedRisk // Efron: the share l/tied of the tied events has left the risk set
				loss += math.Log(left)
				surviving[g] += 1 / left
				dying[g] += (1 - l/tied) / left
			}
		}

		// Going forward in time, a patient's derivative is the relative risk times the cumulative hazard, minus the event.
		hazard := 0.0
		for g, group := range slices.Backward(groups) {
			for _, i := range group {
				scores.Data[i] = risk(i)*(hazard+events[i]*dying[g]+(1-events[i])*surviving[g]) - events[i]
			}
			hazard += surviving[g]
		}
		return loss
	}
}

// ByTime groups the indices of equal times, the latest first.
func ByTime(times []float64) (groups [][]int) {
	order := model.Descending(times)

	for from := 0; from < len(order); {
		to := from + 1
		for to < len(order) && times[order[to]] == times[order[from]] {
			to++
		}
		groups = append(groups, order[from:to])
		from = to
	}
	return groups
}
