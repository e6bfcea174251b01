package trainer

import (
	"errors"
	"slices"
)

// This file describes the BatchNorm layers of a program that normalise by the statistics of all hospitals.
//
// Each layer has four moving averages for each channel, followed by one value of evidence that the hospitals differ. The layer is joint
// once that is positive. The nodes only average these values; _fit/joint_norm.py in the Python library has the method.

// minNormRounds is the length of a training below which the averages have too little time to help much.
const minNormRounds = 80

// normControl is κ of a new pack: the part of a batch's deviation from its hospital's averages that a joint layer adds to the joint ones. With 0
// a training can diverge under SGD. But that part also hides a change in the differences between the hospitals until their averages have
// followed it, and with this delay a narrow U-Net oscillates from 0.25 on.
const normControl = 0.15

const (
	maxLayers   = 2000
	maxChannels = 1 << 22 // of all layers
)

// jointNorms is the table [joint_norms] of a packed program. Everything else in the pack is as it would be without that table.
type jointNorms struct {
	Channels []int `toml:"channels" json:"channels"`
	// Otherwise is the warning that applies wherever the layers cannot be joint.
	Otherwise string `toml:"otherwise" json:"otherwise"`
	// OfInputs says that no weight acts on the inputs of any layer. Their moments then stay the same throughout the training, so that
	// the averages settle under any optimiser, and a script need not ask for them.
	OfInputs bool `toml:"of_inputs,omitempty" json:"of_inputs"`
	// Control is 0 in a pack of release 0.16.0, whose κ is 0.4.
	Control float64 `toml:"control,omitzero" json:"-"`
}

// Check refuses sizes that no model has. l may be nil.
func (l *jointNorms) Check() error {
	if l == nil {
		return nil
	}
	if !(l.Control >= 0 && l.Control <= 1) {
		return errors.New("control in [joint_norms] must be from 0 to 1: pack the program again")
	}

	isOutOfRange := func(channels int) bool { return channels < 1 || channels > maxChannels }
	if len(l.Channels) == 0 || len(l.Channels) > maxLayers || slices.ContainsFunc(l.Channels, isOutOfRange) || l.Size() > 4*maxChannels {
		return errors.New(`[joint_norms] has too many layers or channels, or a layer without any: pack the program again, with norm="local"`)
	}
	return nil
}

// Sizes returns the number of values of each layer.
func (l *jointNorms) Sizes() []int {
	sizes := make([]int, len(l.Channels))
	for i, channels := range l.Channels {
		sizes[i] = 4*channels + 1
	}
	return sizes
}

// Size returns the number of values of all layers.
func (l *jointNorms) Size() (n int) {
	for _, size := range l.Sizes() {
		n += size
	}
	return n
}

// CountJoint returns how many layers have become joint, given a function that returns each value.
func (l *jointNorms) CountJoint(value func(i int) float64) (joint int) {
	end := 0
	for _, size := range l.Sizes() {
		if end += size; value(end-1) > 0 {
			joint++
		}
	}
	return joint
}
