package drawn

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat"
)

// family is the likelihood of a kind of outcome.
type family struct {
	outputs int
	loss    func(scores, slopes *mat.Dense) float64 // it writes its derivatives by the scores into slopes
	respond func(scores []float64)                  // turns a patient's scores into the prediction
}

func (w *World) family(rows []int) family {
	y := w.event().Values
	codes := slices.Compact(slices.Sorted(slices.Values(known(y, rows))))
	switch {
	case w.Kind == Quantity:
		return gaussian(y, rows)
	case w.Kind == Classes:
		return multinomial(y, codes, rows)
	case w.Kind == Survival:
		return w.cox(w.Having(Outcome)[0].Values, y, rows)
	case w.IsEvent != nil:
		return binomial(y, w.IsEvent, rows)
	}
	return binomial(y, func(x float64) bool { return x == codes[1] }, rows)
}

// sumOver returns a loss that is a sum over patients.
func sumOver(rows []int, term func(row int, scores, slopes []float64) float64) func(scores, slopes *mat.Dense) float64 {
	return func(scores, slopes *mat.Dense) (loss float64) {
		for _, row := range rows {
			loss += term(row, scores.RawRowView(row), slopes.RawRowView(row))
		}
		return loss
	}
}

func gaussian(y []float64, rows []int) family {
	mean, sd := stat.PopMeanStdDev(known(y, rows), nil)
	loss := sumOver(rows, func(row int, scores, slopes []float64) float64 {
		residual := scores[0] - (y[row]-mean)/sd
		slopes[0] = 2 * residual
		return residual * residual
	})
	return family{1, loss, func(scores []float64) { scores[0] = mean + sd*scores[0] }}
}

func binomial(y []float64, isEvent func(float64) bool, rows []int) family {
	logistic := func(x float64) float64 { return 1 / (1 + math.Exp(-x)) }
	loss := sumOver(rows, func(row int, scores, slopes []float64) float64 {
		event := float64(indicator(isEvent(y[row])))
		slopes[0] = logistic(scores[0]) - event
		return floats.LogSumExp([]float64{0, scores[0]}) - event*scores[0]
	})
	return family{1, loss, func(scores []float64) { scores[0] = logistic(scores[0]) }}
}

func multinomial(y, codes []float64, rows []int) family {
	softmax := func(scores []float64) {
		total := floats.LogSumExp(scores)
		for i, score := range scores {
			scores[i] = math.Exp(score - total)
		}
	}
	loss := sumOver(rows, func(row int, scores, slopes []float64) float64 {
		class := slices.Index(codes, y[row])
		copy(slopes, scores)
		softmax(slopes)
		slopes[class]--
		return floats.LogSumExp(scores) - scores[class]
	})
	return family{len(codes), loss, softmax}
}

// cox returns the partial likelihood within hospitals, with Efron's treatment of ties.
func (w *World) cox(time, died []float64, rows []int) family {
	loss := func(scores, slopes *mat.Dense) (loss float64) {
		score := scores.RawMatrix().Data
		slope := slopes.RawMatrix().Data
		hazards := apply(score, math.Exp)

		for _, row := range rows {
			if died[row] == 0 {
				continue
			}

			atRisk := make([]float64, len(score))
			var tied []int
			for _, other := range rows {
				if w.sites[other] != w.sites[row] || time[other] < time[row] {
					continue
				}
				atRisk[other] = hazards[other]
				if time[other] == time[row] && died[other] == 1 {
					tied = append(tied, other)
				}
			}
			for _, other := range tied {
				atRisk[other] *= 1 - float64(slices.Index(tied, row))/float64(len(tied))
			}

			total := floats.Sum(atRisk)
			loss += math.Log(total) - score[row]
			floats.AddScaled(slope, 1/total, atRisk)
			slope[row]--
		}
		return loss
	}
	return family{1, loss, func([]float64) {}}
}
