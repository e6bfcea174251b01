package footprint

import (
	"testing"

	"consilium/node/study/defaults"
	"consilium/node/trainer"
)

func layer(shape ...int) []trainer.Tensor { return []trainer.Tensor{{DType: "F32", Shape: shape}} }

func TestThePrivateRateSuitsTheInputs(t *testing.T) {
	age := []string{"age"}
	for name, c := range map[string]struct {
		bundle trainer.Bundle
		want   float64
	}{
		"scaled by range": {trainer.Bundle{Tensors: layer(32, 6), Inputs: age}, 0.1},
		"standardised":    {trainer.Bundle{Tensors: layer(32, 6), Inputs: age, Pooled: age}, 0.03},
		"a Dataset":       {trainer.Bundle{Tensors: layer(32, 6)}, 0.03},
		"a linear probe":  {trainer.Bundle{Tensors: layer(1, 384)}, 0.01},
		"a frozen body":   {trainer.Bundle{Tensors: layer(1, 16), Inputs: age, Fixed: "hash"}, 0.01},
		"a CNN":           {trainer.Bundle{Tensors: layer(8, 1, 3, 3), Inputs: []string{"image"}}, 0.01},
	} {
		if got := defaults.Rate(Model(&c.bundle), 0); got != c.want {
			t.Errorf("%s: the rate is %v, want %v", name, got, c.want)
		}
	}
}

func TestMemoryIsALittleAboveWhatNodesWereMeasuredToNeed(t *testing.T) {
	for measured, b := range map[int64]trainer.Bundle{
		4.4e9: {Tensors: layer(100e6)},
		1.4e9: {Tensors: layer(4610), Local: []trainer.Tensor{{Kind: "fixed", Shape: []int{75e6}}}},
	} {
		if got := Memory(&b); got < measured || got > measured*3/2 {
			t.Errorf("the estimate is %d bytes, and %d were measured", got, measured)
		}
	}
}
