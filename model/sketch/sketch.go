// Package sketch holds what the deprecated column sketches of packages disclosure and store have in common, so that a node's store
// imports no model.
package sketch

import "errors"

// Dimensions is the length of a sketch.
const Dimensions = 256

// Prime is the order of the field of the sketches.
const Prime = 1<<42 - 11

// Number selects a patient's random vector.
type Number uint64

// Check returns an error if an entry of a sketch is not an element of the field.
func Check(s [Dimensions]uint64) error {
	for _, x := range s {
		if x >= Prime {
			return errors.New("a number is too large for the sum of a column")
		}
	}
	return nil
}
