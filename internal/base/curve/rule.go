package curve

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Rule chooses the best round of a training. The zero value keeps the last model and never stops early.
type Rule struct {
	Metric   string `json:"metric,omitempty"`
	Least    bool   `json:"least,omitempty"`    // smaller values are better
	Patience int    `json:"patience,omitempty"` // evaluations without an improvement that end the training; 0: no early stopping
}

// errorName matches the metrics of which less is better, also by their usual abbreviations, as in val_rmse.
var errorName = regexp.MustCompile(`(?i)loss|error|(^|[^a-z])(r?mse|mae|nll|brier)($|[^a-z])`)

// ParseRule reads the settings best and patience of a training that measures the given metrics. best is a metric's name,
// optionally preceded by "least" or "largest". Without that word, the names of losses and errors are minimised.
func ParseRule(best string, patience int, metrics []string) (Rule, error) {
	switch {
	case patience < 0:
		return Rule{}, fmt.Errorf("patience %d: write a number of evaluations, or leave it out", patience)
	case best == "" && patience > 0:
		return Rule{}, errors.New(`patience needs a metric to watch: add one, such as best = "loss"`)
	case best == "":
		return Rule{}, nil
	}

	r := Rule{Metric: best, Least: errorName.MatchString(best), Patience: patience}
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

// Better reports whether value a is strictly better than b.
func (r Rule) Better(a, b float64) bool {
	if r.Least {
		return a < b
	}
	return a > b
}

// Search is the state of the search for the best round. The zero value has seen no evaluation.
//
// While a hospital is away, its test examples are, too, and the metric jumps although the model has not changed. Compared as they
// are, the rounds without a hospital that has difficult patients would win, and its return would exhaust the patience. So the
// values are chain-linked, as an index is when its basket changes: at each change to an incomplete test set, the difference between
// the two consecutive evaluations is attributed to the set, and is added to later values on that set. Values on the complete set
// are never adjusted.
type Search struct {
	Round int // the best one
	Since int // evaluations after it

	value          float64 // of the best round, adjusted
	previous       float64 // of the latest evaluation, adjusted
	offset         float64 // that adjusts values on the present test set
	size, complete int     // of the present test set, and of the largest one so far
}

// Judge takes an evaluation into a search, and reports whether it is the best so far. size is positive, tells test sets apart,
// and is largest for the complete one.
func (r Rule) Judge(s *Search, round int, value float64, size int) (best bool) {
	first, linked := s.complete == 0, size != s.size && size != s.complete
	switch {
	case size > s.complete: // earlier values move to the scale of this set
		s.value, s.offset, s.complete = s.value+(value-s.previous), 0, size
	case size == s.complete:
		s.offset = 0
	case linked:
		s.offset = s.previous - value
	}
	s.size, s.previous = size, value+s.offset

	switch {
	case first, linked && s.Since == 0, !linked && r.Better(s.previous, s.value): // a linked value ties with the one before it
		s.Round, s.Since, s.value = round, 0, s.previous
		return true
	case !linked:
		s.Since++
	}
	return false
}

// Exhausted reports whether Patience evaluations have followed the best one.
func (r Rule) Exhausted(s Search) bool { return r.Patience > 0 && s.Since >= r.Patience }

// Numbers encodes a search for the state that hospitals share. The first number is the best round.
func (s Search) Numbers() []float64 {
	return []float64{float64(s.Round), float64(s.Since), s.value, s.previous, s.offset, float64(s.size), float64(s.complete)}
}

// SearchOf decodes Numbers. Anything else is a search that has not begun.
func SearchOf(n []float64) Search {
	if len(n) != 7 {
		return Search{}
	}
	return Search{Round: int(n[0]), Since: int(n[1]), value: n[2], previous: n[3], offset: n[4], size: int(n[5]), complete: int(n[6])}
}
