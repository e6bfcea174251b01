package loop

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/curve"
)

// keepLast is the value of Best that selects no model, unless a metric has that name.
const keepLast = "last"

// Rule returns how the script would choose its model among those that some metrics describe. As in a study, patience alone follows
// the loss.
func (l *Loop) Rule(metrics []string) (curve.Rule, error) {
	best := l.Best
	switch {
	case l.Patience < 0 || l.Patience > maxEpochs:
		return curve.Rule{}, fmt.Errorf("patience must be from 1 to %d epochs, got %d", maxEpochs, l.Patience)
	case best == keepLast && !slices.Contains(metrics, best):
		if l.Patience > 0 {
			return curve.Rule{}, errors.New(`patience needs a metric to watch, and best="last" names none: leave out one of them`)
		}
		best = ""
	case l.Patience > 0:
		best = cmp.Or(best, "loss")
	}
	return curve.ParseRule(best, l.Patience, metrics)
}

// bestName returns Best without its direction, or else the loss.
func (l *Loop) bestName() string {
	return strings.TrimPrefix(strings.TrimPrefix(cmp.Or(l.Best, "loss"), "least "), "largest ")
}

// describeBest says whether the metric is minimised or maximised, since that is guessed from its name. It returns "" without one.
func (l *Loop) describeBest() string {
	rule, err := l.Rule([]string{l.bestName()})
	if err != nil || rule.Metric == "" || l.Best == keepLast {
		return ""
	}

	extreme := "largest"
	if rule.Least {
		extreme = "least"
	}
	text := fmt.Sprintf("\nKept: the epoch with the %s joint test %s.", extreme, rule.Metric)
	if l.FineAUC {
		text += " That is an estimate, so an epoch of nearly the same AUC may win."
	}
	if l.Patience > 0 {
		text += fmt.Sprintf(" The training stops after %s without a better one.", words.Count(l.Patience, "epoch"))
	}
	return text
}
