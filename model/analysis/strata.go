package analysis

import (
	"math"

	"consilium/model/cholesky"
	"consilium/model/formula"
	"consilium/model/table"
)

// withinHospital returns the loss when each hospital has an intercept of its own, which never leaves it and is the best one for
// the shared weights. The second derivatives are then XᵀWX − ccᵀ/ΣW with c = XᵀW1, those of columns around their weighted means
// (profile likelihood; Barndorff-Nielsen, Cox 1994, Inference and Asymptotics, 3.4). So the coefficients and their errors are
// those of a model with the hospitals as a category.
func (s scaledModel) withinHospital(weights []float64, rows *table.Table) derivatives {
	x, outcomes, offsets := s.matrix(rows, len(weights))
	return s.profiledIntercept(weights, x, outcomes, offsets, weightsOf(rows))
}

func (f linearPredictor) profiledIntercept(weights []float64, x [][]float64, outcomes, offsets, counts []float64) derivatives {
	if len(x) == 0 {
		return newDerivatives(len(weights))
	}
	scores := make([]float64, len(x))
	for i := range x {
		scores[i] = cholesky.Dot(weights, x[i])
	}
	intercept := f.bestIntercept(scores, outcomes, offsets, counts)
	curvature := make([]float64, len(x))
	sums := inBlocks(len(x), func(from, to int) []float64 {
		d, center := newDerivatives(len(weights)), make([]float64, 1+len(weights)) // the sum of curvatures, and of them times x
		for i := from; i < to; i++ {
			loss, first, second := f.weightedRow(intercept+scores[i], outcomes[i], offsets[i], counts[i])
			d.loss += loss
			d.extra[0] += pearson(first, second)
			curvature[i] = second
			center[0] += second
			for j, v := range x[i] {
				d.gradient[j] += first * v
				center[1+j] += second * v
			}
		}
		return append(center, d.values()...)
	})
	center, d := sums[:1+len(weights)], derivativesOf(sums[1+len(weights):], len(weights))
	if center[0] == 0 {
		return d
	}
	d.hessian = inBlocks(len(x), func(from, to int) []float64 {
		part, own := newDerivatives(len(weights)), make([]float64, len(weights))
		for i := from; i < to; i++ {
			for j, v := range x[i] {
				own[j] = v - center[1+j]/center[0]
			}
			part.addOuter(curvature[i], own)
		}
		return part.hessian
	})
	return d
}

// bestIntercept finds the one that makes the loss of these patients least. If all have the same outcome, it goes so far that the
// loss and its derivatives vanish: such a hospital does not influence the other weights.
func (f linearPredictor) bestIntercept(scores, outcomes, offsets, counts []float64) float64 {
	intercept := 0.0
	for range 500 {
		sums := inBlocks(len(scores), func(from, to int) []float64 {
			var slope, curvature float64
			for i := from; i < to; i++ {
				_, first, second := f.weightedRow(intercept+scores[i], outcomes[i], offsets[i], counts[i])
				slope += first
				curvature += second
			}
			return []float64{slope, curvature}
		})
		slope, curvature := sums[0], sums[1]
		if curvature == 0 {
			break
		}
		move := max(-2, min(2, slope/curvature))
		intercept -= move
		if math.Abs(move) < 1e-14 {
			break
		}
	}
	return intercept
}

// strata reads strata(hospital), strata(sex) or strata(hospital, sex). found says whether the hospital is among them.
func (c call) strata(e formula.Expr) (found bool, within []*table.Variable, err error) {
	if e.Kind != formula.Call || e.Text != "strata" {
		return false, nil, nil
	}
	if len(e.Args) == 0 {
		return false, nil, e.Errorf("say what the strata are, as in strata(hospital)")
	}
	for _, a := range e.Args {
		if a.Text == "hospital" {
			found = true
			continue
		}
		v, err := c.category(a)
		if err != nil {
			return false, nil, err
		}
		within = append(within, v)
	}
	return found, within, nil
}

// strataGroups returns the groups that several further strata make together.
func (d *design) strataGroups() []group {
	if len(d.strata) < 2 {
		return nil
	}
	return crossedGroups(d.strata...)
}
