// Package batchnorm describes the BatchNorm layers of a program that normalise by the statistics of all hospitals.
//
// Each layer has four moving averages for each channel, followed by one value of evidence that the hospitals differ. The layer is joint
// once that is positive. The nodes only average these values; _fit/joint_norm.py in the Python library has the method.
package batchnorm

import (
	"errors"
	"slices"
)

// MinRounds is the length of a training below which the averages have too little time to help much.
const MinRounds = 80

const (
	maxLayers   = 2000
	maxChannels = 1 << 22 // of all layers
)

// Layers is the table [joint_norms] of a packed program. Everything else in the pack is as it would be without that table.
type Layers struct {
	Channels []int `toml:"channels" json:"channels"`
	// Otherwise is the warning that applies wherever the layers cannot be joint.
	Otherwise string `toml:"otherwise" json:"otherwise"`
}

// Check refuses sizes that no model has. l may be nil.
func (l *Layers) Check() error {
	if l == nil {
		return nil
	}

	isOutOfRange := func(channels int) bool { return channels < 1 || channels > maxChannels }
	if len(l.Channels) == 0 || len(l.Channels) > maxLayers || slices.ContainsFunc(l.Channels, isOutOfRange) || l.Size() > 4*maxChannels {
		return errors.New(`[joint_norms] has too many layers or channels, or a layer without any: pack the program again, with norm="local"`)
	}
	return nil
}

// Sizes returns the number of values of each layer.
func (l *Layers) Sizes() []int {
	sizes := make([]int, len(l.Channels))
	for i, channels := range l.Channels {
		sizes[i] = 4*channels + 1
	}
	return sizes
}

// Size returns the number of values of all layers.
func (l *Layers) Size() (n int) {
	for _, size := range l.Sizes() {
		n += size
	}
	return n
}

// CountJoint returns how many layers have become joint, given a function that returns each value.
func (l *Layers) CountJoint(value func(i int) float64) (joint int) {
	end := 0
	for _, size := range l.Sizes() {
		if end += size; value(end-1) > 0 {
			joint++
		}
	}
	return joint
}
