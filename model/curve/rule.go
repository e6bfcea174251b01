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
	Fullest  bool   `json:"fullest,omitempty"`  // the model of the fullest set is kept, too: see [Fullest]
	ForAll   bool   `json:"-"`                  // patience must run out at every hospital: see patience.go
	InEpochs bool   `json:"-"`                  // Patience is a script's, and has yet to be converted to evaluations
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
	// A metric may itself be called "least squares", so an exact name comes first.
	if word, name, _ := strings.Cut(best, " "); (word == "least" || word == "largest") && !slices.Contains(metrics, best) {
		r.Metric = strings.TrimSpace(name)
		r.Least = word == "least"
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
