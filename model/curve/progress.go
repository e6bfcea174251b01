package curve

import (
	"fmt"
	"math"
	"slices"
)

// A metric counts as still improving if its gain in the last quarter of the rounds is large beside its value, or beside its gain over
// the whole training. In 423 simulated trainings of tables, linear probes and a CNN, these limits flagged 88 % of the models whose loss
// was over 15 % above the best one, and 9 % of those within 3 % of it.
const (
	largeGainOfValue = 0.03
	leastGainOfValue = 0.003
	largeGainOfTotal = 0.1
	leastGainOfTotal = 0.01 // a loss that tends to zero keeps falling in proportion
)

// Progress says how far a training had come with the model that it keeps.
type Progress struct {
	Metric string // by which it is judged; empty if there is none

	IsImproving bool // the metric had not levelled off
	IsWorse     bool // than that of the first model, by more than a trifle
	LastTested  int  // the last round whose model was tested on the same examples
}

// Progress judges the result by the rule's metric or, without a rule, by the first metric whose direction is known. It compares only
// evaluations on equally many test examples, since a dropout shifts the joint figures.
func (r Report) Progress() Progress {
	rule := r.progressRule()
	points := r.comparablePoints(rule.Metric)
	if len(points) < 2 {
		return Progress{}
	}
	cost := func(p Point) float64 {
		if rule.Least {
			return p.Metrics[rule.Metric]
		}
		return -p.Metrics[rule.Metric]
	}

	first, last := points[0], points[len(points)-1]
	found := Progress{Metric: rule.Metric, LastTested: last.Round}
	if kept := At(points, r.Chosen); kept.Metrics != nil && first.Round == 0 {
		found.IsWorse = cost(kept)-cost(first) > leastGainOfValue*math.Abs(cost(first))
	}

	// The best values are compared, which a noisy curve moves less than single ones.
	early, late := math.Inf(1), math.Inf(1)
	earlyPoints, streak := 0, 0
	for i, p := range points {
		if 4*p.Round <= 3*last.Round {
			early = min(early, cost(p))
			earlyPoints++
		} else {
			late = min(late, cost(p))
		}
		if streak++; i == 0 || cost(p) >= cost(points[i-1]) {
			streak = 0
		}
	}
	// A gain over the untrained model alone shows no trend. After an early dropout it is all that there is to go by.
	if earlyPoints < 2 && !r.ByFullest || 4*last.Round < 3*r.Chosen {
		return found
	}

	// At far too low a rate the gain is tiny, but it comes at every evaluation.
	const steadyStreak = 8
	gain, total, value := early-late, cost(first)-late, math.Abs(early)
	found.IsImproving = gain > largeGainOfValue*value && gain > leastGainOfTotal*total ||
		gain > max(largeGainOfTotal*total, 0) && (gain > leastGainOfValue*value || streak >= steadyStreak)
	return found
}

func (r Report) progressRule() Rule {
	if r.Rule.Metric != "" {
		return r.Rule
	}
	if i := slices.IndexFunc(r.Metrics, errorName.MatchString); i >= 0 {
		return Rule{Metric: r.Metrics[i], Least: true}
	}
	for _, name := range []string{"auc", "dice", "accuracy"} {
		if slices.Contains(r.Metrics, name) {
			return Rule{Metric: name}
		}
	}
	return Rule{}
}

// comparablePoints returns the evaluations of a metric on as many examples as the result's. If these are too few to show a trend, it
// returns the largest such series, unless that would describe the training after the loss of a hospital.
func (r Report) comparablePoints(metric string) []Point {
	series := map[int][]Point{}
	var longest []Point
	for _, p := range r.Points {
		if _, has := p.Metrics[metric]; has {
			if series[p.Tested] = append(series[p.Tested], p); len(series[p.Tested]) >= len(longest) {
				longest = series[p.Tested]
			}
		}
	}

	if own := series[At(r.Points, r.Chosen).Tested]; len(own) >= 3 || r.ByFullest {
		return own
	}
	return longest
}

// CutShort warns of a result that is undertrained because a hospital was lost, and says how to take the later model. It returns nil
// for any other.
func (r Report) CutShort() []string {
	progress := r.Progress()
	if !r.ByFullest || r.End == Running || !progress.IsImproving || progress.LastTested == r.Round() {
		return nil
	}

	sentences := []string{fmt.Sprintf("The kept model is undertrained: its %s was still improving when a hospital dropped out.", progress.Metric)}
	const likelyBetter = "If the hospitals' patients are alike, the %s model is probably better."
	switch hasLater := r.Other != nil && r.Other.Round > r.Chosen; {
	case hasLater && r.Question > 0:
		return append(sentences, fmt.Sprintf(likelyBetter, "other"),
			fmt.Sprintf("To use it, give other-%d.json in the results to `predict --model`.", r.Question))
	case hasLater:
		return append(sentences, fmt.Sprintf(likelyBetter, "other"),
			"To use it, give other.safetensors in the results to `predict --model` or `consilium.load`.")
	case r.Question == 0:
		return append(sentences, fmt.Sprintf(likelyBetter, "last"), "To use it, give last.safetensors in the results to `consilium.load`.")
	}
	return sentences
}
