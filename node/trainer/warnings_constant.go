package trainer

import (
	"math"
	"slices"

	"consilium/internal/base/curve"
)

const (
	metricLoss     = "loss"
	metricAccuracy = "accuracy"
)

// findFlaws returns the signs that the result of a finished study is useless.
func (p *Plan) findFlaws(s state, r curve.Report) []curve.Flaw {
	if r.End == curve.Running {
		return nil
	}
	if p.dp != nil {
		return p.judgeNoisy(s, curve.At(r.Points, r.Chosen))
	}

	flaws := p.compareWithConstant(s.baseline(), r)
	if flaws == nil {
		for _, auc := range r.AUC {
			flaws = append(flaws, auc.Judge()...)
		}
	}
	if p.Validate { // it explains its missing figures itself, and has no rate to lower
		return flaws
	}

	if flaws != nil {
		last := &flaws[len(flaws)-1]
		last.Details = append(last.Details, "Check the inputs, the labels, the model's last layer and the rate.")
	}
	isComplete := !slices.ContainsFunc(r.Points, func(point curve.Point) bool { return point.Hospitals > s.sectionInt(sectionHospitals) })
	return append(r.LostMetrics(isComplete), flaws...)
}

// compareWithConstant judges the loss and the accuracy of the result, as far as the program's loss is known.
func (p *Plan) compareWithConstant(b baseline, r curve.Report) []curve.Flaw {
	kept := curve.At(r.Points, r.Chosen)
	loss := metricOf(kept, metricLoss)
	if p.options.Constant == constantMeasured {
		return b.judgeMeasured(loss, kept.Tested, r.Calibration)
	}
	if !p.isScored() || p.outcomes() > 1 || kept.Tested == 0 {
		return nil
	}

	counts, hidden := p.revealedClasses(r, kept.Tested)
	constant := curve.ConstantOfClasses(counts, hidden)
	accuracy := metricOf(kept, metricAccuracy)
	ofScores := math.NaN()
	if figures := b.Scores[r.Chosen]; figures.CrossEntropy > 0 {
		ofScores = figures.CrossEntropy
	}
	lossIsOfScores := math.Abs(loss-ofScores) <= 0.01*ofScores
	oneClass := judgeOneClass(r.Confusion, accuracy, kept.Tested)

	switch kind := p.options.Constant; {
	case kind == constantEntropy, kind == constantScores && lossIsOfScores:
		flaws := append(constant.JudgeLoss(metricLoss, loss), constant.JudgeAccuracy(accuracy, kept.Tested)...)
		// If the model predicts one class, the hidden examples are those of the rare classes. The constant is best if they are of one.
		counts[slices.Index(counts, slices.Min(counts))] += hidden
		if flaws == nil && curve.ConstantOfClasses(counts, 0).JudgeLoss(metricLoss, loss) != nil {
			return oneClass
		}
		return flaws
	case kind == constantUnweighted && p.Classes == 0:
		return append(constant.JudgeLoss("cross-entropy", ofScores), constant.JudgeAccuracy(accuracy, kept.Tested)...)
	case oneClass != nil || kind == constantRanks:
		return oneClass
	case kind == constantUnweighted:
		return constant.JudgeAccuracy(accuracy, kept.Tested)
	}

	return p.guessing().JudgeAccuracy(accuracy, kept.Tested)
}

// guessing stands in for the constant where the frequencies or the loss are unknown. Class weights cost accuracy, but rarely so much that
// guessing would do better.
func (p *Plan) guessing() curve.Constant {
	return curve.Constant{Accuracy: 1 / float64(max(p.Classes, 2)), IsBound: true}
}

// judgeNoisy judges the result of a private training by the figures that its budget has paid for, allowing for their noise.
func (p *Plan) judgeNoisy(s state, kept curve.Point) []curve.Flaw {
	has := func(metric string) bool { return slices.Contains(p.dp.measured, metric) && kept.Tested > 0 }
	if p.isScored() && p.outcomes() == 1 && has(metricAccuracy) {
		return p.guessing().JudgeAccuracy(metricOf(kept, metricAccuracy)+2*p.noiseOf(metricAccuracy, kept), kept.Tested)
	}

	// The mean has a squared error of 1 on a standardised outcome. A noisy variance that is not rough is right within a factor of 2.
	outcome := decodePreprocessing(s.section(sectionPreprocessing)).Pooled[p.Outcome]
	if p.standardisesOutcome() && !outcome.IsRough && has(metricLoss) {
		mean := curve.Constant{Loss: 2, IsBound: true}
		return mean.JudgeLoss(metricLoss, metricOf(kept, metricLoss)-2*p.noiseOf(metricLoss, kept))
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

// judgeMeasured compares a loss on so many examples with the one that the program has measured for a constant.
func (b baseline) judgeMeasured(loss float64, tested int, groups []curve.Group) []curve.Flaw {
	if b.Loss == nil {
		return nil
	}

	constant := curve.Constant{Loss: *b.Loss}
	if events, examples := countEvents(groups); tested != b.Tested || examples > 0 && events/examples != *b.Mean {
		constant = constant.OnOtherExamples()
	}
	return constant.JudgeLoss(metricLoss, loss)
}

// revealedClasses returns the test examples of each class that the disclosure rules have let into a report, and how many others there are.
func (p *Plan) revealedClasses(r curve.Report, tested int) (counts []float64, hidden float64) {
	counts = make([]float64, max(p.Classes, 2))
	events, revealed := countEvents(r.Calibration)
	counts[0] = revealed - events
	counts[1] = events

	eachCell(r.Confusion, func(label, _, count int) {
		counts[label] += float64(count)
		revealed += float64(count)
	})
	return counts, max(float64(tested)-revealed, 0)
}

// judgeOneClass returns a flaw if one column of a confusion matrix has all test examples. Hidden cells often leave that open, so it is
// also a flaw if one cell has all correct predictions, unless the other classes are so rare that a sound model may never predict them.
func judgeOneClass(c *curve.Confusion, accuracy float64, tested int) []curve.Flaw {
	const maxMajority = 0.9
	const summary = "The result may be no better than a constant prediction: "

	columns := make([]int, maxClassesInTable)
	hasAllCorrect := false
	eachCell(c, func(label, predicted, count int) {
		columns[predicted] += count
		hasAllCorrect = hasAllCorrect || label == predicted && float64(count) == math.Round(accuracy*float64(tested))
	})

	switch {
	case slices.Contains(columns, tested):
		return []curve.Flaw{{Summary: summary + "all test examples get the same class."}}
	case hasAllCorrect && accuracy <= maxMajority:
		return []curve.Flaw{{Summary: summary + "it gets only one class right."}}
	}
	return nil
}

// eachCell visits the revealed cells of a confusion matrix, which may be nil.
func eachCell(c *curve.Confusion, visit func(label, predicted, count int)) {
	if c == nil {
		return
	}
	for label, row := range c.Counts {
		for predicted, count := range row {
			if count != nil {
				visit(label, predicted, *count)
			}
		}
	}
}
