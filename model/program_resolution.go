package model

import (
	"errors"
	"fmt"

	"consilium/model/disclosure"
)

// A task's values are summed in fixed point, in units of their declared ranges. A range that is a million times as wide as the
// values' spread leaves no digit of their squares, and what is computed from those must not pass for zero.
var errWideRange = errors.New("its range is so much wider than its values that rounding hides their variation; set min and max closer to them")

// checkResolved refuses a feature that has no variance in the sum of round 0, although the sizes of its groups show that it varies.
func (p *Program) checkResolved(z Standardiser, sum []float64) error {
	sizes := sum[1+2*len(p.features):]
	for i, g := range p.groups {
		isNumericFeature := g.level == uncommon && g.from < len(p.features)
		// A smaller group, which a rehearsal allows, may lie among the test rows.
		varies := disclosure.SizeAt(sizes, i).Left() >= disclosure.FewestPatients
		if isNumericFeature && varies && z.SD[g.from] == 0 {
			return fmt.Errorf("column %q: %w", p.features[g.from], errWideRange)
		}
	}
	return nil
}

// lossResolution is a hundred times the rounding error of splitIntoWords.
const lossResolution = 1e-13

// residualLoss returns the minimum of a quadratic loss, given its value and the squared Newton decrement λ² at zero weights. It is 0
// if rounding alone could have left it.
func residualLoss(atZero, decrement float64) float64 {
	const cancellation = 1e-11 // what the subtraction may leave of a loss of 1

	loss := atZero - decrement/2
	if loss < max(lossResolution, cancellation*min(1, atZero)) {
		return 0
	}
	return loss
}

// checkExactFit refuses a least-squares fit without residuals, if rounding could hide a millionth of the loss that it had to explain.
func (p *Program) checkExactFit(s State, words []float64) error {
	if p.plan.Task.Label.Binary() || s.Fit == nil || s.Fit.Outcome != Converged || s.Fit.Loss > 0 {
		return nil
	}

	// The sum begins with the rows, the loss at zero weights, and the intercept's gradient.
	sum := joinWords(words)
	nullLoss := sum[1]
	switch {
	case p.groups != nil && !s.OneLabel: // the label is known to vary about its mean
		nullLoss -= sum[2] * sum[2] / (2 * sum[0])
	case s.Fit.Decrement == 0: // all labels are 0
		return nil
	}

	if nullLoss < 1e6*lossResolution {
		return fmt.Errorf("column %q: %w", p.plan.Task.Label.Column, errWideRange)
	}
	return nil
}

// jointNumberMetrics is numberMetrics without the errors that rounding may have changed by more than 5 %.
func (p *Program) jointNumberMetrics(s State, sums []float64) (Metrics, error) {
	sumError := p.codec.SumError(p.plan.Hospitals)
	m, err := numberMetrics(sums, p.label, sumError)
	if err != nil || m.Rows == 0 {
		return m, err
	}

	// Tiny errors are real if the label is constant, or if rounding is negligible beside its own sum of squares.
	labelSquares := sums[4] - sums[3]*sums[3]/sums[0]
	if s.OneLabel || labelSquares >= 1e4*sumError {
		return m, nil
	}

	if sums[1] < 20*sumError {
		m.MSE = nil
		m.R2 = nil
	}
	if sums[2] < 20*sumError {
		m.MAE = nil
	}
	return m, nil
}
