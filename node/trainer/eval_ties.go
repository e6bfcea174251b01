package trainer

import (
	"math"
	"slices"

	"consilium/model/curve"
)

// A joint AUC has two decimals, so a model that learns slowly has the same one in many epochs, and patience would end its training. A
// new pack therefore has four. The packs of release 0.17.0 let the loss decide, and earlier ones only get a warning.

func (b *Bundle) choosesByAUC(rule curve.Rule) bool {
	return slices.Contains(b.AUCMetrics(), slices.Index(b.Metrics, rule.Metric))
}

func (b *Bundle) hasFineAUC() bool { return b.Loop != nil && b.Loop.FineAUC }

// canBreakTies reports whether a rule chooses by a joint AUC, and there is a loss beside that.
func (b *Bundle) canBreakTies(rule curve.Rule) bool {
	return b.choosesByAUC(rule) && slices.Contains(b.Metrics, metricLoss)
}

func (p *Plan) breaksTies() bool { return p.Loop != nil && p.Loop.BreaksTies && p.canBreakTies(p.Rule) }

// withTieBroken returns the figure by which a model competes. The loss moves an AUC by less than half of its last digit, so it decides
// only between equal ones, and does so wherever figures are compared: for the best model, for the fullest set and for patience.
func (p *Plan) withTieBroken(value float64, point curve.Point) float64 {
	if !p.breaksTies() {
		return value
	}

	penalty := 1.0 // which no loss reaches
	if loss, isMeasured := point.Metrics[metricLoss]; isMeasured {
		penalty = loss / (1 + math.Abs(loss))
	}
	if p.Rule.Least {
		penalty = -penalty
	}
	return value - float64(0.004*penalty) // float64(…) forbids a fused multiply-add
}

// describeTiedStop warns of a training that has stopped on equal AUCs, although its loss was still falling.
func (p *Plan) describeTiedStop(r curve.Report) []string {
	if r.End != curve.Early || p.hasFineAUC() || p.breaksTies() || !p.canBreakTies(p.Rule) {
		return nil
	}

	kept, last := curve.At(r.Points, r.Chosen), curve.At(r.Points, r.Round())
	loss, isMeasured := last.Metrics[metricLoss]
	if !isMeasured || last.Tested != kept.Tested || last.Metrics[p.Rule.Metric] != kept.Metrics[p.Rule.Metric] || loss >= kept.Metrics[metricLoss] {
		return nil
	}
	return []string{"The AUC is rounded to two decimals, and the loss was still falling, so the training may have stopped too early.",
		"Raise patience, or choose the best model by its loss."}
}
