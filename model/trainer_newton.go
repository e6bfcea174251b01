package model

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"consilium/model/cholesky"
	"consilium/model/newton"
)

// Regression is a model whose score is X·w. So the Hessian of its loss is XᵀCX with a diagonal C, which [Newton] sums.
type Regression interface {
	Model

	// Row returns the loss of one row at a score, and its first and second derivative by the score. Scores, labels and weights
	// are in units of Unit.
	Row(score, y float64) (loss, first, second float64)

	// Unit returns the unit of scores in Row. With it, the loss of zero weights and all derivatives by a score are at most 1.
	Unit() float64

	// Quadratic reports whether the Hessian is the same at all weights. Then one step reaches the fit.
	Quadratic() bool
}

// Newton is the maximum-likelihood fit of a [Regression] to the pooled rows, by Newton's method in sums. Every hospital adds its
// rows, its loss, gradient and Hessian at the shared weights, and all take the step
//
//	w ← w − (Σ Hessian)⁻¹ Σ gradient
//
// For logistic regression this is iteratively reweighted least squares (McCullagh, Nelder 1989, Generalized Linear Models, 2.5)
// on one computer with all rows. It ends by itself: the [Fit] in the state says how, and holds the standard errors. Ordinary
// least squares takes one round, logistic regression five to eight.
//
// Package newton computes the steps. If the number of rows in a sum changes, the loss belongs to other patients, and a new search
// begins from the last weights.
//
// Each round shows sums over all included rows: their number, the loss, the gradient, and the Hessian. At zero weights the
// Hessian holds the correlations of all pairs of columns. For two one-hot columns that is the number of patients that have both,
// however small.
//
// A quadratic loss has the same Hessian at any weights, so it is opened once. For logistic regression it changes less and less as
// the weights settle. So if a hospital is in one round and not in the next, the difference of the two sums is nearly its own
// gradient and Hessian. [FedSGD] would show less. No two rounds of a study are at the same weights.
type Newton struct {
	Model  Regression
	Rounds int // most training rounds
}

var _ Trainer = Newton{}

// maxNewtonWeights limits the Hessian to half a million values.
const maxNewtonWeights = 1_000

// newtonRounds is the default limit. Separated data are found in fewer rounds.
const newtonRounds = 25

// newNewton makes the trainer of a plan.
func newNewton(p Plan, m Model) (Newton, error) {
	regression, ok := m.(Regression)
	switch k := m.Size(); {
	case !ok:
		return Newton{}, fmt.Errorf(`newton: model.kind is %q; this trainer supports only "linear" and "logistic"`, p.Task.Model.Kind)
	case p.L2 != 0:
		return Newton{}, fmt.Errorf("newton: l2 is %v; it gives the maximum-likelihood fit and its standard errors, so set l2 = 0, or use "+
			"fedsgd", p.L2)
	case k > maxNewtonWeights:
		return Newton{}, fmt.Errorf("newton: %d weights have a Hessian of %d values; the limit is %d weights", k,
			cholesky.TriangleLength(k), maxNewtonWeights)
	}
	return Newton{Model: regression, Rounds: p.Rounds}, nil
}

// Length counts two words for each value (see splitIntoWords). The values are the rows, the loss, the gradient of k weights, and the
// k(k+1)/2 entries of the upper triangle of the Hessian.
func (t Newton) Length() int { k := t.Model.Size(); return 2 * (2 + k + cholesky.TriangleLength(k)) }

// Reach returns the range of a word, which does not depend on the data.
func (t Newton) Reach(int, int) float64 { return wideRange }

// Update returns the number of rows, the summed loss, the gradient, and the upper triangle of the Hessian row by row.
func (t Newton) Update(weights []float64, rows Design) []float64 {
	k := t.Model.Size()
	unit := t.Model.Unit()
	scores := make([]float64, rows.Rows())
	sum := make([]float64, t.Length()/2)
	linearScore(scores, weights, rows)
	for i, score := range scores {
		loss, first, second := t.Model.Row(score/unit, rows.Y[i]/unit)
		sum[1] += loss
		x := rows.X.Data[i*k : (i+1)*k]
		for j, z := range x {
			sum[2+j] += first * z
		}
		newton.Curve(sum[2+k:], second, x) // Hessian += second·x·xᵀ
	}

	newton.Part(sum[1:]) // on overflow, report a loss so bad that the step is halved
	sum[0] = float64(len(scores))
	return splitIntoWords(sum)
}

