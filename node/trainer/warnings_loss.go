package trainer

import (
	"math"

	"consilium/model/curve"
)

// byLoss compares the program's own loss with that of the mean outcome, and with that of the model's mean output. The first exposes a
// model with a wrong offset, but is the best constant only under a squared error.
func (j judge) byLoss() verdict {
	var v verdict
	if b := j.state.baseline(); b.Loss != nil {
		v = j.compareLoss(j.kept, *b.Loss, b.Tested)
	}
	if v.flaws == nil && j.plan.options.MeanOutput > 0 {
		return j.byMeanOutput()
	}
	return v
}

func (j judge) byMeanOutput() verdict {
	judged := j.state.meanOutputs().Judged
	if judged == nil {
		return verdict{}
	}

	// The mean output may be an earlier model's, and a poor constant. Beating it shows something only if that model did so too.
	v := j.compareLoss(j.kept, judged.Loss, judged.Tested)
	v.hasPassed = v.hasPassed && j.compareLoss(curve.At(j.report.Points, judged.Round), judged.Loss, judged.Tested).hasPassed
	return v
}

// compareLoss compares a model's loss with the one that the program has measured for a constant, on so many examples.
func (j judge) compareLoss(model curve.Point, ofConstant float64, tested int) verdict {
	constant := curve.Constant{Loss: ofConstant, Tested: tested, HasOffset: j.plan.hasRawOutcome() || ofConstant < 0}
	if tested == model.Tested {
		return compareWithBounds(model, constant, constant)
	}
	return compareWithBounds(model, constant.OnEasierExamples(), constant.OnOtherExamples())
}

// compareWithBounds compares a model's loss with that of a constant which lies between the best and the worst case.
func compareWithBounds(model curve.Point, best, worst curve.Constant) verdict {
	loss := metricOf(model, metricLoss)
	return verdict{worst.JudgeLoss(metricLoss, loss), !math.IsNaN(loss) && best.JudgeLoss(metricLoss, loss) == nil}
}
