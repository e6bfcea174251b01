package live

import (
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"maps"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/curve"
)

// Widths of the grid of who was in which round.
const narrowGrid, wideGrid = 380, 660

// trainingView has the learning curve, and who was in which round.
type trainingView struct {
	Metric      string
	Chart, Grid template.HTML
	Legend      []legendEntry
	Estimates   []legendEntry // in place of a chart and its legend
	Verdict     string
	HasGaps     bool   // some rounds lack a hospital
	Noise       string // the guarantee of a private training
	IsEstimated bool   // it has no test patients, and so no curve
}

type legendEntry struct{ Class, Name, Value string }

// newTrainingView draws a report, which may be nil. With many hospitals the grid stands in the narrow column.
func newTrainingView(report *curve.Report, dense bool) (*trainingView, error) {
	if report == nil {
		return nil, nil
	}

	// The chart is of the first metric, and marks no round as the best.
	r := *report
	r.Rule = curve.Rule{}
	r.Metrics = r.Metrics[:min(1, len(r.Metrics))]
	v := &trainingView{HasGaps: len(r.Absences) > 0, IsEstimated: r.Estimated != nil}
	if r.Privacy != nil {
		v.Noise = r.Privacy.Sentence()
	}
	if v.IsEstimated {
		v.describeEstimates(r)
	}

	var chartErr, gridErr error
	v.Chart, chartErr = curve.Chart(r)
	if dense {
		v.Grid, gridErr = curve.Grid(r, narrowGrid)
	} else {
		v.Grid, gridErr = curve.Grid(r, wideGrid)
	}
	if v.Chart != "" {
		v.Metric = r.Metrics[0]
		v.describe(r)
	}
	return v, errors.Join(chartErr, gridErr)
}

// describeEstimates lists the final figures of a training without test patients.
func (v *trainingView) describeEstimates(r curve.Report) {
	if r.End == curve.Running {
		v.Verdict = "It holds no patients back, so its quality is estimated once, after the last round."
		return
	}

	for _, auc := range r.AUC {
		value := fmt.Sprintf("%.2f (95 %% interval %.2f to %.2f)", auc.Estimate, auc.Interval[0], auc.Interval[1])
		v.Estimates = append(v.Estimates, legendEntry{Name: "AUC", Value: value})
	}
	metrics := curve.At(r.Points, r.Chosen).Metrics
	for _, name := range slices.Sorted(maps.Keys(metrics)) {
		v.Estimates = append(v.Estimates, legendEntry{Name: name, Value: curve.Format(metrics, name)})
	}

	v.Verdict = "These are estimates from the training patients, corrected for overfitting."
	if v.Estimates == nil {
		v.Verdict = "The result says how well it predicts, if that was measured."
	}
}

// describe fills in the legend with the latest figures, and says whether the joint model leads.
func (v *trainingView) describe(r curve.Report) {
	points := slices.DeleteFunc(slices.Clone(r.Points), func(p curve.Point) bool { _, has := p.Metrics[v.Metric]; return !has })
	latest := points[len(points)-1]
	v.Legend = []legendEntry{{"joint", "All together", curve.Format(latest.Metrics, v.Metric)}}

	for i, own := range r.Own {
		if len(r.Own) <= maxRoomy {
			value := curve.Format(curve.At(own.Points, latest.Round).Metrics, v.Metric)
			v.Legend = append(v.Legend, legendEntry{fmt.Sprintf("here hue%d", i), words.Name(own.Hospital) + " alone", value})
		}
	}
	leader, best, compared := bestAlone(r, latest.Round)
	if !compared {
		return
	}
	if len(r.Own) > maxRoomy {
		v.Legend = append(v.Legend, legendEntry{"here", "Best alone: " + leader, curve.Format(best.Metrics, v.Metric)})
	}

	// Walk back to the last round in which some hospital alone was at least as good. since stays −1 if that is the latest round.
	since := -1
	for _, p := range slices.Backward(points) {
		if _, alone, compared := bestAlone(r, p.Round); compared && alone.Metrics[lossMetric] <= p.Metrics[lossMetric] {
			break
		}
		since = p.Round
	}
	v.Verdict = "By the loss on all hospitals' test patients, " + leader + " alone is ahead of the joint model."
	if since >= 0 {
		v.Verdict = fmt.Sprintf("By the loss on all hospitals' test patients, the joint model has led since round %d.", max(since, 1))
	}
}

// bestAlone returns the hospital whose own model has the smallest loss after a round, if all of them have been tested.
func bestAlone(r curve.Report, round int) (name string, best curve.Point, compared bool) {
	at := func(own curve.Own) curve.Point { return curve.At(own.Points, round) }
	if len(r.Own) == 0 || slices.ContainsFunc(r.Own, func(own curve.Own) bool { return at(own).Tested == 0 }) {
		return "", best, false
	}
	leader := slices.MinFunc(r.Own, func(a, b curve.Own) int { return cmp.Compare(at(a).Metrics[lossMetric], at(b).Metrics[lossMetric]) })
	return words.Name(leader.Hospital), at(leader), true
}
