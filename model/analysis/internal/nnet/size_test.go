package nnet

import (
	"slices"
	"testing"

	"consilium/model/analysis/internal/design"
	"consilium/model/neural"
)

// Stored studies have weights in these shapes, and members on different releases must agree on them.
func TestReducedLayersNeverChange(t *testing.T) {
	for _, c := range []struct {
		outputs      int
		patients     float64
		hidden, want []int
	}{
		{1, 291, []int{8}, []int{8}},
		{1, 290, []int{8}, []int{7}},
		{1, 75, []int{8}, []int{2}},
		{1, 74, []int{8}, nil},
		{3, 290, []int{8}, []int{6}},
		{1, 300, []int{8, 4}, []int{6, 4}},
		{1, 206, []int{4, 4}, []int{3, 4}},
		{1, 93, []int{8, 4, 2}, []int{2, 2}},
		{1, 92, []int{8, 4, 2}, []int{2}},
	} {
		n := Network{shape: neural.Network{Inputs: 10, Hidden: c.hidden, Outputs: c.outputs}}
		n.Design = &design.Design{}
		if got, _ := n.Reduce(c.patients); !slices.Equal(got, c.want) {
			t.Errorf("%v with %d outputs for %v patients: got %v, want %v", c.hidden, c.outputs, c.patients, got, c.want)
		}
	}
}
