package trainer

import (
	"math"
	"slices"

	"consilium/model/curve"
)

// byClasses judges a model of more than two classes by its loss, as far as that is known, and by its confusion matrix.
func (j judge) byClasses() verdict {
	kind := j.plan.options.Constant
	accuracy := metricOf(j.kept, metricAccuracy)
	m := marginsOf(j.report.Confusion, j.plan.Classes, j.kept.Tested)
	worst := curve.ConstantOfClasses(m.labels, m.hidden)

	v := j.byMeanOutput()
	if kind == constantEntropy {
		byFrequencies := compareWithBounds(j.kept, m.constantIfHiddenIn(slices.Max), worst)
		if byFrequencies.flaws != nil || v.flaws == nil && byFrequencies.hasPassed {
			v = byFrequencies
		}
	}

	switch kind {
	case constantEntropy, constantUnweighted:
		v.flaws = append(v.flaws, worst.JudgeAccuracy(accuracy, j.kept.Tested)...)
	case "":
		v.flaws = append(v.flaws, j.byGuessing(0)...)
	}
	if v.flaws != nil || v.hasPassed {
		return v
	}

	// If a model predicts one class, the hidden examples are of the rare ones. It is sound if it then has the better cross-entropy.
	v = verdict{m.judgeOneClass(accuracy), m.exceedsChance(accuracy)}
	if v.flaws != nil && kind == constantEntropy && m.constantIfHiddenIn(slices.Min).JudgeLoss(metricLoss, metricOf(j.kept, metricLoss)) == nil {
		return verdict{hasPassed: true}
	}
	return v
}

// margins sums the cells of a confusion matrix that the disclosure rules have let into a report.
type margins struct {
	labels, predictions, correct []float64 // by class
	hidden, tested               float64   // the examples in the other cells, and in all
}

// marginsOf accepts a nil matrix, of which all cells are hidden.
func marginsOf(c *curve.Confusion, classes, tested int) margins {
	m := margins{make([]float64, classes), make([]float64, classes), make([]float64, classes), float64(tested), float64(tested)}
	if c == nil {
		return m
	}

	for label, row := range c.Counts {
		for predicted, cell := range row {
			if cell == nil {
				continue
			}
			count := float64(*cell)
			m.labels[label] += count
			m.predictions[predicted] += count
			m.hidden = max(m.hidden-count, 0)
			if label == predicted {
				m.correct[label] = count
			}
		}
	}
	return m
}

// constantIfHiddenIn returns the figures of predicting the classes' frequencies, if all hidden examples are of the class whose count is
// chosen. The largest class gives the best case.
func (m margins) constantIfHiddenIn(choose func(counts []float64) float64) curve.Constant {
	counts := slices.Clone(m.labels)
	counts[slices.Index(counts, choose(counts))] += m.hidden
	return curve.ConstantOfClasses(counts, 0)
}

// exceedsChance reports whether the accuracy is clearly above that of predictions which are independent of the labels, as in Cohen's
// kappa, wherever the hidden examples are. Unlike the majority's share, that level allows for class weights.
func (m margins) exceedsChance(accuracy float64) bool {
	const minErrors = 2.5

	if math.IsNaN(accuracy) { // the program has no such metric
		accuracy = 0
		for _, count := range m.correct {
			accuracy += count / m.tested
		}
	}

	agreeing := m.hidden * (slices.Max(m.labels) + slices.Max(m.predictions) + m.hidden)
	for class := range m.labels {
		agreeing += m.labels[class] * m.predictions[class]
	}
	chance := min(agreeing/(m.tested*m.tested), 1)
	return accuracy > chance+minErrors*math.Sqrt(chance*(1-chance)/m.tested)
}

// judgeOneClass returns a flaw if one column has all test examples. Hidden cells often leave that open, so it is also a flaw if one cell
// has all correct predictions, unless the other classes are so rare that a sound model may never predict them.
func (m margins) judgeOneClass(accuracy float64) []curve.Flaw {
	const maxMajority = 0.9
	const summary = "The result may be no better than a constant prediction: "

	switch most := slices.Max(m.correct); {
	case slices.Contains(m.predictions, m.tested):
		return []curve.Flaw{{Summary: summary + "all test examples get the same class."}}
	case most > 0 && most == math.Round(accuracy*m.tested) && accuracy <= maxMajority:
		return []curve.Flaw{{Summary: summary + "it gets only one class right."}}
	}
	return nil
}
