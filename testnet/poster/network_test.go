package poster

import (
	"context"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model"
)

// newDesign returns a design with a column of ones, and zeros elsewhere.
func newDesign(rows, features int) model.Design {
	var d model.Design
	d.X.Rows = rows
	d.X.Cols = features + 1
	d.X.Stride = features + 1
	d.X.Data = make([]float64, rows*(features+1))
	d.Y = make([]float64, rows)
	for i := range rows {
		d.X.Data[i*d.X.Stride] = 1
	}
	return d
}

// someRows invents rows in [−1, 1] that a line separates, with some exceptions.
func someRows(count int) model.Design {
	d := newDesign(count, 2)
	for i := range count {
		x := d.X.Data[i*3+1 : i*3+3]
		x[0] = math.Sin(float64(7*i + 1))
		x[1] = math.Cos(float64(5 * i))
		if x[0]+x[1]/2+0.3*math.Sin(float64(i*i)) > 0 {
			d.Y[i] = 1
		}
	}
	return d
}

func explode(t *testing.T, e network) *course {
	t.Helper()
	rows := someRows(80)
	run, err := e.train(context.Background(), rows, rows)
	require.NoError(t, err)
	return run
}

func taylor5(t *testing.T) model.Activation {
	t.Helper()
	a, err := model.Approximate(model.ApproximationSettings{
		Function: "sigmoid",
		Method:   "taylor",
		Low:      -4,
		High:     4,
		Degree:   5,
	})
	require.NoError(t, err)
	return a.Polynomial
}

// A step follows the gradient of the squared error, which the test computes by differences.
func TestExplosionTakesTheGradient(t *testing.T) {
	e := network{hidden: []int{3, 2}, activation: model.ExactSigmoid(), rate: 0.5, iterations: 1, seed: 3}
	rows := someRows(20)
	start := newPass(e, rows).weights
	run, err := e.train(context.Background(), rows, rows)
	require.NoError(t, err)
	squared := func(weights []float64) float64 {
		s := newPass(e, rows)
		s.weights = weights
		s.forward(rows)
		sum := 0.0
		for i, y := range rows.Y {
			sum += (s.output(i) - y) * (s.output(i) - y) / 2 / float64(rows.Rows())
		}
		return sum
	}
	for i := range start {
		const h = 1e-5
		up := append([]float64(nil), start...)
		down := append([]float64(nil), start...)
		up[i] += h
		down[i] -= h
		want := start[i] - e.rate*(squared(up)-squared(down))/(2*h)
		if !(math.Abs(run.weights[i]-want) <= 1e-8) {
			t.Errorf("weight %d is %v, not %v", i, run.weights[i], want)
		}
	}
}

// The polynomial explodes, at about the same iteration in fixed point. With clipping it does not, and neither does the sigmoid.
func TestPolynomialsExplode(t *testing.T) {
	free := network{hidden: []int{3}, activation: taylor5(t), interval: 4, rate: 4, iterations: 3000, seed: 3}
	floats := explode(t, free)
	if floats.explodedAt == 0 || floats.leftAt == 0 || floats.leftAt > floats.explodedAt {
		t.Fatalf("left at %d, exploded at %d", floats.leftAt, floats.explodedAt)
	}
	fixed := free
	fixed.fractionBits = 16
	if at := explode(t, fixed).explodedAt; !(math.Abs(float64(at-floats.explodedAt)) <= 0.1*float64(floats.explodedAt)) {
		t.Errorf("fixed point explodes at %d, floats at %d", at, floats.explodedAt)
	}
	clipped := fixed
	clipped.clip = true
	if run := explode(t, clipped); run.explodedAt != 0 || run.maxZ > 4 || run.clipped == 0 {
		t.Errorf("clipped: exploded at %d, largest %v, %d clipped", run.explodedAt, run.maxZ, run.clipped)
	}
	exact := free
	exact.activation = model.ExactSigmoid()
	exact.interval = 0
	if run := explode(t, exact); run.explodedAt != 0 || run.accuracy < 0.8 {
		t.Errorf("the sigmoid exploded at %d, accuracy %v", run.explodedAt, run.accuracy)
	}
}

func TestLookSeesBehindTheGuard(t *testing.T) {
	e := network{hidden: []int{1}, activation: taylor5(t), interval: 4, clip: true, rate: 1, iterations: 1}
	weights := make([]float64, 3+2)
	weights[0] = 100
	if z, _ := e.look(weights, someRows(3)); z != 100 {
		t.Errorf("the largest weighted sum is %v", z)
	}
}

func TestExplosionRefuses(t *testing.T) {
	rows := someRows(4)
	good := network{hidden: []int{2}, activation: model.ExactSigmoid(), rate: 1, iterations: 1}
	for want, change := range map[string]func(*network){
		"0 hidden layers":    func(e *network) { e.hidden = nil },
		"0 iterations":       func(e *network) { e.iterations = 0 },
		"rate 0":             func(e *network) { e.rate = 0 },
		"31 fractional bits": func(e *network) { e.fractionBits = 31 },
		"needs an interval":  func(e *network) { e.clip = true },
	} {
		e := good
		change(&e)
		if _, err := e.train(context.Background(), rows, rows); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if _, err := good.train(context.Background(), rows, model.Design{}); err == nil {
		t.Error("no test rows")
	}
}

func TestBetweenOnesUsesTrainingRowsOnly(t *testing.T) {
	train := &model.Dataset{Features: []string{"a", "b"}, X: []float64{0, 5, 10, 5}, Y: []float64{0, 1}, Binary: true}
	test := &model.Dataset{Features: train.Features, X: []float64{5, 7, 40, 5}, Y: []float64{1, 0}, Binary: true}
	a, b := scaleToUnitRange(train, test)
	want := [][]float64{{1, -1, 0, 1, 1, 0}, {1, 0, 0, 1, 1, 0}}
	for i, d := range []model.Design{a, b} {
		for j, v := range d.X.Data {
			if v != want[i][j] {
				t.Errorf("%v, want %v", d.X.Data, want[i])
				break
			}
		}
	}
}
