package table

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestTickedBoxesAreNoDecimals(t *testing.T) {
	for _, c := range []struct{ format, cells, want string }{
		{`%d.5,"%s"`, "1|2|3|4|1|2|3|4|1,3|3,4", "category"},
		{`%d.5,"%s"`, "1|2|3|3,1|2,7", "category"},
		{`%d,5;%s`, "1|2|3|4|1,3|3,4", "category"},
		{`%d.5,"%s"`, "1|2|0,8|1,1|1,3|2,4", "number"},
		{`%d.5,"%s"`, "1|2|3|4|5|0,5|1,5|2,5", "number"},
		{`%d,5;%s`, "1|2|3|1,3|2,7", "number"},
	} {
		header := map[bool]string{true: "bmi,x", false: "bmi;x"}[c.format[2] == '.']
		rows := invent(header, 200, func(row int) string { return fmt.Sprintf(c.format, 20+row%15, inTurn(c.cells)(row)) })
		d, _, _, _, err := Together(t.Context(), []*Mapping{fileWith(t, "ward.csv", rows)}, nil)
		require.NoError(t, err)

		if got := typeOf(d.Find("x")); got != c.want {
			t.Errorf("%+v: got a %s", c, got)
		}
	}
}

func TestANumberWithAFewTickedBoxesIsAskedAbout(t *testing.T) {
	rows := invent("bmi,x", 200, func(row int) string {
		return fmt.Sprintf(`25.5,"%s"`, inTurn(strings.Repeat("1|2|3|", 10)+"1,3|2,3")(row))
	})
	d, m := parse(t, "[variable]\nx = { range = [0, 5] }", "")
	m.Options = Options{AsksDoubts: true, Tolerance: &Tolerance{}}
	_, report, err := Read([]byte(rows), m, d)
	require.NoError(t, err)
	if report.Err() == nil {
		t.Errorf("cells that may be decimals count as missing without a question: %s", report.Text(false))
	}
}

func TestAStudyThatHasBegunKeepsTickedBoxesAsDecimals(t *testing.T) {
	rows := invent("bmi,x", 100, func(row int) string { return fmt.Sprintf(`25.5,"%s"`, inTurn("1,3|1|2|3|2,3")(row)) })
	for rules, isDecimal := range map[Rules]bool{AllDigits: true, TickedBoxes: false, 0: false} {
		d, m := parse(t, "[variable]\nx = { range = [0, 5] }", "")
		m.Options.Rules = rules
		read, report, err := Read([]byte(rows), m, d)
		require.NoError(t, err)

		if got := read.Columns["x"][0]; (got == 1.3) != isDecimal || (report.Err() == nil) != isDecimal {
			t.Errorf("rules %d: got %v and the decision %v", rules, got, report.Err())
		}
	}
}

func TestOneNewPatientsTickedBoxesShowNoDecimalMark(t *testing.T) {
	for _, c := range []struct {
		levels, cell string
		want         float64
	}{
		{`"1", "3", "1,3"`, "1,3", 5.46},
		{`"1", "3"`, "1,3", 5.46},
		{`"1", "3"`, "1,0", 5460},
		{`"0.5", "1.5"`, "1,5", 5460},
	} {
		for _, separator := range []string{",", "\t"} {
			d, m := parse(t, "[variable]\nx = { range = [0, 1e9] }\nboxes = { levels = ["+c.levels+"] }", "")
			m.Lenient = true
			read, _, _, err := ReadNew(t.Context(), fmt.Appendf(nil, "x%sboxes\n5.460%[1]s%q\n", separator, c.cell), m, d)
			require.NoError(t, err)

			if got := read.Columns["x"][0]; got != c.want {
				t.Errorf("%+v, separated by %q: got %v", c, separator, got)
			}
		}
	}
}

func TestTickedBoxesInAnUnusedColumnShowNoDecimalMark(t *testing.T) {
	for unused, want := range map[string]float64{"1,3|1|2|3|2,3": 5.46, "71,3|68|80,2": 5460} {
		d, m := parse(t, "[variable]\nx = { range = [0, 1e9] }", "")
		m.Lenient = true
		rows := invent("x\tunused", 40, func(row int) string { return "5.460\t" + inTurn(unused)(row) })
		read, _, _, err := ReadNew(t.Context(), []byte(rows), m, d)
		require.NoError(t, err)

		if got := read.Columns["x"][0]; got != want {
			t.Errorf("beside %s: got %v, want %v", unused, got, want)
		}
	}
}
