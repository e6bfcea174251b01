package model

import (
	"cmp"
	"math"
	"slices"
)

// Metrics says how well a model predicts some rows. A value is nil where it is undefined. That is so for all of them without
// rows, for AUC with one class, for R² if the label does not vary, and for metrics of the other kind of label. Joint errors are also
// nil if the label's declared range is so wide that rounding hides them.
//
// Metrics of one data set are exact ([Program.Evaluate]). Joint metrics come from secure sums over the test rows, which show
// their terms. For a binary label these are the rows, right predictions, the sums of log-loss, Brier score and scores, and the
// counts of package ranking. For a number they are the rows and the sums of error², |error|, label and label².
type Metrics struct {
	Rows int64 `json:"rows"`

	// These are for a binary label. A row is predicted positive when its probability is at least ½.
	Accuracy *float64 `json:"accuracy"` // share of rows predicted right, 0 to 1
	AUC      *float64 `json:"auc"`      // probability that a positive row scores above a negative one, ties half
	LogLoss  *float64 `json:"log_loss"` // mean, in nats
	Brier    *float64 `json:"brier"`    // mean squared error of the probability, 0 to 1

	// AUCError bounds the difference from the AUC of all rows; 0 is exact. For joint metrics it follows from the counts of
	// the groups of scores, and is usually far above the actual difference.
	AUCError *float64 `json:"auc_error"`

	// These are for a label that is a number, in its own unit.
	MSE *float64 `json:"mse"` // mean squared error
	MAE *float64 `json:"mae"` // mean absolute error
	R2  *float64 `json:"r2"`  // 1 − squared error / squared deviation from the mean label
}

// binaryMetrics computes exact metrics from the log-odds.
func binaryMetrics(scores, labels []float64) (Metrics, error) {
	m, _, err := jointBinaryMetrics(binarySums(scores, labels))
	if area := areaUnderCurve(scores, labels); !math.IsNaN(area) { // not NaN
		m.AUC = new(area)
		m.AUCError = new(0.0)
	}
	return m, err
}

// areaUnderCurve returns the share of pairs in which the positive row has the higher score. A tie counts half. It is NaN without
// any pair.
func areaUnderCurve(scores, labels []float64) float64 {
	order := make([]int, len(scores))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(scores[a], scores[b]) })

	// Take each run of equal scores, from the lowest. Its positives (tied) beat all earlier negatives, and half of its own (others).
	var positives, negatives, won float64
	for from := 0; from < len(order); {
		to := from
		tied := 0.
		for ; to < len(order) && scores[order[to]] == scores[order[from]]; to++ {
			tied += labels[order[to]]
		}
		others := float64(to-from) - tied
		won += tied * (negatives + others/2)
		positives += tied
		negatives += others
		from = to
	}
	return won / (positives * negatives)
}

// numberSums returns the sums behind the metrics of a numeric label: the rows, error², |error|, label and label². Errors and labels are
// in units of the label's declared range.
func numberSums(scores, labels []float64, label interval) []float64 {
	sums := make([]float64, numberSumsLength)
	sums[0] = float64(len(labels))
	for i, y := range labels {
		e := (scores[i] - y) / label.span
		u := (y - label.low) / label.span
		sums[1] += e * e
		sums[2] += math.Abs(e)
		sums[3] += u
		sums[4] += u * u
	}
	return sums
}

const numberSumsLength = 5

// numberMetrics computes metrics from the sum of numberSums, whose entries have an error of at most sumError. As in [Program.Apply], the
// result has the same bits on every machine: float64(…) keeps a product from being fused with an addition.
func numberMetrics(sums []float64, label interval, sumError float64) (Metrics, error) {
	rows, err := countOf(sums[0])
	if err != nil {
		return Metrics{}, err
	}
	m := Metrics{Rows: rows}
	if rows == 0 {
		return m, nil
	}
	n := float64(rows)
	squared := sums[1] / n
	absolute := sums[2] / n
	mean := sums[3] / n
	m.MSE = new(squared * label.span * label.span)
	m.MAE = new(absolute * label.span)
	variance := sums[4]/n - float64(mean*mean)
	// R² is undefined for a constant label, whose variance is zero apart from rounding.
	if variance > smallestVariance(sumError, rows) {
		m.R2 = new(1 - squared/variance)
	}
	return m, nil
}

// Descending returns the indices of some values from the largest to the smallest, and those of equal ones in their order.
func Descending(values []float64) []int {
	order := make([]int, len(values))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(values[j], values[i]) })
	return order
}
