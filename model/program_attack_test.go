package model

import (
	"math"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// SECURITY.md says that the product does not prevent this. One hospital that contributes false updates chooses the weights of the
// next round. With weights so large that every prediction is 0 or 1, the gradient is a sum over the patients on one side of a
// plane. Where the plane moves past one patient, the difference of two rounds is that patient's row. No total looks false.
func TestFalseUpdatesReadAPatient(t *testing.T) {
	task := embedded(t, "synthetic")
	p := newProgram(t, Plan{Task: task, Rounds: 30, SmallestGroup: SmallestGroup})
	hospitals := studySplits(t, task, 0, 1)
	s := must[State](t)(firstSum(t, p, hospitals...))
	liar := hospitals[0]
	others := hospitals[1:]
	read := 0
	var before []float64
	for round := range 30 {
		sum := make([]float64, 1+len(s.Weights)) // of the others: the total without the liar's own part
		for _, h := range others {
			for i, v := range must[[]float64](t)(p.Update(s, h.Train, nil)) {
				sum[i] += v
			}
		}
		if round > 1 && math.Abs(math.Abs(sum[1]-before[1])-1) < 1e-6 { // one prediction has changed
			row := make([]float64, len(p.features))
			for j := range row {
				row[j] = s.Standardiser.Mean[j] + (sum[2+j]-before[2+j])/(sum[1]-before[1])*s.Standardiser.Scale(j)
			}
			if slices.ContainsFunc(others, func(h Split) bool { return hasRow(h.Train, row) }) {
				read++
			}
		}
		before = slices.Clone(sum)
		if s = steered(t, p, s, liar, sum, []float64{-7000 + 120*float64(round), 1600, 1000, 660}); s.Round != round+2 {
			t.Fatalf("round %d does not follow", round+1)
		}
	}
	if read == 0 {
		t.Error("no patient is read: SECURITY.md says otherwise")
	}
}

// steered returns the state after a round in which a hospital steers the weights. Its update moves the first ones to the values
// that it wants, and the rest to 0. The others' updates hardly matter.
func steered(t *testing.T, p *Program, s State, liar Split, sum, weights []float64) State {
	t.Helper()
	own := make([]float64, len(sum))
	own[0] = float64(liar.Train.Rows())
	for i, w := range s.Weights {
		if i < len(weights) {
			w -= weights[i]
		}
		own[1+i] = w * (sum[0] + own[0]) / p.plan.Rate
	}
	step, _ := p.Next(s)
	require.NoError(t, step.Codec.Encode(make([]int64, len(own)), own))
	for i := range sum {
		own[i] += sum[i]
	}
	return must[State](t)(p.Apply(s, own))
}

func hasRow(d *Dataset, read []float64) bool {
	for i := range d.Rows() {
		if slices.EqualFunc(read, d.Row(i), func(a, b float64) bool { return math.Abs(a-b) < 0.01*(1+math.Abs(b)) }) {
			return true
		}
	}
	return false
}
