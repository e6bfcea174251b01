package fit

import (
	"iter"
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// Model is a generalised linear model. [glm.Regression] finds its coefficients from sums of derivatives, and [mpc.StepwiseFit] on
// shares.
type Model struct {
	Likelihood
	Design  *design.Design
	Outcome *table.Variable
	Linear  bool // the outcome is a number: it is scaled, too, and its variance is estimated
}

// Spans returns the ranges of the columns, followed in a linear model by the range of the outcome.
func (f Model) Spans() []design.Span {
	spans := f.Design.Spans()
	if f.Linear {
		spans = append(spans, design.SpanOf(f.Outcome.Range[0], f.Outcome.Range[1]))
	}
	return spans
}

// Moments returns the sums from which the scales follow.
func (f Model) Moments(rows *table.Table) []float64 {
	columns := design.Moments(f.Design.Spans(), f.Design.Matrix(rows, len(f.Design.Columns)))
	return append(columns, design.Moments(f.Spans()[len(f.Design.Columns):], design.AsColumn(rows.Columns[f.Outcome.Name]))...)
}

// Names returns the names of the coefficients.
func (f Model) Names() (names []string) {
	if !f.Design.ByHospital {
		names = append(names, design.Intercept)
	}
	return append(names, f.Design.Names()...)
}

// WithScales returns the model with a centre and a standard deviation for each of [Model.Spans].
func (f Model) WithScales(scales []design.Scale) ScaledModel {
	if f.Design.ThroughOrigin { // centring would put an intercept back
		scales = slices.Clone(scales)
		for j, s := range scales {
			// Without centring, a column's typical size is its distance from 0 plus its spread.
			scales[j] = design.Scale{Spread: s.Spread + math.Abs(s.Center)}
		}
	}

	if !f.Linear {
		// Events and counts keep their own scale, so Unit is the identity.
		return ScaledModel{f, scales, design.Scale{Center: 0, Spread: 1}}
	}
	last := len(scales) - 1
	return ScaledModel{f, scales[:last], scales[last]}
}

// ScaledModel is a Model whose columns are standardised. In a linear model the outcome is, too.
type ScaledModel struct {
	Model
	Columns []design.Scale
	Unit    design.Scale // of the outcome
}

// Matrix returns the first columns, scaled, with the outcomes and offsets.
func (s ScaledModel) Matrix(rows *table.Table, count int) (x [][]float64, outcomes, offsets []float64) {
	x = s.Design.Matrix(rows, count)
	outcomes = make([]float64, rows.Rows)
	offsets = s.Design.Offsets(rows)
	for i, y := range rows.Columns[s.Outcome.Name] {
		outcomes[i] = s.Unit.Standardise(y)
		offsets[i] /= s.Unit.Spread
		for j, c := range s.Columns[:count] {
			x[i][j] = c.Standardise(x[i][j])
		}
	}
	return x, outcomes, offsets
}

// Scores returns the linear predictors and the outcomes of this hospital's patients.
func (s ScaledModel) Scores(weights []float64, rows *table.Table) (scores, outcomes []float64) {
	x, outcomes, offsets := s.Matrix(rows, len(s.Columns))
	scores = make([]float64, len(x))
	slopes := weights[len(weights)-len(s.Columns):]
	for i := range x {
		scores[i] = cholesky.Dot(slopes, x[i])
	}

	intercept := weights[0]
	if s.Design.ByHospital {
		intercept = s.bestIntercept(scores, outcomes, offsets, engine.WeightsOf(rows))
	}

	for i := range x {
		scores[i] += intercept + offsets[i]
	}
	return scores, outcomes
}

// Influences yields each patient's contribution to the gradient, for the sandwich. The vector is reused. With an intercept for each
// hospital, columns are centred at their curvature-weighted means, which accounts for the estimation of that intercept.
func (s ScaledModel) Influences(weights []float64, rows *table.Table) iter.Seq2[int, []float64] {
	return func(yield func(int, []float64) bool) {
		scores, outcomes := s.Scores(weights, rows)
		x, _, _ := s.Matrix(rows, len(s.Columns))
		counts := engine.WeightsOf(rows)
		center := make([]float64, len(s.Columns))
		curvature := 0.
		if s.Design.ByHospital {
			for i, score := range scores {
				_, _, second := s.WeightedRow(score, outcomes[i], 0, counts[i])
				curvature += second
				for j, v := range x[i] {
					center[j] += second * v
				}
			}
		}

		// The scores include the offsets, so WeightedRow gets 0 for them. influence[0] belongs to the common intercept; where there is
		// none, the first column overwrites it.
		influence := make([]float64, len(weights))
		for i, score := range scores {
			_, first, _ := s.WeightedRow(score, outcomes[i], 0, counts[i])
			influence[0] = first
			for j, v := range x[i] {
				if curvature > 0 {
					v -= center[j] / curvature
				}
				influence[len(influence)-len(center)+j] = first * v
			}
			if !yield(i, influence) {
				return
			}
		}
	}
}

// Derivatives returns the loss, gradient and Hessian, with one common intercept or one for each hospital.
func (s ScaledModel) Derivatives(weights []float64, rows *table.Table) Derivatives {
	if s.Design.ByHospital {
		return s.withinHospital(weights, rows)
	}
	return s.Pooled(weights, rows)
}

// Pooled returns the derivatives with one intercept for all hospitals. The other weights belong to the first columns, so a single
// weight gives the null model.
func (s ScaledModel) Pooled(weights []float64, rows *table.Table) Derivatives {
	return DerivativesOf(num.InBlocks(rows.Rows, func(from, to int) []float64 {
		d := NewDerivatives(len(weights))
		some := engine.RowRange(rows, from, to)
		columns, outcomes, offsets := s.Matrix(some, len(weights)-1)
		counts := engine.WeightsOf(some)
		x := make([]float64, len(weights))
		x[0] = num.Indicator(!s.Design.ThroughOrigin) // the weight of a column of zeros stays 0

		for i := range columns {
			copy(x[1:], columns[i])
			score := cholesky.Dot(weights, x)
			loss, first, second := s.WeightedRow(score, outcomes[i], offsets[i], counts[i])
			d.Loss += loss
			d.Extra.LackOfFit += pearson(first, second)
			d.Extra.ScoreSquares += counts[i] * (score - weights[0]) * (score - weights[0])
			for j := range x {
				d.Gradient[j] += first * x[j]
			}
			d.AddOuter(second, x)
		}

		return d.Values()
	}), len(weights))
}
