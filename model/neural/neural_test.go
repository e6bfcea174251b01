package neural

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/model"
)

func TestGradientsMatchFiniteDifferences(t *testing.T) {
	const rows = 30
	r := rand.New(rand.NewPCG(1, 1))
	x := model.NewMatrix(rows, 4)
	var times, events, classes []float64
	for i := range rows {
		copy(Row(x, i), []float64{1, r.NormFloat64(), r.NormFloat64(), r.NormFloat64()})
		times = append(times, float64(r.IntN(6)))
		events = append(events, float64(r.IntN(2)))
		classes = append(classes, float64(r.IntN(3)))
	}

	for name, c := range map[string]struct {
		outputs int
		loss    Loss
	}{
		"squared error": {1, SquaredError(times)}, "logistic": {1, Logistic(events)},
		"cross-entropy": {3, CrossEntropy(classes)}, "Cox with ties": {1, Cox(times, events)},
	} {
		n := Network{Inputs: 3, Hidden: []int{4, 2}, Outputs: c.outputs, Activation: model.NewActivation("tanh")}
		weights := n.Start(1)
		for i, got := range n.Gradient(weights, x, c.loss) {
			at := func(shift float64) float64 {
				moved := slices.Clone(weights)
				moved[i] += shift
				return c.loss(n.Scores(moved, x))
			}
			if want := (at(1e-5) - at(-1e-5)) / 2e-5; !(math.Abs(got-want) <= 1e-6) {
				t.Errorf("%s: derivative %d is %v, want %v", name, i, got, want)
			}
		}
	}
}
