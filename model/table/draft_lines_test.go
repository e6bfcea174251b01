package table

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// withLines adds some lines of table.toml to a mapping.
func withLines(t *testing.T, m *Mapping, lines string) *Mapping {
	t.Helper()
	own, err := ParseMapping([]byte(lines))
	require.NoError(t, err)
	own.File, own.Folder = m.File, m.Folder
	return own
}

// measured returns a table with a measurement around some median.
func measured(t *testing.T, header string, median float64) *Mapping {
	return wardWith(t, header, func(row int) string { return fmt.Sprint(around(median, 0.2)(row)) })
}

// rehearse reads some tables as a demo of --outcome died does. It returns the last one, with its doubts.
func rehearse(t *testing.T, tables ...*Mapping) (last *Table, doubts []Finding) {
	t.Helper()
	for _, m := range tables {
		m.Options = privateOptions
		m.Options.AsksDoubts = true
	}
	_, all, reports, _, err := Together(t.Context(), tables, nil)
	require.NoError(t, err)
	return all[len(all)-1], slices.DeleteFunc(reports[len(all)-1].Findings, func(f Finding) bool { return !f.IsDoubt })
}

// approve reads a partner's table under a proposer's draft, and returns it with its doubts.
func approve(t *testing.T, proposer, partner *Mapping) (*Table, []Finding) {
	t.Helper()
	d, _ := draftPrivately(t, proposer)
	partner.Options = Options{AsksDoubts: true}
	rows, report, err := Open(t.Context(), partner, d)
	require.NoError(t, err)
	return rows, slices.DeleteFunc(report.Findings, func(f Finding) bool { return !f.IsDoubt })
}

func TestEachAnswerOnAUnitHoldsInARehearsalAndAtANode(t *testing.T) {
	for _, header := range []string{"weight", "Weight", "Body Weight", "Weight (now)", "body.weight"} {
		kilograms, pounds := measured(t, header, 78), measured(t, header, 172)
		commands := map[string]func(*Mapping) (*Table, []Finding){
			"rehearsal": func(m *Mapping) (*Table, []Finding) { return rehearse(t, kilograms, kilograms, m) },
			"node":      func(m *Mapping) (*Table, []Finding) { return approve(t, kilograms, m) },
		}

		for adviser, ask := range commands {
			_, doubts := ask(pounds)
			if len(doubts) != 1 || len(doubts[0].Answers) != 3 {
				t.Fatalf("%s, %s: got %+v, want one question with three answers", header, adviser, doubts)
			}

			for i, want := range []float64{78, math.NaN(), 172} {
				line := strings.Replace(doubts[0].Answers[i].Line, "…", "0.4536", 1)
				for reader, read := range commands {
					rows, again := read(withLines(t, pounds, line))
					values := rows.Columns[rows.Dictionary.Called(header).Name]
					median := slices.Sorted(slices.Values(values))[len(values)/2]
					if len(again) > 0 || math.IsNaN(median) != math.IsNaN(want) || math.Abs(median/want-1) > 0.1 {
						t.Errorf("%s with the %s's %s: the median is %v, want %v; asked %+v", reader, adviser, line, median, want, again)
					}
				}
			}
		}
	}
}

func TestPoundsAreNoticedWhereverTheMagnitudeFalls(t *testing.T) {
	weights := func(median float64) *Mapping {
		return wardWith(t, "weight", func(row int) string { return fmt.Sprint(around(median, 0.3)(row)) })
	}
	for kilograms := 60.0; kilograms < 95; kilograms += 5 {
		for _, c := range []struct {
			proposer, partner float64
			isAsked           bool
		}{{1, 2.2 * 0.92, true}, {2.2 * 0.92, 1, true}, {1, 1.3, false}, {1.3, 1, false}} {
			if _, doubts := approve(t, weights(c.proposer*kilograms), weights(c.partner*kilograms)); (len(doubts) > 0) != c.isAsked {
				t.Errorf("%v kg, %+v: got %+v", kilograms, c, doubts)
			}
		}
	}
}

func TestNoUnitIsAskedOfANumberingOrAnAge(t *testing.T) {
	for _, header := range []string{"Age", "hospital_id", "centre", "MRN"} {
		d, m := parse(t, "[variable]\n"+header+" = { range = [0, 1000], magnitude = 35 }", "")
		m.Options.AsksDoubts = true
		_, report, err := Read([]byte(invent("x,"+header, 25, func(row int) string { return fmt.Sprint("1,", 62+row) })), m, d)
		require.NoError(t, err)
		require.NoError(t, report.Err())
	}
}

