package table

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestALimitThatCouldChangeTheOutcomeNeedsADecision(t *testing.T) {
	const dictionary = "[variable]\nstay = {range = [0, 99], step = 1}\nplanned = {range = [0, 99]}"
	const open = "may or may not be an event"
	for _, c := range []struct {
		event, mapping, text string
		rows                 int
		want                 string
	}{
		{"stay > 30", "", ">30", 9, `{ ">30" = 31 }`},
		{"stay > 30", "", "> 30", 1, `{ "> 30" = 31 }`},
		{"31 <= stay", "", ">30", 9, `{ ">30" = 31 }`},
		{"stay > 0", "", "<1", 9, `{ "<1" = 0 }`},
		{"stay == 30", "", "<30", 9, `{ "<30" = 29 }`},
		{"stay > 30", "column.stay = 'stay / 24'", ">720", 9, `{ ">720" = 820 }`},
		{"stay > 30", "", "≥30", 9, open},
		{"stay == 40", "", ">30", 9, open},
		{"stay > planned", "", ">10", 9, open},
		{"stay > 30", "", ">17", 2, "a rare text " + open},
		{"stay > planned", "", ">30", 9, "<nil>"},
		{"stay > 30", "", "<1", 9, "<nil>"},
		{"stay > 30", "", "<=30", 9, "<nil>"},
		{"stay > 30", "recode.stay = {'>30' = 31}", ">30", 9, "<nil>"},
		{"planned > 30", "", ">30", 9, "<nil>"},
		{"stay", "", ">30", 9, "<nil>"},
	} {
		for _, tolerance := range []*Tolerance{nil, {Outcome: []string{"stay"}, Role: AsCompared}} {
			d, m := parse(t, dictionary, c.mapping)
			m.Lenient = true
			m.Options = Options{Training: &Training{Events: []string{c.event}}, Tolerance: tolerance}
			_, report, err := Read([]byte("stay,planned\n"+strings.Repeat(c.text+",20\n", c.rows)+strings.Repeat("5,6\n50,7\n", 20)), m, d)
			require.NoError(t, err)

			if got := fmt.Sprint(report.Err()); !strings.Contains(got, c.want) || strings.Contains(got, "17") {
				t.Errorf("%s under %s: got %s, want %s", c.text, c.event, got, c.want)
			}
		}
	}
}
