package table

import (
	"fmt"
	"testing"
)

func TestAPrivateModelAsksOnlyAboutHeapsThatItMayMiss(t *testing.T) {
	const dictionary = "[variable]\nx = { range = [-4294967296, 4294967296], magnitude = 100 }"
	pressure := around(120, 0.12)

	for name, c := range map[string]struct {
		rows  int
		rho   float64
		value func(row int) float64
		want  string
	}{
		"frequent zeros":           {rows: 1000, value: every(6, 0, pressure)},
		"2 % zeros":                {rows: 1000, value: every(50, 0, pressure), want: "is 0 in 20 rows"},
		"2 % of a large hospital":  {rows: 10000, value: every(50, 0, pressure), want: "is 0 in 200 rows"},
		"few patients":             {rows: 120, value: every(6, 0, pressure), want: "is 0 in 20 rows"},
		"much noise":               {rows: 1000, rho: 0.008, value: every(6, 0, pressure), want: "is 0 in 167 rows"},
		"stray zeros":              {rows: 1000, value: every(150, 0, pressure)},
		"zeros beside the others":  {rows: 1000, value: every(50, 0, func(row int) float64 { return float64(1 + row%150) })},
		"a far code":               {rows: 1000, value: every(50, 999, pressure)},
		"a negative code":          {rows: 1000, value: every(50, -9, pressure)},
		"a code that is no gap":    {rows: 1000, value: every(50, 9.9, pressure), want: "is 9.9 in 20 rows"},
		"-1 beside a score":        {rows: 1000, value: every(30, -1, func(row int) float64 { return float64(min(5, 1+row%9)) })},
		"an ordinary 99":           {rows: 1000, value: every(50, 99, pressure)},
		"a hospital of zeros":      {rows: 200, value: every(1, 0, nil)},
		"a small one":              {rows: 30, value: every(1, 0, nil), want: "is 0 in 30 rows"},
		"a small one with far 999": {rows: 30, value: every(1, 999, nil)},
	} {
		t.Run(name, func(t *testing.T) {
			options := privateRead
			options.Rho = c.rho
			rows := invent("age,x", c.rows, func(row int) string { return fmt.Sprint(20+row%60, ",", c.value(row)) })
			requireDoubt(t, dictionary, "", options, rows, c.want)
		})
	}
}

func TestAHeapCountsPatientsAndNotRows(t *testing.T) {
	rows := invent("patient_id,x", 1000, func(row int) string { return fmt.Sprint(row/10, ",", every(6, 0, around(120, 0.12))(row)) })
	requireDoubt(t, "[variable]\nx = { range = [0, 300] }", `row = "all"`, privateRead, rows, "is 0 in 167 rows")
}

func TestAPrivateOutcomeKeepsItsDoubts(t *testing.T) {
	options := Options{Tolerance: &Tolerance{IsPrivate: true, Outcome: []string{"x"}}}
	requireDoubt(t, "[variable]\nx = { range = [0, 5000] }", "", options, tableOf(every(3, 999, around(240, 0.18))), "is 999 in 67 rows")
}

func TestAPrivateModelTakesTheseInputsAsTheyCome(t *testing.T) {
	for name, c := range map[string]struct{ variable, header, cells string }{
		"yes or empty":      {"x = { levels = ['no', 'yes'] }", "x", "yes||"},
		"a further stage":   {"x = { levels = ['I', 'II', 'III'] }", "x", "I|II|III|IV"},
		"numbered centres":  {"centre = { levels = ['1', '2'] }", "centre", "2|3"},
		"no centre":         {"centre = { levels = ['a', 'b'] }", "other", "1"},
		"no patient number": {"subject_no = { range = [0, 1000] }", "other", "1"},
		"ambiguous numbers": {"centre_no = { range = [0, 9000] }", "centre_no", `"2,454"`},
	} {
		t.Run(name, func(t *testing.T) {
			rows := invent("age,"+c.header, 200, func(row int) string { return "50," + inTurn(c.cells)(row) })
			requireDoubt(t, "[variable]\n"+c.variable, "", privateRead, rows, "")
		})
	}
}
