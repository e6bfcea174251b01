package outofrange

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestReplacedValuesAreCounted(t *testing.T) {
	const number, category = "{ range = [0, 30], step = 1 }", "{ levels = ['10', '11', '12'] }"
	for name, c := range map[string]struct {
		column, variable string
		further          string // cells beside 90 that fit
		isMinor          bool
		want, inSummary  string
	}{
		"nothing":      {column: "x", variable: number, isMinor: true},
		"a code":       {column: "x", variable: number, further: strings.Repeat("999 ", 20), want: "were missing. X: 20 patients."},
		"outliers":     {column: "x", variable: number, further: "31 32 33", want: "permitted number. X: 3 patients."},
		"two outliers": {column: "x", variable: number, further: "31 32", isMinor: true, want: "X: 2 patients."},
		"other levels": {column: "site", variable: category, further: strings.Repeat("b ", 6), want: "were missing. Site: 6 patients.",
			inSummary: "site is not a listed level in 6 rows"},
		"a ward's number": {column: "ward", variable: number, further: strings.Repeat("161 ", 6), isMinor: true, want: ownCentre},
		"kinds of ward":   {column: "ward", variable: category, further: strings.Repeat("b ", 6), want: "were missing. Ward: 6"},
		"hospital stays":  {column: "hospital", variable: number, further: strings.Repeat("161 ", 6), want: "number. Hospital: 6"},
		"its own wards":   {column: "ward_id", variable: category, further: strings.Repeat("b ", 20), isMinor: true, want: ownCentre},
	} {
		d, err := table.ParseDictionary([]byte("[variable]\n" + c.column + " = " + c.variable))
		require.NoError(t, err)
		m := &table.Mapping{Options: table.Options{Tolerance: &table.Tolerance{}, AsksDoubts: true}}
		cells := strings.Fields(c.column + strings.Repeat(" 10 11 12 ", 30) + c.further)
		rows, report, err := table.Read([]byte(strings.Join(cells, "\n")+"\n"), m, d)
		require.NoError(t, err)
		require.NoError(t, report.Err())

		lines := Describe(rows, nil)
		if text := strings.Join(lines, "\n"); !strings.Contains(text, c.want) || len(lines) != min(len(c.want), 1) {
			t.Errorf("%s: got\n%s\nwant only %q", name, text, c.want)
		}
		if brief := Brief(append(lines, OnlyHere)); (len(brief) == 0) != c.isMinor {
			t.Errorf("%s: without --verbose, got %q", name, brief)
		}
		if summary := report.Text(false); !strings.Contains(summary, c.inSummary) {
			t.Errorf("%s: want %q in\n%s", name, c.inSummary, summary)
		}
	}
}
