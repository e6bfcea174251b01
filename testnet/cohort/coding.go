package cohort

import (
	"fmt"
	"slices"
)

// SetCoding applies --ordered and --numeric of `demo`, with which the R client passes on the types of a data frame's columns. Regressions
// then code the variables as R does: ordered ones by polynomial contrasts, and columns of two numbers by these numbers. As in
// [Cohort.SetLevels], variables that the draft has left out and identifiers are passed over.
func (c *Cohort) SetCoding(ordered, numeric []string) error {
	for i := range c.Dictionary.Variables {
		v := &c.Dictionary.Variables[i]
		if v.Identifier {
			continue
		}

		v.Ordered = slices.Contains(ordered, v.Name)
		v.AsNumber = slices.Contains(numeric, v.Name) && v.Levels != nil
		switch {
		case v.Ordered && (v.Levels == nil || v.Guessed):
			return fmt.Errorf("--ordered %s: list its levels in their order with --levels", v.Name)
		case v.AsNumber && (v.Ordered || !v.HasTwoNumbers()):
			return fmt.Errorf("--numeric %s: expected a column with two numeric values, but this one is a category", v.Name)
		}
	}

	return nil
}