func TestShuffledSerialNumbersGetNoMagnitude(t *testing.T) {
	d, _ := draftPrivately(t, wardWith(t, "x", func(row int) string { return fmt.Sprint(2000 + row*7%400) }))
	if got := d.Find("x").Magnitude; got != 0 {
		t.Errorf("got the magnitude %v", got)
	}
}

func TestAProposersLinesShapeItsDraft(t *testing.T) {
	pounds := measured(t, "Body Weight", 172)
	for _, c := range []struct {
		table       *Mapping
		lines, want string
	}{
		{pounds, "", "magnitude = 180"},
		{pounds, "column.body_weight = '`Body Weight` * 0.43'", "magnitude = 71"},
		{pounds, "column.'Body Weight' = '`Body Weight` * 0.43'", "magnitude = 71"},
		{pounds, "column.BODY_WEIGHT = '`Body Weight` > 172'", `levels = ["no", "yes"]`},
		{pounds, "column.body_weight = ''", ""},
		{wardWith(t, "Sex", inTurn("1|2")), "recode.SEX = { 1 = 'male', 2 = 'female' }", `levels = ["female", "male"]`},
		{wardWith(t, "Stage", inTurn("I|II|X")), "recode.stage = { X = '' }", `levels = ["I", "II"]`},
	} {
		d, text := draftPrivately(t, withLines(t, c.table, c.lines))
		if !strings.Contains(text, c.want) || (len(d.Variables) == 1) != (c.want == "") {
			t.Errorf("with %s, want %q in\n%s", c.lines, c.want, text)
		}
	}
}

func TestARehearsalComputesAColumnThatOneTableLacks(t *testing.T) {
	other := withLines(t, measured(t, "Gewicht", 172), "column.weight = 'Gewicht * 0.4536'")
	rows, doubts := rehearse(t, measured(t, "Weight", 78), other)
	if values := rows.Columns["Weight"]; values == nil || !(slices.Max(values) < 160) || len(doubts) > 0 {
		t.Errorf("got %v and the doubts %+v, want kilograms", values, doubts)
	}
}

func TestADraftComputesNothingFromARefusedColumn(t *testing.T) {
	m := withLines(t, fileWith(t, "ward.csv", invent("died,hiv,x", 400, func(row int) string { return fmt.Sprint(row%2, ",1,", row%50) })),
		"column.x = 'x + hiv'")
	m.Options.Refuses = func(header string) bool { return header == "hiv" }
	draft, err := Describe(t.Context(), m, nil)
	require.NoError(t, err)
	if strings.Contains(draft.Dictionary, "\nx ") {
		t.Errorf("x is drafted:\n%s", draft.Dictionary)
	}
}

func TestAKeyInAnotherSpellingFindsItsVariable(t *testing.T) {
	const dictionary = "[variable]\nage = { range = [0, 110] }"
	for _, c := range []struct {
		lines string
		rules Rules
		want  float64
	}{
		{lines: "column.AGE = 'months / 12'", want: 5},
		{lines: "column.AGE = 'months / 12'\ncolumn.age = 'months'", want: 60},
		{lines: "recode.Age = { 40 = 41 }", want: 41},
		{lines: "column.'Age (at onset)' = 'months'", want: 40},
		{lines: "column.AGE = 'months / 12'", rules: TickedBoxesAndAllDigits, want: 40}, // the study has begun without that line
	} {
		d, m := parse(t, dictionary, c.lines)
		m.Options.Rules = c.rules
		rows, _, err := Read([]byte("age,months\n40,60\n"), m, d)
		require.NoError(t, err)
		if got := rows.Columns["age"][0]; got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestARehearsedQuestionReadsSynonymsAsOneLevel(t *testing.T) {
	for _, c := range []struct{ first, second, want string }{
		{"F|M", "W|M", "F M"},
		{"0|1", "no|yes", "0 1"},
		{"no|yes", "nein|ja|unknown", "no unknown yes"},
		{"F|W|M", "F|M", "F M W"}, // one hospital tells them apart
		{"F|X", "W|X", "F W X"},
	} {
		tables := []*Mapping{wardWith(t, "X", inTurn(c.first)), wardWith(t, "X", inTurn(c.second))}
		d, rows, _, left, err := Together(t.Context(), tables, nil)
		require.NoError(t, err)
		if left != nil || strings.Join(d.Find("X").Levels, " ") != c.want || slices.ContainsFunc(rows[1].Columns["X"], math.IsNaN) {
			t.Errorf("%+v: got %+v, and left out %v", c, d.Variables, left)
		}
	}
}
