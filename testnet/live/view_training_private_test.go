package live

import (
	"fmt"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/model/privacy"
)

func TestAPrivateModelHasItsResultInPlaceOfACurve(t *testing.T) {
	r := curve.Report{Estimated: []string{"loss"}, Chosen: 1, Privacy: &privacy.Guarantee{Epsilon: 3, Delta: 1e-5}}
	r.Points = []curve.Point{{Round: 1, Metrics: map[string]float64{"loss": 0.47}}}
	running, err := newTrainingView(&r, false)
	require.NoError(t, err)
	expectAll(t, fmt.Sprintf("%+v", running), "IsEstimated:true", "epsilon = 3, delta = 0.00001", "after the last round")

	r.End = curve.Finished
	r.AUC = []curve.AUC{{Metric: "auc", Estimate: 0.76, Interval: [2]float64{0.71, 0.83}}}
	finished, err := newTrainingView(&r, false)
	require.NoError(t, err)
	expectAll(t, fmt.Sprintf("%+v", finished), "Legend:[] ", "0.76 (95 % interval 0.71 to 0.83)", "0.470", "corrected for overfitting")
}
