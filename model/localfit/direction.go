package localfit

import (
	"fmt"
	"math"

	"consilium/model/fitted"
	"consilium/model/table"
)

const (
	minObservedZ = 2   // of an input's covariance with the outcome
	minResidualZ = 4   // of its covariance with the model's errors; it is high because every input is tested
	maxExplained = 0.5 // this hospital has pulled the model its way, so explaining less than half counts as disagreeing
)

// directions finds the inputs with which the outcome goes in one direction here, while the model's predictions do not.
func directions(m *fitted.Model, t *table.Table) (findings []Finding) {
	targets := targetsOf(m, t)
	for _, name := range m.Variables() {
		v := t.Dictionary.Find(name)
		if v == nil || v.Levels == nil && !isMeasurement(v, t) {
			continue
		}

		for level, x := range contrasts(v, t.Columns[name]) {
			for _, y := range targets {
				if a := associate(x, y); a.disagrees() {
					findings = append(findings, newFinding(name, a.describe(v, level, y), a.residualZ))
				}
			}
		}
	}

	sortByStrength(findings)
	return findings
}

// contrasts returns a number as it is, and a category as an indicator for each level. That of a flag's first level is redundant, and nil.
func contrasts(v *table.Variable, column []float64) [][]float64 {
	if v.Levels == nil {
		return [][]float64{column}
	}

	all := make([][]float64, len(v.Levels))
	for level := range all {
		if level > 0 || len(all) > 2 {
			all[level] = indicate(column, float64(level))
		}
	}
	return all
}

// association compares the simple regressions of the outcome and of its prediction on an input.
type association struct {
	observed, expected   float64 // their slopes
	observedZ, residualZ float64
	sd                   float64 // of the input
}

func associate(input []float64, y target) association {
	var x, outcomes, residuals []float64
	for row, value := range input {
		if residual := y.observed[row] - y.predicted[row]; !math.IsNaN(value + residual) {
			x = append(x, value)
			outcomes = append(outcomes, y.observed[row])
			residuals = append(residuals, residual)
		}
	}
	if len(x) < minValues {
		return association{}
	}

	variance, _ := covary(x, x)
	observed, observedZ := covary(x, outcomes)
	unexplained, residualZ := covary(x, residuals)
	return association{observed / variance, (observed - unexplained) / variance, observedZ, residualZ, math.Sqrt(variance)}
}

// covary returns a covariance and its z statistic, which takes the larger of the usual and the sandwich variance. The statistic is NaN if
// either side is constant.
func covary(x, y []float64) (covariance, z float64) {
	meanX, meanY := mean(x), mean(y)
	var xx, yy, xy, sandwich float64
	for i := range x {
		dx, dy := x[i]-meanX, y[i]-meanY
		xx += dx * dx
		yy += dy * dy
		xy += dx * dy
		sandwich += dx * dx * dy * dy
	}

	n := float64(len(x))
	return xy / n, xy / math.Sqrt(max(xx*yy/n, sandwich))
}

// mean is exact for equal values, whose rounding errors would otherwise covary perfectly.
func mean(values []float64) float64 {
	sum := 0.0
	for _, x := range values {
		sum += x - values[0]
	}
	return values[0] + sum/float64(len(values))
}

func (a association) disagrees() bool {
	sign := math.Copysign(1, a.observedZ)
	return sign*a.observedZ >= minObservedZ && sign*a.residualZ >= minResidualZ && a.expected/a.observed < maxExplained
}

// describe gives both slopes: between the patients with and without a level, or over a round amount of a number.
func (a association) describe(v *table.Variable, level int, y target) string {
	amount := 1.0
	var contrast string
	if v.Levels != nil {
		contrast = "“" + v.Levels[level] + "”"
	} else {
		amount = max(math.Pow10(int(math.Round(math.Log10(a.sd)))), v.Step)
		contrast = withUnit(amount, v.Unit) + " more"
	}

	return fmt.Sprintf("%s: with %s, %s is %s here. The model expects %s. Check its coding and unit.",
		label(v), contrast, y.name, y.describeChange(amount*a.observed), y.describeChange(amount*a.expected))
}
