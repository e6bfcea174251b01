package sweep

import (
	"errors"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat"

	"consilium/internal/base/durable"
	"consilium/model/curve"
)

const (
	lossMetric     = "loss"
	accuracyMetric = "accuracy"
)

// Report holds the results of a sweep.
type Report struct {
	Planned int // runs of the whole sweep
	Done    int // of them; fewer while other shards have work left
	Reused  int // of them, that were already saved

	runs      []*Run // by rate, then by variant, then by seed
	baselines []*Baselines
	setAside  string // a sentence on the saved runs that did not match
}

// Refusal returns why a run has not finished in which the disclosure rules have refused a question, or "".
func (r *Report) Refusal() string {
	if i := slices.IndexFunc(r.runs, func(run *Run) bool { return run.BreaksRule }); i >= 0 {
		return r.runs[i].Why
	}
	return ""
}

// NoneFinished returns why a run has not finished if none has, and whether that is for lack of a quorum. Otherwise it returns "".
func (r *Report) NoneFinished() (why string, noQuorum bool) {
	if len(r.runs) == 0 || slices.ContainsFunc(r.runs, func(run *Run) bool { return run.Finished }) {
		return "", false
	}
	return r.runs[0].Why, r.runs[0].NoQuorum
}

// Write writes the CSV files, the figures and the page into a folder. The tables come first, so that a figure that fails does not
// cost the results.
func (r *Report) Write(dir string) error {
	for name, t := range r.tables() {
		if err := durable.WriteFile(filepath.Join(dir, name+".csv"), t.csv(), 0o644); err != nil {
			return err
		}
	}

	sections, err := r.sections()
	if err != nil {
		return err
	}
	files := map[string][]byte{}
	for _, s := range sections {
		for _, d := range s.Drawings {
			files[d.File] = []byte(d.SVG)
		}
	}
	if files[curve.PageFile], err = r.page(sections); err != nil {
		return err
	}

	for name, content := range files {
		err = errors.Join(err, durable.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	return err
}

// group holds the runs of one absence rate and one variant.
type group struct {
	away   float64
	choice Choice
	runs   []*Run
}

func (r *Report) groups() (groups []group) {
	for _, run := range r.runs {
		if len(groups) == 0 || groups[len(groups)-1].away != run.Away || groups[len(groups)-1].choice != run.choice {
			groups = append(groups, group{away: run.Away, choice: run.choice})
		}
		last := &groups[len(groups)-1]
		last.runs = append(last.runs, run)
	}
	return groups
}

// sweptRates returns the absence rates, in the order of the sweep.
func (r *Report) sweptRates() (rates []float64) {
	for _, run := range r.runs {
		rates = append(rates, run.Away)
	}
	return slices.Compact(rates)
}

// sample returns a figure of each finished run that has it.
func (g group) sample(figure func(*Run) float64) (s sample) {
	for _, run := range g.runs {
		if run.Finished {
			s = s.with(figure(run))
		}
	}
	return s
}

// sample holds a figure of several runs.
type sample []float64

// with appends a figure, unless it is NaN.
func (s sample) with(x float64) sample {
	if math.IsNaN(x) {
		return s
	}
	return append(s, x)
}

// mean returns NaN for an empty sample.
func (s sample) mean() float64 { return stat.Mean(s, nil) }

// sd returns the standard deviation, or 0 for fewer than two values.
func (s sample) sd() float64 {
	if len(s) < 2 {
		return 0
	}
	return stat.StdDev(s, nil)
}

// quantile interpolates as R's default, type 7, does.
func (s sample) quantile(p float64) float64 {
	sorted := slices.Sorted(slices.Values(s))
	index, fraction := math.Modf(p * float64(len(sorted)-1))
	below := sorted[int(index)]
	above := sorted[min(int(index)+1, len(sorted)-1)]
	return below + fraction*(above-below)
}

// metrics returns the names of all metrics of the kept models. The first is the one that reports lead with, usually a loss.
func (r *Report) metrics() []string {
	names := map[string]bool{}
	for _, run := range r.runs {
		if run.Scores != nil {
			for name := range run.Scores.All {
				names[name] = true
			}
		}
	}

	rank := func(name string) int {
		switch {
		// A network's loss of a number is in units of its own estimate of the spread, so the losses of two models do not compare.
		case name == "mse" && r.runs[0].Setting.Asks:
			return -1
		case name == lossMetric:
			return 0
		case strings.Contains(strings.ToLower(name), lossMetric):
			return 1
		case name == accuracyMetric:
			return 2
		}
		return 3
	}
	sorted := slices.Sorted(maps.Keys(names))
	slices.SortStableFunc(sorted, func(a, b string) int { return rank(a) - rank(b) })
	return sorted
}

// value returns a metric, or NaN if there is none.
func (m Metrics) value(name string) float64 {
	if value, ok := m[name]; ok {
		return value
	}
	return math.NaN()
}

// finite returns the metrics that are numbers.
func finite(metrics map[string]float64) Metrics {
	kept := Metrics{}
	for name, value := range metrics {
		if !math.IsNaN(value) && !math.IsInf(value, 0) {
			kept[name] = value
		}
	}
	return kept
}

// overall returns the function that gives a metric of a run's model on all test patients.
func overall(metric string) func(*Run) float64 {
	return func(run *Run) float64 {
		if run.Scores == nil {
			return math.NaN()
		}
		return run.Scores.All.value(metric)
	}
}

// ruleOf says whether smaller or larger values of a metric are better.
func ruleOf(metric string) curve.Rule {
	rule, _ := curve.ParseRule(metric, 0, []string{metric}) // the metric is among the names
	return rule
}

// worstHospital returns the function that gives a metric of a run's model at the hospital that it serves worst by that metric.
func worstHospital(metric string) func(*Run) float64 {
	rule := ruleOf(metric)
	return func(run *Run) float64 {
		worst := math.NaN()
		if run.Scores == nil {
			return worst
		}
		for _, metrics := range run.Scores.Hospitals {
			if value, ok := metrics[metric]; ok && (math.IsNaN(worst) || rule.Better(worst, value)) {
				worst = value
			}
		}
		return worst
	}
}

func seconds(run *Run) float64 { return run.Duration.Seconds() }

func processorSeconds(run *Run) float64 { return run.Processor }
