package drawn

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/optimize"
	"gonum.org/v1/gonum/stat"
)

// TrainingRows returns the hospitals' patients who have an outcome.
func (w *World) TrainingRows() (rows []int) {
	outcomes := w.Having(Outcome)
	for row, site := range w.sites {
		if site != New && !slices.ContainsFunc(outcomes, func(c *Column) bool { return math.IsNaN(c.Values[row]) }) {
			rows = append(rows, row)
		}
	}
	return rows
}

// Fit returns the predictions of the ridge regression that docs/reference/nnet.md promises, fitted to the true values. Each patient has a row, with
// the risk, the classes' probabilities, the expected value or the log hazard ratio. The penalty depends on the reference levels, which
// isReference names.
func (w *World) Fit(decay float64, isReference func(c *Column, level string) bool) *mat.Dense {
	rows := w.TrainingRows()
	x := w.design(rows, isReference)
	f := w.family(rows)
	_, columns := x.Dims()

	var scores mat.Dense
	penalised := func(gradient, weights []float64) float64 {
		scores.Mul(x, mat.NewDense(columns, f.outputs, weights))
		slopes := mat.NewDense(len(w.sites), f.outputs, nil)
		loss := f.loss(&scores, slopes)
		mat.NewDense(columns, f.outputs, gradient).Mul(x.T(), slopes)

		shrunk := weights[f.outputs:] // all but the intercepts
		floats.AddScaled(gradient[f.outputs:], 2*decay, shrunk)
		return loss + decay*floats.Dot(shrunk, shrunk)
	}

	// The line search fails once rounding hides all progress. A failure elsewhere shows as a difference from the study's model.
	size := columns * f.outputs
	best, _ := optimize.Minimize(optimize.Problem{
		Func: func(weights []float64) float64 { return penalised(make([]float64, size), weights) },
		Grad: func(gradient, weights []float64) { penalised(gradient, weights) },
	}, make([]float64, size), &optimize.Settings{GradientThreshold: 1e-3}, &optimize.BFGS{})

	scores.Mul(x, mat.NewDense(columns, f.outputs, best.X))
	for row := range w.sites {
		f.respond(scores.RawRowView(row))
	}
	return &scores
}

// design returns an intercept and the inputs, which are filled and standardised by some rows.
func (w *World) design(rows []int, isReference func(c *Column, level string) bool) mat.Matrix {
	cells := slices.Repeat([]float64{1}, len(w.sites))
	add := func(column []float64) {
		if mean, sd := stat.PopMeanStdDev(known(column, rows), nil); sd > 0 {
			cells = append(cells, apply(column, func(x float64) float64 { return (x - mean) / sd })...)
		}
	}

	for _, c := range w.Having(Input) {
		typical := c.typical(rows)
		filled := apply(c.Values, func(x float64) float64 {
			if math.IsNaN(x) {
				return typical
			}
			return x
		})

		if c.Levels == nil {
			add(filled)
		}
		for i, level := range c.Levels {
			if !isReference(c, level) {
				add(apply(filled, func(x float64) float64 { return float64(indicator(int(x) == i)) }))
			}
		}
	}
	return mat.NewDense(len(cells)/len(w.sites), len(w.sites), cells).T()
}

// typical returns the value that fills a gap: the commonest level, or a rounded mean.
func (c *Column) typical(rows []int) float64 {
	values := known(c.Values, rows)
	if c.Levels != nil {
		counts := make([]float64, len(c.Levels))
		for _, x := range values {
			counts[int(x)]++
		}
		return float64(floats.MaxIdx(counts))
	}

	mean, sd := stat.PopMeanStdDev(values, nil)
	step := math.Pow(10, math.Floor(math.Log10(sd)))
	if c.format == "%.0f" {
		step = max(step, 1)
	}
	return math.Round(mean/step) * step
}

func known(column []float64, rows []int) (values []float64) {
	for _, row := range rows {
		if !math.IsNaN(column[row]) {
			values = append(values, column[row])
		}
	}
	return values
}

func apply(values []float64, f func(float64) float64) (results []float64) {
	for _, x := range values {
		results = append(results, f(x))
	}
	return results
}
