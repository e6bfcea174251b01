package cohort

import (
	"fmt"
	"math"
	"testing"

	"consilium/internal/require"
	"consilium/model/table"
)

// The levels of a factor in R or pandas replace what a draft has guessed, of texts and of numbers.
func TestSetLevels(t *testing.T) {
	rows := &table.Table{Rows: 3, Columns: map[string][]float64{"pain": {0, 1, 2}, "race": {3, math.NaN(), 1}}}
	c := &Cohort{Tables: []*table.Table{rows}, Dictionary: &table.Dictionary{Variables: []table.Variable{
		{Name: "pain", Levels: []string{"mild", "none", "severe"}}, {Name: "race", Range: [2]float64{0, 5}, Step: 1},
	}}}

	require.NoError(t, c.SetLevels([]string{`pain=["none", "mild", "severe"]`, `race=["1", "2", "3"]`, `other=["a", "b"]`}))
	if got := fmt.Sprint(rows.Columns, c.Dictionary.Find("race").Levels); got != "map[pain:[1 0 2] race:[2 NaN 0]] [1 2 3]" {
		t.Error(got)
	}

	for _, wrong := range []string{"pain", `pain=["none"]`, `pain=["none", "none"]`, `pain=["none", "mild"]`} {
		if c.SetLevels([]string{wrong}) == nil {
			t.Errorf("%s is accepted", wrong)
		}
	}
}

// R hands over the levels of every factor, also of one that only groups rows in (1 | subject).
func TestSetLevelsKeepsIdentifiers(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{{Name: "subject", Identifier: true}}}
	c := &Cohort{Dictionary: d, Tables: []*table.Table{{Dictionary: d, Rows: 2, Columns: map[string][]float64{"subject": {0, 1}}}}}

	require.NoError(t, c.SetLevels([]string{`subject=["308", "309"]`}))
	if !d.Find("subject").Identifier {
		t.Error("subject is no identifier any more")
	}
}
