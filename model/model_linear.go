package model

import (
	"gonum.org/v1/gonum/blas"
	"gonum.org/v1/gonum/blas/blas64"
)

// Linear is linear regression. The score is w₀ + Σ wⱼzⱼ on standardised features z, and the loss ½(score − y)², with the label in
// its own unit. w₀ is the intercept.
type Linear struct {
	Features     int     // d; there are d+1 weights
	LargestLabel float64 // bounds |y|, from the label's declared range
}

var _ Regression = Linear{}

// Size returns d+1.
func (m Linear) Size() int { return m.Features + 1 }

// Names returns "(Intercept)", then the features.
func (m Linear) Names(features []string) []string { return regressionNames(features) }

// Start returns d+1 zeros.
func (m Linear) Start() []float64 { return make([]float64, m.Size()) }

// Penalised returns true for all weights but the intercept.
func (m Linear) Penalised(i int) bool { return i > 0 }

// Score writes X·w.
func (m Linear) Score(dst, weights []float64, rows Design) {
	linearScore(dst, weights, rows)
}

// Gradient writes Xᵀ(X·w − y).
func (m Linear) Gradient(dst, weights []float64, rows Design) {
	residuals := make([]float64, rows.Rows())
	linearScore(residuals, weights, rows)
	for i, y := range rows.Y {
		residuals[i] -= y
	}
	sumResiduals(dst, residuals, rows)
}

// Row returns half the squared residual, and its first and second derivative by the score. Callers pass score and y in units of Unit.
func (m Linear) Row(score, y float64) (loss, first, second float64) {
	residual := score - y
	return residual * residual / 2, residual, 1
}

// Unit returns the largest label.
func (m Linear) Unit() float64 { return m.LargestLabel }

// Quadratic returns true.
func (m Linear) Quadratic() bool { return true }

// GradientReach returns N·M for N = hospitals·rows and |y| ≤ M. While the loss is not above that of zero weights, Σr² ≤ Σy² ≤
// N·M², and standardised features have Σz² ≤ N. By Cauchy and Schwarz |Σ r·z| ≤ N·M over all rows, and so over one hospital's. A
// run that diverges exceeds it, and Encode then refuses.
func (m Linear) GradientReach(rows, hospitals int) float64 {
	return float64(hospitals) * float64(rows) * m.LargestLabel
}

// linearScore writes X·w.
func linearScore(dst, weights []float64, rows Design) {
	clear(dst)
	blas64.Gemv(blas.NoTrans, 1, rows.X, vector(weights), 0, vector(dst))
}

// sumResiduals writes Xᵀ·residuals.
func sumResiduals(dst, residuals []float64, rows Design) {
	clear(dst)
	blas64.Gemv(blas.Trans, 1, rows.X, vector(residuals), 0, vector(dst))
}
