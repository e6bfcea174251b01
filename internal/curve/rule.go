package curve

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Rule chooses the best round of a training. The zero value keeps the last model and never stops early.
type Rule struct {
	Metric   string `json:"metric,omitempty"`
	Least    bool   `json:"least,omitempty"`    // smaller values are better
	Patience int    `json:"patience,omitempty"` // evaluations without an improvement that end the training; 0: no early stopping
}

// ParseRule reads the settings best and patience of a training that measures the given metrics. best is a metric's name,
// optionally preceded by "least" or "largest". Without that word, names that contain "loss" or "error" are minimised.
func ParseRule(best string, patience int, metrics []string) (Rule, error) {
	switch {
	case patience < 0:
		return Rule{}, fmt.Errorf("patience %d: write a number of evaluations, or leave it out", patience)
	case best == "" && patience > 0:
		return Rule{}, errors.New(`patience needs a metric to watch: add one, such as best = "loss"`)
	case best == "":
		return Rule{}, nil
	}

	lower := strings.ToLower(best)
	r := Rule{Metric: best, Least: strings.Contains(lower, "loss") || strings.Contains(lower, "error"), Patience: patience}
	if word, name, _ := strings.Cut(best, " "); (word == "least" || word == "largest") && !slices.Contains(metrics, best) {
		r.Metric, r.Least = strings.TrimSpace(name), word == "least"
	}

	switch {
	case len(metrics) == 0:
		return Rule{}, fmt.Errorf("best %q: this training measures no metric", best)
	case !slices.Contains(metrics, r.Metric):
		return Rule{}, fmt.Errorf("best %q: choose one of the metrics that this training measures: %s", best, strings.Join(metrics, ", "))
	}
	return r, nil
}

// Best returns the point with the best value of the rule's metric, the earliest among equals. It reports false if no point has
// that metric.
func (r Rule) Best(points []Point) (best Point, ok bool) {
	at, _ := r.scan(points)
	if at < 0 {
		return Point{}, false
	}
	return points[at], true
}

// Exhausted reports whether Patience evaluations have followed the best one.
func (r Rule) Exhausted(points []Point) bool {
	_, since := r.scan(points)
	return r.Patience > 0 && since >= r.Patience
}

// Better reports whether value a is strictly better than b.
func (r Rule) Better(a, b float64) bool {
	if r.Least {
		return a < b
	}
	return a > b
}

// scan returns the index of the best point, or -1, and the number of evaluations after it.
func (r Rule) scan(points []Point) (at, since int) {
	at = -1
	for i, p := range points {
		value, measured := p.Metrics[r.Metric]
		switch {
		case !measured || r.Metric == "":
		case at < 0 || r.Better(value, points[at].Metrics[r.Metric]):
			at, since = i, 0
		default:
			since++
		}
	}
	return at, since
}
