package poster

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
	"consilium/model"
)

func TestPosterSplit(t *testing.T) {
	test, hospitals := posterSplit()
	if test[0] != 230 || hospitals[0][0] != 287 || len(test) != 50 || len(hospitals[2]) != 130 {
		t.Fatalf("%v %v", test, hospitals)
	}
	data, err := os.ReadFile(filepath.Join(realdata.Of(t, "diabetes442"), "split-seed42.json"))
	if err != nil {
		t.Skip("no copy of the split to compare with")
	}
	var want struct {
		Test      []int
		Hospitals [3][]int
	}
	require.NoError(t, json.Unmarshal(data, &want))
	if !slices.Equal(test, want.Test) || !slices.Equal(hospitals[0], want.Hospitals[0]) ||
		!slices.Equal(hospitals[1], want.Hospitals[1]) || !slices.Equal(hospitals[2], want.Hospitals[2]) {
		t.Fatal("another split")
	}
}

// The test computes the poster's tables 1.0 and 2.0 in plain arithmetic, and what they would be if hospital 1 counted once.
func TestContinuedInTheClear(t *testing.T) {
	task, _ := model.Embedded("diabetes442")
	d, _, err := task.ReadTableFile(filepath.Join(realdata.Of(t, "diabetes442"), "diabetes442.csv"))
	require.NoError(t, err)
	z := unitScales(d)
	testRows, hospitals := posterSplit()
	for _, c := range []struct {
		rate  float64
		steps int
		twice bool
		want  [3]float64
	}{
		{0.01, 100, true, [3]float64{39.83, 121.00, -49.57}},
		{0.001, 100, true, [3]float64{302.45, 315.17, 297.71}},
		{0.001, 50, true, [3]float64{184.60, 187.08, 184.09}},
		{0.001, 200, true, [3]float64{392.35, 431.26, 379.25}},
		{0.001, 100, false, [3]float64{234.09, 244.02, 229.73}},
		{0.01, 100, false, [3]float64{38.51, 109.61, -41.62}},
	} {
		training := continued{rate: c.rate, steps: c.steps, features: 10}
		require.NoError(t, training.validate())
		var rows []model.Design
		for _, own := range hospitals {
			rows = append(rows, z.Design(d.Select(own)))
		}
		alone, state, err := training.inTheClear(rows, c.twice)
		require.NoError(t, err)
		test := z.Design(d.Select(testRows))
		for i := range rows {
			got := training.errorOf(alone[i], test) - training.errorOf(training.weights(alone[i], state), test)
			if !(math.Abs(got-c.want[i]) <= 0.006) {
				t.Errorf("η %v, %d steps, hospital %d: %.3f, want %.2f", c.rate, c.steps, i+1, got, c.want[i])
			}
		}
	}
}
