package cohort

import (
	"fmt"
	"slices"
	"strconv"
)

// markNumbers marks the drafted categories whose two levels are numbers, such as 0 and 1. The draft makes a category of any column with two
// values, and only these can be turned back into numbers by --numeric.
func (c *Cohort) markNumbers() {
	isText := func(level string) bool {
		_, err := strconv.ParseFloat(level, 64)
		return err != nil
	}

	for i, v := range c.Dictionary.Variables {
		c.Dictionary.Variables[i].FromNumbers = len(v.Levels) == 2 && !slices.ContainsFunc(v.Levels, isText)
	}
}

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
		case v.AsNumber && (v.Ordered || !v.FromNumbers):
			return fmt.Errorf("--numeric %s: expected a column with two numeric values, but this one is a category", v.Name)
		}
	}

	return nil
}