// Apply takes a step, or ends the search.
func (t Newton) Apply(s State, sum []float64) (State, error) {
	sum = joinWords(sum)
	rows, err := trainedRows(sum)
	if err != nil {
		return State{}, err
	}

	// The sum holds the rows, the loss, k gradient entries and the Hessian. The search resumes from the saved Fit only if the number of
	// rows is unchanged, since losses over different patients cannot be compared.
	k := t.Model.Size()
	at := newton.Search{"weights": s.Weights}
	if f := s.Fit; f != nil && rows == s.TrainRows {
		// No column is dependent: a search with such a column would have ended as Singular.
		maps.Copy(at, newton.Search{"loss": {f.Loss}, "decrement": {f.Decrement}, "slow": {float64(f.Slow)}, "from": f.Point,
			"dependent": make([]float64, k)})
	}

	next := at.Take(sum[1], sum[2:2+k], sum[2+k:])
	fit := &Fit{Rounds: s.Round, Loss: next.One("loss"), Decrement: next.One("decrement"), Slow: int(next.One("slow"))}
	fit.Outcome, fit.Columns = t.outcome(s, at, next, sum)
	if fit.Outcome == Searching && s.Round >= t.Rounds {
		fit.Outcome = Unfinished
	}

	switch fit.Outcome {
	case Searching:
		fit.Point = next["from"]
		s.Weights = next["weights"]
	case Converged:
		unit := t.Model.Unit()
		variance := 1.0
		if t.Model.Quadratic() {
			// One step minimises a quadratic loss exactly.
			fit.Loss = residualLoss(sum[1], fit.Decrement)

			// The residual variance is RSS/(n−k), and the loss is RSS/2.
			variance = 2 * fit.Loss / float64(rows-int64(k)) * unit * unit
		}
		fit.StandardErrors = standardErrors(newton.Factors(next["second"], k), *s.Standardiser, variance)
		s.Weights = next["weights"]
		for i := range s.Weights {
			// The step was solved in units of Unit. Only a quadratic loss has a unit other than 1, and its one step began at zero weights.
			s.Weights[i] *= unit
		}
	}
	s.TrainRows = rows
	s.Fit = fit
	return s, nil
}

// outcome says how far the search is after a sum. If it has ended without a fit, it also returns the columns to blame.
func (t Newton) outcome(s State, at, next newton.Search, sum []float64) (Outcome, []int) {
	if next["second"] == nil { // the loss rose, and the last step was halved
		return Searching, nil
	}
	k := t.Model.Size()
	c := newton.Factors(next["second"], k)
	switch {
	// At zero weights each row adds ½ or −½ to the intercept's gradient, so ±rows/2 means that all labels are equal.
	case !t.Model.Quadratic() && s.Fit == nil && math.Abs(sum[2]) > (sum[0]-0.5)/2:
		return Separated, nil
	// Columns are collinear in the first sum of a search, or least squares has no residual degrees of freedom.
	case at["dependent"] == nil && len(c.Dependent) > 0 || t.Model.Quadratic() && sum[0] <= float64(k):
		var columns []int
		for _, j := range c.Dependent {
			columns = append(append(columns, j), c.Explains(j)...)
		}
		slices.Sort(columns)
		return Singular, slices.Compact(columns)
	case next.One("outcome") == newton.Endless:
		return Separated, markedColumns(next["moving"])
	case next.One("outcome") == newton.Found || t.Model.Quadratic():
		return Converged, nil
	// One misclassified row alone has a loss of at least ln 2, so these weights separate the classes completely.
	case sum[1] < math.Ln2:
		move := slices.Clone(next["weights"])
		for i, w := range s.Weights {
			move[i] -= w
		}
		return Separated, markedColumns(newton.Moving(move))
	}
	return Searching, nil
}

// markedColumns lists the columns with a mark, without the intercept. The list is empty if only the intercept has one, because all
// labels are the same.
func markedColumns(marks []float64) (columns []int) {
	for i, mark := range marks {
		if i > 0 && mark == 1 {
			columns = append(columns, i)
		}
	}
	return columns
}

// standardErrors returns the standard errors of the coefficients on the columns' own scale. These are linear in the weights: βⱼ =
// wⱼ/scaleⱼ and β₀ = w₀ − Σ βⱼ·meanⱼ. A coefficient aᵀw has the variance variance·aᵀH⁻¹a, where c factors the Hessian H. variance is
// the residual variance of a linear regression, in the label's unit squared, or 1.
func standardErrors(c *cholesky.Factors, z Standardiser, variance float64) []float64 {
	found := make([]float64, c.Order)
	row := make([]float64, c.Order) // of the linear map
	row[0] = 1
	for j, mean := range z.Mean {
		row[1+j] = -mean / z.Scale(j)
	}
	for j := range found {
		if j > 0 {
			clear(row)
			row[j] = 1 / z.Scale(j-1)
		}
		u := c.Forward(row)
		found[j] = math.Sqrt(variance * cholesky.Dot(u, u))
	}
	return found
}
