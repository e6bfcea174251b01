package rcall

import (
	"math"
	"slices"

	"consilium/model/formula"
	"consilium/model/table"
)

// R has two forms for a row with several binomial trials: cbind(successes, failures), and a proportion whose weights are the numbers
// of trials. The first is read as the second, so the disclosure rules for weights cover both.

func isBinomialPair(e formula.Expr) bool {
	return IsCall(e, "cbind") && len(e.Args) == 2 && !slices.ContainsFunc(e.Args, isArgument)
}

// withTrials adds the numbers of trials as weights to a glm or glmer whose outcome is cbind(successes, failures).
func (r *rewriter) withTrials(e formula.Expr) formula.Expr {
	outcome := e.Args[0].Args[0]
	if !IsCall(e, "glm", "glmer") || !isBinomialPair(outcome) {
		return e
	}

	if hasArgument(e, "weights") {
		r.fail(outcome, "cbind(…) with weights is not offered: multiply both counts by the weights")
	}
	e.Args = append(e.Args, Argument("weights", Operator("+", outcome.Args...)))

	return e
}

// IsProportion reports whether an outcome can be read by [Call.Proportion].
func (c Call) IsProportion(e formula.Expr) bool {
	if isBinomialPair(e) || e.Kind == formula.Operator && e.Text == "/" || IsCall(e, "I") && len(e.Args) == 1 && e.Args[0].Text == "/" {
		return true
	}

	v, err := c.Numeric(e)
	return err == nil && v.Range[0] >= 0 && v.Range[0] < 1
}

// Proportion derives the share of successes in a row. A value outside 0 to 1 counts as missing.
func (c Call) Proportion(e formula.Expr) (*table.Variable, error) {
	share := e
	if isBinomialPair(e) {
		share = Operator("/", e.Args[0], Operator("+", e.Args...))
	}

	value, err := c.arithmetic(share)
	if err != nil {
		return nil, err
	}

	// Evaluating on no rows checks the types.
	if _, err := value.Evaluate(0, c.columns(value, &table.Table{})); err != nil {
		return nil, err
	}

	v := &table.Variable{Name: "proportion " + Deparse(share), Range: [2]float64{0, 1}, Value: &value}
	return c.define(&Derivation{Variable: v, Reads: value.Names(), Evaluate: func(rows *table.Table) []float64 {
		column, _ := value.Evaluate(rows.Rows, c.columns(value, rows)) // its errors do not depend on the rows
		values := slices.Clone(column.Values)
		for i, x := range values {
			if x < 0 || x > 1 {
				values[i] = math.NaN()
			}
		}
		return values
	}}), nil
}
