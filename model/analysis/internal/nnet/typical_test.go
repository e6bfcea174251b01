package nnet

import (
	"slices"
	"testing"
)

func TestRoundMean(t *testing.T) {
	for _, c := range []struct{ mean, sd, step, want float64 }{
		{27.34, 4, 0.1, 27},
		{27.34, 0.4, 0, 27.3},
		{-63.2, 12, 1, -60},
		{0.7, 0.46, 1, 1},
		{133, 8, 5, 135},
		{41, 20, 3, 39},
	} {
		if got := roundMean(c.mean, c.sd, c.step); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestCommonestLevel(t *testing.T) {
	for _, c := range []struct{ shares, want []float64 }{
		{[]float64{0.3, 0.3}, []float64{0, 0}},
		{[]float64{0.3, 0.4}, []float64{0, 1}},
		{[]float64{0.4, 0.4 + 1e-12}, []float64{1, 0}},
		{[]float64{0.5 + 1e-12}, []float64{0}},
	} {
		if got := commonestLevel(c.shares, 100); !slices.Equal(got, c.want) {
			t.Errorf("%v: got %v, want %v", c.shares, got, c.want)
		}
	}
}
