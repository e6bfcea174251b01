package trainer

import "testing"

func TestOnlyManyDistantMeansSuggestOtherColumns(t *testing.T) {
	// Every column has a standard deviation of 1, and the first hospital's means are 0.
	hospital := func(name string, count int64, means []float64) scalerInputs {
		in := make(scalerInputs, 1)
		for _, mean := range means {
			in[0].Columns = append(in[0].Columns, ownColumn{Name: name, Count: count, Mean: mean, Variance: 1})
		}
		return in
	}

	for what, c := range map[string]struct {
		name  string
		count int64
		means []float64
		warns bool
	}{
		"two other markers":     {"", 80, []float64{10, -8}, true},
		"other genes":           {"", 80, []float64{4, 0, -5, 1, 4, 2, 7, 0, -4, 1}, true},
		"named columns":         {"age", 80, []float64{10, -8}, false},
		"too few rows":          {"", 5, []float64{10, -8}, false},
		"children":              {"", 80, []float64{-4, -4, -4}, false},
		"children's laboratory": {"", 80, []float64{-4, -4, -4, 1, 2, 30}, false},
		"one other unit":        {"", 80, []float64{30}, false},
		"another scanner":       {"", 80, []float64{2, 2, 2, 2, 2, 2, 2, 2}, false},
	} {
		first := hospital(c.name, 80, make([]float64, len(c.means)))
		if fault := findUnlikeColumns([]scalerInputs{first, nil, hospital(c.name, c.count, c.means)}); (fault != noFinding) != c.warns {
			t.Errorf("%s: the fault is %q, want one: %v", what, fault, c.warns)
		}
	}
}
