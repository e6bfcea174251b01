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
	if r.End == curve.Running || p.dp != nil { // a private training has describeHighLoss
		return nil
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

	constant := p.constantOfClasses(r, kept.Tested)
	accuracy := metricOf(kept, metricAccuracy)
	ofScores := math.NaN()
	if figures, known := b.Scores[r.Chosen]; known {
		ofScores = figures.CrossEntropy
	}
	lossIsOfScores := math.Abs(loss-ofScores) <= 0.01*ofScores

	switch kind := p.options.Constant; {
	case kind == constantEntropy, kind == constantScores && lossIsOfScores:
		return append(constant.JudgeLoss(metricLoss, loss), constant.JudgeAccuracy(accuracy, kept.Tested)...)
	case kind == constantUnweighted:
		return append(constant.JudgeLoss("cross-entropy", ofScores), constant.JudgeAccuracy(accuracy, kept.Tested)...)
	case predictsOneClass(r.Confusion, kept.Tested):
		return []curve.Flaw{{Summary: "The result may be no better than a constant prediction: all test examples get the same class."}}
	case kind == constantRanks:
		return nil
	}

	// The program may weight its classes, which costs accuracy, but rarely so much that guessing would do better.
	guessing := curve.Constant{Accuracy: 1 / float64(max(p.Classes, 2)), IsBound: true}
	return guessing.JudgeAccuracy(accuracy, kept.Tested)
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

// constantOfClasses takes the frequencies of the classes from the counts that the disclosure rules have let into a report.
func (p *Plan) constantOfClasses(r curve.Report, tested int) curve.Constant {
	counts := make([]float64, max(p.Classes, 2))
	events, revealed := countEvents(r.Calibration)
	counts[0] = revealed - events
	counts[1] = events

	eachCell(r.Confusion, func(label, _, count int) {
		counts[label] += float64(count)
		revealed += float64(count)
	})
	return curve.ConstantOfClasses(counts, max(float64(tested)-revealed, 0))
}

// predictsOneClass reports whether one column of a confusion matrix has all test examples.
func predictsOneClass(c *curve.Confusion, tested int) bool {
	columns := make([]int, maxClassesInTable)
	eachCell(c, func(_, predicted, count int) { columns[predicted] += count })
	return slices.Contains(columns, tested)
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
