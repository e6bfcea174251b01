package cohort

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"consilium/model/disclosure"
	"consilium/node/study"
	"consilium/node/trainer"
)

// NoTables returns hospitals whose programs find their data themselves. 0 stands for four.
func NoTables(hospitals int) *Cohort {
	c := &Cohort{}
	for i := range cmp.Or(hospitals, DefaultHospitals) {
		c.Names = append(c.Names, fmt.Sprintf("hospital-%d", i+1))
	}
	return c
}

// HandTo gives a hospital's rows to a program, with all variables of the dictionary. The seed draws the test patients.
func (c *Cohort) HandTo(cfg *trainer.Config, hospital int, seed uint64) {
	draw := TestDraw{Fraction: study.DefaultTestFraction}
	cfg.SetTable(c.Tables[hospital], c.Variables(), c.TestRows(hospital, seed, draw))
}

// TestDraw says how a seed chooses the test patients of a program.
type TestDraw struct {
	Fraction float64
	Shared   bool // all hospitals draw with one key, as in the runs that releases before 0.9.0 have saved
}

// TestRows marks the rows of a hospital's test patients.
func (c *Cohort) TestRows(hospital int, seed uint64, draw TestDraw) []bool {
	t := c.Tables[hospital]
	key := binary.BigEndian.AppendUint64(nil, seed)

	// A patient is drawn by the hash of the row, or else by an identifier or a position. Only the first differs between hospitals, so
	// the others need a key of the hospital's own.
	if drawnByRow := t.Subjects == nil && t.Patients != nil; !drawnByRow && !draw.Shared {
		key = binary.BigEndian.AppendUint64(key, uint64(hospital))
	}
	return t.TestRows(draw.Fraction, disclosure.Secrets{Key: key})
}

// Variables returns the names of all variables of the dictionary.
func (c *Cohort) Variables() (names []string) {
	for _, v := range c.Dictionary.Variables {
		names = append(names, v.Name)
	}
	return names
}
