package trainer

import (
	"fmt"
	"testing"

	"consilium/model/curve"
)

func TestAGainThatDidNotLastIsWarnedOf(t *testing.T) {
	const relapsed = "did not last"

	for last, want := range map[float64]string{3.5: "", 4: relapsed} {
		r, _ := absoluteError{[]float64{7, 3.2, 3.4, last}, []float64{0, 3, 3, 3}, 0, 4}.play(t)
		wantFlaw(t, fmt.Sprint("last loss ", last), r, want)
	}

	// Overconfidence spoils the loss, but not the ranks.
	for last, want := range map[float64]string{20: "", -0.1: relapsed} {
		f := newJudged(t, constantEntropy, "loss", "accuracy", "auc")
		f.plan.Rule = curve.Rule{Metric: "loss", Least: true}
		r := f.finish(func(s state, k int) *update {
			slope := []float64{0, 1, last}[min(s.modelRound(), 2)]
			return scoredPatients(k, 100, -1, 1, func(x float64) float64 { return slope * x })
		})
		wantFlaw(t, fmt.Sprint("last slope ", last), r, want)
	}
}
