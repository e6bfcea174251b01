package outofrange

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestAWrongColumnComesFirst(t *testing.T) {
	d, err := table.ParseDictionary([]byte(`[variable]
age   = { range = [18, 100] }
pulse = { range = [40, 160] }
crea  = { range = [0, 900] }
sex   = { levels = ["female", "male"] }`))
	require.NoError(t, err)

	type patient struct{ age, pulse, crea, sex any }
	for name, c := range map[string]struct {
		edit  func(row int, p *patient)
		first string
	}{
		"nothing":          {func(int, *patient) {}, ""},
		"swapped columns":  {func(_ int, p *patient) { p.age, p.pulse = p.pulse, p.age }, "Age is replaced for 49 of your 100 patients."},
		"a smaller unit":   {func(row int, p *patient) { p.age = 1000 + 12*row }, "Age is replaced for 100 of your 100 patients."},
		"a larger unit":    {func(row int, p *patient) { p.crea = 1 + row%3 }, "Crea: all your values lie at the very bottom"},
		"another language": {func(row int, p *patient) { p.sex = []string{"nő", "férfi"}[row%2] }, "Sex is replaced for 100 of your 100"},
		"999 for a gap": {func(row int, p *patient) { p.pulse = []int{999, 70, 80, 90}[row%4] },
			"Codes such as 999 are replaced as if they were missing. Pulse: 25 patients."},
		"a few outliers": {func(row int, p *patient) { p.pulse = 64 + row },
			"Numbers outside the study's range are replaced by the nearest permitted number. Pulse: 3 patients."},
	} {
		text := "age,pulse,crea,sex\n"
		for row := range 100 {
			p := patient{20 + row*7%70, 50 + row, 50 + row, []string{"female", "male"}[row%2]}
			c.edit(row, &p)
			text += fmt.Sprintf("%v,%v,%v,%v\n", p.age, p.pulse, p.crea, p.sex)
		}

		rows, _, err := table.Read([]byte(text), &table.Mapping{Options: table.Options{Tolerance: &table.Tolerance{}}}, d)
		require.NoError(t, err)
		if got := strings.Join(Describe(rows, nil), "\n"); !strings.HasPrefix(got, c.first) || c.first == "" && got != "" {
			t.Errorf("%s: got\n%s\nwant it to begin with %q", name, got, c.first)
		}
	}
}

func TestEachColumnIsNamedOnceWithItsCause(t *testing.T) {
	const number, category = "{ range = [0, 30], step = 1 }", "{ levels = ['10', '11', '12'] }"
	const line = `X is 99.9 in 20 rows, far from the other values. If that means "not measured", write recode.x = { "99.9" = "" }`
	for name, c := range map[string]struct {
		column, variable, mapping string
		further                   string // cells beside 90 that fit
		isPrivate, isMinor        bool
		want, inSummary           string
	}{
		"a code":           {column: "x", variable: number, further: strings.Repeat("99.9 ", 20), want: line},
		"below an outlier": {column: "x", variable: number, further: strings.Repeat("99.9 ", 20) + "120", want: line},
		"in most rows":     {column: "x", variable: number, further: strings.Repeat("99.9 ", 99), want: "X is 99.9 in 99 rows"},
		"a converted code": {column: "x", variable: number, mapping: "column.x = 'x * 2'", further: strings.Repeat("99.9 ", 20), want: line},
		"too rare to name": {column: "x", variable: number, further: strings.Repeat("99.9 ", 4), want: "number. X: 4 patients."},
		"two outliers":     {column: "x", variable: number, further: "31 32", isMinor: true, want: "X: 2 patients."},
		"other levels": {column: "site", variable: category, further: strings.Repeat("b ", 20), want: adviceOnColumns,
			inSummary: "site is not a listed level in 20 rows"},
		"a private draft": {column: "x", variable: category, further: strings.Repeat("b ", 20), isPrivate: true, want: RareLevels},
		"a ward's number": {column: "ward", variable: number, further: strings.Repeat("161 ", 6), isMinor: true, want: ownCentre},
		"kinds of ward":   {column: "ward", variable: category, further: strings.Repeat("b ", 20), want: adviceOnColumns},
		"hospital stays":  {column: "hospital", variable: number, further: strings.Repeat("161 ", 6), want: adviceOnHeaps},
		"its own wards":   {column: "ward_id", variable: category, further: strings.Repeat("b ", 20), isMinor: true, want: ownCentre},
	} {
		d, err := table.ParseDictionary([]byte("[variable]\n" + c.column + " = " + c.variable))
		require.NoError(t, err)
		if c.isPrivate {
			d.Missing = table.FixedMissing
		}
		m, err := table.ParseMapping([]byte(c.mapping))
		require.NoError(t, err)
		m.Options.Tolerance = &table.Tolerance{}
		cells := strings.Fields(c.column + strings.Repeat(" 10 11 12 ", 30) + c.further)
		rows, report, err := table.Read([]byte(strings.Join(cells, "\n")+"\n"), m, d)
		require.NoError(t, err)

		lines := Describe(rows, nil)
		text := strings.Join(lines, "\n")
		isNamedOnce := strings.Count(text, label(d.Entries(nil)[0])) == 1
		if !strings.Contains(text, c.want) || !isNamedOnce || strings.Contains(text, adviceOnColumns) != (c.want == adviceOnColumns) {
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
