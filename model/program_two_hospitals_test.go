package model

import (
	"errors"
	"math"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// TestUpdateOfTwo checks what a hospital learns from the sum: the other one's part. That shows where columns are and how far they
// spread, and hardly changes with one patient.
func TestUpdateOfTwo(t *testing.T) {
	task := embedded(t, "synthetic")
	splits := studySplits(t, task, 0, 3)[:2]
	p := newProgram(t, Plan{Task: task, Hospitals: 2, SmallestGroup: SmallestGroup}).Unlimited()
	var sum []float64
	for _, s := range splits {
		update, err := p.UpdateOfTwo(s.Train)
		require.NoError(t, err)
		d := len(p.features)
		if exact := standardiseUpdate(p.intervals, s.Train); slices.ContainsFunc(exact[1:],
			func(v float64) bool { return v != math.Trunc(v) && slices.Contains(update[1:], v) }) {
			t.Error("an exact sum is in it")
		}
		if rest := update[1+2*d:]; !(slices.Max(rest) <= 0) {
			t.Errorf("counts of patients are in it: %v", rest)
		}
		without, err := p.UpdateOfTwo(s.Train.Select(seq(1, s.Train.Rows())))
		require.NoError(t, err)
		moved := 0
		for j := range 2 * d {
			if math.Abs(without[1+j]/without[0]-update[1+j]/update[0]) > 1e-12 {
				moved++
			}
		}
		if moved > d/2 {
			t.Errorf("%d of %d numbers change with one patient", moved, 2*d)
		}
		if sum == nil {
			sum = make([]float64, len(update))
		}
		for i, v := range update {
			sum[i] += v
		}
	}
	state, err := p.Unlimited().Apply(p.Start(), sum)
	require.NoError(t, err)
	exact, _ := standardiseApply(p.intervals, standardiseUpdate(p.intervals, pooledTrain(t, splits)), 0)
	for j, sd := range exact.SD {
		if off := math.Abs(state.Standardiser.Mean[j]-exact.Mean[j]) / exact.Scale(j); !(off <= 0.25) ||
			!(math.Abs(state.Standardiser.Scale(j)/sd-1) <= 0.2) {
			t.Errorf("%s: mean %v and spread %v, exactly %v and %v", p.features[j], state.Standardiser.Mean[j], state.Standardiser.SD[j],
				exact.Mean[j], sd)
		}
	}
}

// A hospital that has a group of 1 to 9 patients contributes nothing, whatever the other has.
func TestSmallGroupsOfTwo(t *testing.T) {
	p := newProgram(t, Plan{Task: parseSmall(t), Hospitals: 2, SmallestGroup: SmallestGroup})
	for count := range 12 {
		_, err := p.UpdateOfTwo(askedOf(p.Plan().Task, 40, func(i int, row []float64, _ *float64) {
			row[1] = 1
			row[2] = 0
			if i < count {
				row[1] = 0
				row[2] = 1
			}
		}))
		if rare := (*RareError)(nil); (err != nil) != (count > 0 && count < 10) || errors.As(err, &rare) {
			t.Errorf("%d patients: %v", count, err)
		}
	}
}

func seq(from, to int) (list []int) {
	for i := from; i < to; i++ {
		list = append(list, i)
	}
	return list
}
