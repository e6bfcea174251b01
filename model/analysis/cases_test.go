package analysis

import (
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
)

// TestAsR: what R computes from the rows of all hospitals comes out of sums over them.
func TestAsR(t *testing.T) {
	long.SkipIfShort(t)

	for _, c := range cases.All(t, "") {
		t.Run(c.Name, func(t *testing.T) {
			dictionary, tables := hospitals(t, c.Data)
			var all Together
			for _, text := range c.Ask {
				all = append(all, question(t, text, Context{Dictionary: dictionary}))
			}
			if c.Data != "ward" && c.Data != "transplant" || c.Name == "ward-mixed" {
				all = all.Unlimited() // some groups are small, or two models differ by a few patients
			}
			c.Check(t, ask(t, all, tables), true)
		})
	}
}
