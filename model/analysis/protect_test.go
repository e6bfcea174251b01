package analysis

import (
	"fmt"
	"testing"
)

func TestProtected(t *testing.T) {
	for _, c := range []struct{ counts, want string }{
		{"[[144 50] [267 459]]", "[[144 50] [267 459]]"},
		{"[[3 50] [267 459]]", "[[<5 …] [… …]]"},
		{"[[3 50 60] [20 30 40] [70 80 90]]", "[[<5 … 60] [… … 40] [70 80 90]]"},
		{"[[3 4 60] [20 0 40] [70 80 90]]", "[[<5 <5 60] [… <5 40] [70 80 90]]"},
	} {
		counts := parseCounts(c.counts)
		a := Answer{Counts: counts, Expected: [][]Number{{1}}}
		got := a.Protected()
		if fmt.Sprint(got.Counts) != c.want || fmt.Sprint(counts) != c.counts {
			t.Errorf("%s is shown as %v, want %s", c.counts, got.Counts, c.want)
		}
		if (got.Expected == nil) != (c.counts != c.want) {
			t.Errorf("%s: sums of rows and columns are shown beside hidden counts", c.counts)
		}
	}
}

func parseCounts(text string) (rows [][]Count) {
	var row []Count
	n := Count(0)
	digits := false
	for _, r := range text {
		switch {
		case r >= '0' && r <= '9':
			n = 10*n + Count(r-'0')
			digits = true
			continue
		case digits:
			row = append(row, n)
			n = 0
			digits = false
		}
		if r == ']' && row != nil {
			rows = append(rows, row)
			row = nil
		}
	}
	return rows
}

// TestProtectedTable1: what is hidden does not follow from the figures beside it.
func TestProtectedTable1(t *testing.T) {
	percent := Number(7)
	mean := Number(60)
	a := Answer{
		Table: []Cell{
			{Variable: "age", Group: "a", N: 3, Missing: 0, Mean: &mean}, {Variable: "age", Group: "b", N: 30, Missing: 2, Mean: &mean},
			{Variable: "sex", Level: "f", Group: "a", N: 4, Percent: &percent},
			{Variable: "sex", Level: "f", Group: "b", N: 10, Percent: &percent}, {Variable: "sex", Level: "f", N: 14, Percent: &percent},
			{Variable: "sex", Level: "m", Group: "a", N: 50, Percent: &percent},
			{Variable: "sex", Level: "m", Group: "b", N: 60, Percent: &percent}, {Variable: "sex", Level: "m", N: 110, Percent: &percent},
			{Variable: "bmi", Group: "a", N: 90, Missing: 7}, {Variable: "bmi", Group: "b", N: 90, Missing: 1},
			{Variable: "bmi", Group: "c", N: 90}, {Variable: "bmi", N: 270, Missing: 8},
		},
	}
	var shown []string
	for _, c := range a.Protected().Table {
		shown = append(shown, fmt.Sprint(c.N, c.Missing, c.Mean != nil, c.Percent != nil))
	}
	want := "[<5 0 false false … <5 true false <5 0 false false … 0 false false 14 0 false true … 0 false false … 0 false false 110 0 " +
		"false true … … false false … <5 false false 90 0 false false 270 8 false false]"
	if fmt.Sprint(shown) != want || a.Table[0].N != 3 {
		t.Errorf("%v, want %s", shown, want)
	}
}
