package curve

import (
	"errors"
	"fmt"
	"math"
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
// While a hospital is away, its test examples are, too, and the metric jumps although the model has not changed. So only evaluations
// over the fullest test set so far are compared, and only they count for patience. A fuller set begins the search again: evaluating
// the earlier best model over that set as well would reveal the figure of the hospital that has joined.
type Search struct {
	Round int // the best one
	Since int // evaluations over the fullest set after it
	Size  int // of the fullest set

	value       float64 // of the best round
	evaluations int     // over any set
	missed      int     // evaluations since the last one over the fullest set
}

// Judge takes an evaluation into a search, and reports whether it is the best so far. size tells test sets apart, and is largest for
// the fullest one.
func (r Rule) Judge(s *Search, round int, value float64, size int) (best bool) {
	if s.evaluations++; size < s.Size {
		s.missed++
		return false
	}

	s.missed = 0
	if size > s.Size || r.Better(value, s.value) {
		s.Round, s.Since, s.Size, s.value = round, 0, size, value
		return true
	}
	s.Since++
	return false
}

// IsStale reports whether more than half of the evaluations came after the last one over the fullest set. The search has then seen
// too little of the training, and the result is the last model.
func (s Search) IsStale() bool { return 2*s.missed > s.evaluations }

// Exhausted reports whether Patience evaluations have followed the best one.
func (r Rule) Exhausted(s Search) bool { return r.Patience > 0 && s.Since >= r.Patience }

// Numbers encodes a search for the state that hospitals share. The first number is the best round.
func (s Search) Numbers() []float64 {
	return []float64{float64(s.Round), float64(s.Since), float64(s.Size), s.value, float64(s.evaluations), float64(s.missed)}
}

// SearchOf decodes Numbers. Anything else is a search that has not begun: see [Rule.Resume].
func SearchOf(n []float64) Search {
	if len(n) != 6 {
		return Search{}
	}
	return Search{Round: int(n[0]), Since: int(n[1]), Size: int(n[2]), value: n[3], evaluations: int(n[4]), missed: int(n[5])}
}

// Resume is SearchOf for a training that may have begun under release 0.3.0, whose search adjusted the values of incomplete test
// sets. Such a search is rebuilt from the curve so far, with the test examples as the size of a set. It keeps its round, the only
// one whose model is stored, until an evaluation over the fullest set is better, or comparable for the first time.
func (r Rule) Resume(numbers []float64, curve func() []Point) (s Search) {
	if len(numbers) != 7 {
		return SearchOf(numbers)
	}

	points := curve()
	for _, p := range points {
		if value, measured := p.Metrics[r.Metric]; measured {
			r.Judge(&s, p.Round, value, p.Tested)
		}
	}
	if kept := At(points, int(numbers[0])); kept.Round != s.Round {
		s.Round, s.Since, s.value = kept.Round, 0, -math.MaxFloat64
		if r.Least {
			s.value = math.MaxFloat64
		}
		if value, measured := kept.Metrics[r.Metric]; measured && kept.Tested == s.Size {
			s.value = value
		}
	}
	return s
}
