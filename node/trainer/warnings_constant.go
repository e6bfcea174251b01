package trainer

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/curve"
)

const (
	metricLoss     = "loss"
	metricAccuracy = "accuracy"
)

// verdict is what a comparison with a constant prediction has shown. If it has no flaws and has not passed, it has shown nothing.
type verdict struct {
	flaws     []curve.Flaw
	hasPassed bool
}

// judge compares the result of a training with a constant prediction.
type judge struct {
	plan   *Plan
	state  state
	report curve.Report
	kept   curve.Point // of the result
}

// judgeResult returns the signs that the result of a finished study is useless or, if it has none and has not passed either, a line
// that says so.
func (p *Plan) judgeResult(s state, r curve.Report) (flaws []curve.Flaw, unjudged []string) {
	if r.End == curve.Running {
		return nil, nil
	}

	if p.Loop != nil && p.Loop.NoTest && !p.Validate {
		return nil, []string{curve.NotCompared + " That needs test= in consilium.fit."}
	}

	j := judge{p, s, r, curve.At(r.Points, r.Chosen)}
	v := j.compare()
	flaws = v.flaws
	if flaws == nil && v.hasPassed {
		flaws = j.findRelapse()
	}
	if p.dp == nil && !p.Validate { // a validation explains its missing figures itself, and has no rate to lower
		isComplete := !slices.ContainsFunc(r.Points, func(point curve.Point) bool { return point.Hospitals > s.sectionInt(sectionHospitals) })
		flaws = append(r.LostMetrics(isComplete), curve.WithAdvice(flaws, "Check the inputs, the labels, the model's last layer and the rate.")...)
	}

	if flaws == nil && !v.hasPassed {
		return nil, []string{curve.NotCompared + " " + j.explainUnjudged()}
	}
	return flaws, nil
}

func (j judge) compare() verdict {
	switch {
	case j.kept.Tested == 0:
		return verdict{}
	case j.plan.dp != nil:
		return verdict{flaws: j.byNoisyFigures()}
	case j.plan.Scores:
		return j.byScores()
	case j.plan.Classes > 0:
		return j.byClasses()
	}
	return j.byLoss()
}

// explainUnjudged says what a comparison has lacked.
func (j judge) explainUnjudged() string {
	switch p := j.plan; {
	case p.dp != nil:
		return "With differential privacy, its noisy figures can show only a gross failure."
	case p.Scores && len(j.report.AUC) == p.outcomes():
		return curve.TooFewExamples
	case p.Scores:
		return "That needs a joint AUC. For a rare outcome, raise test_fraction or add hospitals."
	case p.Classes > 0:
		return "Neither its loss nor the revealed counts show whether it beats guessing."
	case p.Validate:
		return `In a validation, that needs a program that returns "scores" and "labels".`
	case p.options.Constant == constantMeasured || p.options.MeanOutput > 0:
		return "That needs more evaluations, on the test examples of the same hospitals."
	}
	return `That needs a classifier that returns "scores" and "labels", or consilium.fit with loss= in place of step= and at most 32 outputs.`
}

// byScores judges binary outcomes, whatever the program's loss is.
func (j judge) byScores() verdict {
	p, r := j.plan, j.report
	v := verdict{hasPassed: len(r.AUC) == p.outcomes()}
	switch {
	case p.outcomes() > 1:
		for _, auc := range r.AUC {
			v.flaws = append(v.flaws, auc.Judge()...)
		}
	case v.hasPassed:
		crossEntropy := cmp.Or(j.state.baseline().Scores[r.Chosen].CrossEntropy, math.NaN()) // only with the key constant is it summed
		scores := curve.Scores{AUC: r.AUC[0], Groups: r.Calibration, CrossEntropy: crossEntropy}
		return verdict{scores.Judge(), !scores.IsUndecided()}
	case p.options.Constant != constantRanks && p.options.Constant != constantMeasured: // which may have class weights
		v.flaws = j.byGuessing(0)
	}
	return v
}

// byGuessing judges the accuracy, with an allowance, where the frequencies of the classes are unknown.
func (j judge) byGuessing(allowance float64) []curve.Flaw {
	guessing := curve.Constant{Accuracy: 1 / float64(max(j.plan.Classes, 2)), IsBound: true}
	return guessing.JudgeAccuracy(metricOf(j.kept, metricAccuracy)+allowance, j.kept.Tested)
}

// byNoisyFigures judges the result of a private training by the figures that its budget has paid for, allowing for their noise.
func (j judge) byNoisyFigures() []curve.Flaw {
	p := j.plan
	if p.isScored() && p.outcomes() == 1 && slices.Contains(p.dp.measured, metricAccuracy) {
		return j.byGuessing(2 * p.noiseOf(metricAccuracy, j.kept))
	}

	// The mean has a squared error of 1 on a standardised outcome. A noisy variance that is not rough is right within a factor of 2.
	outcome := decodePreprocessing(j.state.section(sectionPreprocessing)).Pooled[p.Outcome]
	if p.standardisesOutcome() && !outcome.IsRough && slices.Contains(p.dp.measured, metricLoss) {
		mean := curve.Constant{Loss: 2, IsBound: true}
		return mean.JudgeLoss(metricLoss, metricOf(j.kept, metricLoss)-2*p.noiseOf(metricLoss, j.kept))
	}
	return nil
}

// metricOf returns NaN for a missing metric, which fails no comparison.
func metricOf(point curve.Point, name string) float64 {
	if value, measured := point.Metrics[name]; measured {
		return value
	}
	return math.NaN()
}
