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
			for _, exact := range []bool{true, false} {
				if !exact && c.Data != "ward" && c.Data != "transplant" {
					continue // some groups there are small
				}
				var all Together
				for _, text := range c.Ask {
					all = append(all, question(t, text, Context{Dictionary: dictionary, Exact: exact}))
				}
				if exact || c.Name != "ward-mixed" {
					c.Check(t, ask(t, all, tables), !exact)
					continue
				}

				// Its models differ by a few patients, so no single study answers both.
				var answers []Answer
				for _, q := range all {
					answers = append(answers, ask(t, Together{q}, tables)...)
				}
				c.Check(t, answers, true)
			}
		})
	}
}
