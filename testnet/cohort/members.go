package cohort

import (
	"cmp"
	"fmt"
)

// NoTables returns hospitals whose programs find their data themselves. 0 stands for four.
func NoTables(hospitals int) *Cohort {
	c := &Cohort{}
	for i := range cmp.Or(hospitals, DefaultHospitals) {
		c.Names = append(c.Names, fmt.Sprintf("hospital-%d", i+1))
	}
	return c
}

// Variables returns the names of all variables of the dictionary.
func (c *Cohort) Variables() (names []string) {
	for _, v := range c.Dictionary.Variables {
		names = append(names, v.Name)
	}
	return names
}
