package nnet

import (
	"math"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/curve"
)

// findFlaws returns the signs that a finished training is useless. glance is that of its answer.
func (n Network) findFlaws(state engine.State, glance map[string]result.Number) []curve.Flaw {
	flaws := n.compareWithConstant(state, glance)
	if state[keyUnlearned] != nil {
		flaws = append(flaws, curve.Flaw{Summary: "A hospital was away for too long, so the model can be far from that of all patients together."})
	}
	return flaws
}

// compareWithConstant judges the chosen network by sums that the training has anyway.
func (n Network) compareWithConstant(state engine.State, glance map[string]result.Number) []curve.Flaw {
	kept := n.describeRound(state, n.chosenRecord(state))
	if len(kept.Metrics) == 0 || n.IsPrivate {
		return nil
	}

	switch {
	case n.Linear:
		return n.judgeSquaredError(state, kept)
	case n.time != nil:
		return n.judgeSurvival(state, kept)
	}

	if scores, ok := n.scoresOf(state, glance); ok {
		scores.Advice = n.adviseOnWrongRisks(state)
		return scores.Judge()
	}

	constant := n.constantClassifier(state, kept.Tested)
	flaws := append(constant.JudgeLoss(metricLoss, kept.Metrics[metricLoss]), constant.JudgeAccuracy(kept.Metrics[metricAccuracy], kept.Tested)...)
	if auc := aucOf(glance, state); flaws == nil && auc.Estimate > 0 {
		return auc.Judge()
	}
	return flaws
}

// adviseOnWrongRisks returns nil for a training that may have stepped too far or stopped too soon. Any other has fitted its training
// patients, so it is wrong only on new ones.
func (n Network) adviseOnWrongRisks(state engine.State) []string {
	if !n.usesLBFGS && n.convergenceWarning(state) != "" && !n.testLossRises(state) {
		return nil
	}
	return []string{"It has probably overfitted its training patients: take fewer inputs (--without), or a larger decay (--decay)."}
}

// explainUnjudged returns the line for a network that compareWithConstant cannot judge, or nil.
func (n Network) explainUnjudged(state engine.State, glance map[string]result.Number) []string {
	switch kept := n.describeRound(state, n.chosenRecord(state)); {
	case n.IsPrivate:
		return []string{curve.NotCompared + " With differential privacy, its figures are too noisy for that."}
	case len(kept.Metrics) == 0:
		return []string{curve.NotCompared + " That needs test patients."}
	}

	if scores, ok := n.scoresOf(state, glance); ok && scores.Judge() == nil && scores.IsUndecided() {
		return []string{curve.NotCompared + " " + curve.TooFewExamples}
	}
	return nil
}

// scoresOf reports false unless the outcome is binary, and its groups of scores count enough test patients with and without it.
func (n Network) scoresOf(state engine.State, glance map[string]result.Number) (curve.Scores, bool) {
	kept := n.describeRound(state, n.chosenRecord(state))
	groups, _ := fit.ScoreGroups(n.ranks(state), state)

	var events, patients int
	for _, g := range groups {
		events += g.Events
		patients += g.Examples
	}
	scores := curve.Scores{AUC: aucOf(glance, state), Groups: groups, CrossEntropy: kept.Metrics[metricLoss]}
	return scores, patients == kept.Tested && min(events, patients-events) >= result.MinCount
}

// judgeSquaredError compares with the variance of the test outcomes, and so finds an R² near 0 or below.
func (n Network) judgeSquaredError(state engine.State, kept curve.Point) []curve.Flaw {
	tested, complete := testSumsOf(state)
	if !complete {
		return nil
	}

	scales := n.scales(state)
	_, sd := meanAndSD(tested.total, tested.squares, tested.patients)
	sd *= scales[len(scales)-1].Spread

	constant := curve.Constant{Loss: sd * sd, Tested: kept.Tested}
	if int(tested.patients) != kept.Tested {
		constant = constant.OnOtherExamples()
	}
	return constant.JudgeLoss(metricMSE, kept.Metrics[metricMSE])
}

func (n Network) judgeSurvival(state engine.State, kept curve.Point) []curve.Flaw {
	if kept.Metrics[metricConcordance] <= 0.5 {
		return curve.AUC{Metric: metricConcordance, Estimate: kept.Metrics[metricConcordance]}.Judge()
	}

	// Most of a partial likelihood is fixed by the sizes of the risk sets, so even a slight gain is no tie.
	if constant, ok := n.untrainedConstant(state, kept.Tested); ok && kept.Metrics[metricLoss] >= constant.Loss {
		return constant.JudgeLoss(metricLoss, kept.Metrics[metricLoss])
	}
	return nil
}

// untrainedConstant returns the figures of round 0 on so many test patients. It reports false unless that model had only biases.
func (n Network) untrainedConstant(state engine.State, tested int) (c curve.Constant, ok bool) {
	first := curve.At(n.points(state), 0)
	c = curve.Constant{Loss: first.Metrics[metricLoss], Accuracy: first.Metrics[metricAccuracy]}
	c.IsBound = n.time == nil // its accuracy would be a count of patients, however small
	return c, len(n.shape.Hidden) == 0 && !n.redraws && first.Tested == tested
}

// constantClassifier returns the figures of a constant where the groups of scores do not count the classes.
func (n Network) constantClassifier(state engine.State, tested int) curve.Constant {
	if constant, ok := n.untrainedConstant(state, tested); ok {
		return constant
	}
	if state[keyClasses] == nil {
		return curve.ConstantOfClasses(make([]float64, max(2, len(n.classes()))), float64(tested))
	}
	return constantOfTrainingSet(state[keyClasses], tested)
}

// constantOfTrainingSet estimates a constant's test figures from the classes of the training patients. It allows two standard errors
// for the difference between the two samples.
func constantOfTrainingSet(classes []float64, tested int) curve.Constant {
	c := curve.ConstantOfClasses(classes, 0)
	trained := num.Sum(classes)

	variance := 0.0 // of a patient's loss
	for _, count := range classes {
		if share := count / trained; share > 0 {
			deviation := -math.Log(share) - c.Loss
			variance += share * deviation * deviation
		}
	}

	margin := func(variance float64) float64 { return 2 * math.Sqrt(variance/trained+variance/float64(tested)) }
	return curve.Constant{Loss: c.Loss + margin(variance), Accuracy: c.Accuracy - margin(c.Accuracy*(1-c.Accuracy)), IsBound: true}
}
