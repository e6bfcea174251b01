package footprint

import (
	"slices"

	"consilium/node/study/defaults"
	"consilium/node/trainer"
)

// maxColumns is the widest first layer that is taken to read a few columns of a table.
const maxColumns = 32

// Model describes a program's model for the choice of defaults.
func Model(b *trainer.Bundle) defaults.Model {
	m := defaults.Model{Weights: b.Size(), HasRate: b.Loop != nil && b.Loop.Groups != nil}
	first := slices.IndexFunc(b.Tensors, func(t trainer.Tensor) bool { return t.IsWeight() && len(t.Shape) > 1 })
	isWide := first >= 0 && (len(b.Tensors[first].Shape) > 2 || b.Tensors[first].Shape[1] > maxColumns)
	isPooled := func(input string) bool { return slices.Contains(b.Pooled, input) }

	switch {
	case isWide || b.Fixed != "":
		m.Inputs = defaults.Features
	case len(b.Inputs) == 0 || slices.ContainsFunc(b.Inputs, isPooled):
		m.Inputs = defaults.Columns
	default:
		m.Inputs = defaults.ScaledColumns
	}
	return m
}
