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
		if isNumericFeature && z.SD[g.from] == 0 && disclosure.SizeAt(sizes, i).Hospitals() > 0 {
			return fmt.Errorf("column %q: %w", p.features[g.from], errWideRange)
		}
	}
	return nil
}

// residualLoss returns the minimum of a quadratic loss, given its value and the squared Newton decrement λ² at zero weights. It is 0
// for a fit that is exact up to rounding.
func residualLoss(atZero, decrement float64) (float64, error) {
	const (
		resolution   = 1e-13 // a hundred times the rounding error of splitIntoWords
		cancellation = 1e-11 // what the subtraction may leave of a loss of 1
		exact        = 1e-6  // a fit that may have left a larger share of the loss is not called exact
	)

	loss := atZero - decrement/2
	switch {
	case loss >= max(resolution, cancellation*min(1, atZero)):
		return loss, nil
	case decrement > 0 && exact*atZero < resolution: // without a decrement, all labels are 0
		return 0, errWideRange
	}
	return 0, nil
}

// isUnresolved reports whether rounding may have changed a sum of test errors by more than 5 %. A nearly perfect model has such a sum
// too, but there the rounding is negligible beside the labels' own sum of squares.
func isUnresolved(errorSum, labelSquares, sumError float64) bool {
	return errorSum < 20*sumError && labelSquares < 1e4*sumError
}
