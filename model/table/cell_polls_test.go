package table

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

const pollDictionary = `[variable]
bmi = { range = [0, 1e9] }
x = { range = [0, 1e9] }
seen = { range = [2000-01-01, 2030-01-01] }
`

// readPolled returns the first values of a table's variables, or nil if a person is asked.
func readPolled(t *testing.T, text string, rows int, rules Rules) (values []float64) {
	t.Helper()
	d, m := parse(t, pollDictionary, "row = 'all'")
	m.Options = Options{AsksDoubts: rules == 0, Rules: rules, Tolerance: &Tolerance{IsPrivate: true}}
	read, report, err := Read([]byte(text), m, d)
	require.NoError(t, err)
	if report.Err() != nil {
		return nil
	}
	for _, v := range d.Variables {
		values = append(values, read.Columns[v.Name][:rows]...)
	}
	return values
}

// TestNoPatientChangesHowAnotherIsRead adds dissenting patients one by one. Two tables that differ by one of them give all others the same
// values, unless a person is asked about either.
func TestNoPatientChangesHowAnotherIsRead(t *testing.T) {
	const header = "mrn;bmi;x;seen"
	same := func(x, y float64) bool { return x == y || math.IsNaN(x) && math.IsNaN(y) }

	for name, c := range map[string]struct{ usual, odd string }{
		"thousands":              {"25,1;4.250;2026-05-07", "25,1;48.5;2026-05-07"},
		"another column":         {"25;4.250;2026-05-07", "25.1;;2026-05-07"},
		"in all columns":         {"25,1;4.250;2026-05-07", "25.1;48.5;2026-05-07"},
		"three decimals":         {"25.1;4.250;2026-05-07", "25.1;48,5;2026-05-07"},
		"unambiguous decimals":   {"25;4,25;2026-05-07", "25;4.25;2026-05-07"},
		"dates":                  {"25;4;01/03/2026", "25;4;03/25/2026"},
		"dates against the rest": {"25;4;25/03/2026|25;4;01/03/2026", "25;4;03/25/2026"},
	} {
		for _, patients := range []int{2, 30, 110} {
			for _, rowsEach := range []int{1, 8} {
				text := invent(header, patients, func(row int) string { return fmt.Sprint(row, ";", inTurn(c.usual)(row)) })
				last := readPolled(t, text, patients, 0)
				for odd := range 10 {
					text += strings.Repeat(fmt.Sprintf("odd%d;%s\n", odd, c.odd), rowsEach)
					now := readPolled(t, text, patients, 0)
					if last != nil && now != nil && !slices.EqualFunc(last, now, same) {
						t.Errorf("%s: dissenter %d with %d rows changes the values of %d patients", name, odd+1, rowsEach, patients)
					}
					last = now
				}
			}
		}
	}
}

func TestAStrayCellIsReadAloneAndRaisesNoQuestion(t *testing.T) {
	text := "mrn;bmi;x;seen\nodd;25,1;48.5;2026-05-07\n"
	for patient := range 200 {
		text += fmt.Sprintf("%d;25,1;4.250;2026-05-07\n", patient)
	}

	for rules, want := range map[Rules][]float64{0: {48.5, 4250}, TickedBoxesAndAllDigits: {48.5, 4.25}} {
		if got := readPolled(t, text, 2, rules); got == nil || !slices.Equal(got[2:4], want) {
			t.Errorf("rules %d: got %v, want x = %v", rules, got, want)
		}
	}
}

func TestAColumnWithItsOwnMarkKeepsIt(t *testing.T) {
	text := invent("mrn;bmi;x;seen", 200, func(row int) string { return fmt.Sprintf("%d;25,1;%v;2026-05-07", row, float64(7301+row)/1000) })
	if got := readPolled(t, text, 1, 0); got == nil || got[1] != 7.301 {
		t.Errorf("got %v, want x = 7.301", got)
	}
}

func TestOneCellDoesNotTurnDatesIntoNumbers(t *testing.T) {
	text := invent("a,b", 50, func(row int) string { return "20260131,20260202" }) + "20260131,0\n"
	read, _ := readText(t, "[variable]\nstay = { range = [0, 99] }", "column.stay = 'days(b - a)'", text)
	if got := read.Columns["stay"][0]; got != 2 {
		t.Errorf("got a stay of %v days, want 2", got)
	}
}
