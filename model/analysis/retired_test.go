package analysis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestARetiredCallIsReadButNeverTrained(t *testing.T) {
	rows := clinicTables(0.2)[0]
	for options, c := range map[string]struct{ replacement, advice string }{
		`optimiser = "lbfgs"`:                  {`optimiser = "carried-lbfgs"`, `write optimiser = "carried-lbfgs"`},
		`optimizer = lbfgs, redraw = TRUE`:     {`optimiser = "carried-lbfgs"`, `write optimizer = "carried-lbfgs"`},
		`missing = 'mean'`:                     {`missing = "typical"`, `write missing = "typical"`},
		`missing = 'mean', simplify = TRUE`:    {`missing = "typical", simplify = TRUE`, `write missing = "typical"`},
		`missing = 'typical', fullest = FALSE`: {`missing = "typical"`, "fullest = FALSE: leave it out"},
		`redraw = F`:                           {`redraw = TRUE`, "redraw = FALSE: leave it out"},
	} {
		old := Together{question(t, "nnet(died ~ age + crp, "+options+")", Context{Dictionary: clinic})}
		current := Together{question(t, "nnet(died ~ age + crp, "+c.replacement+")", Context{Dictionary: clinic})}
		if err := old.Retired(); !strings.Contains(fmt.Sprint(err), c.advice) || current.Retired() != nil {
			t.Errorf("%s: got %v, want %q, and no refusal of its replacement", options, err, c.advice)
		}
		if _, err := old.Take(Known{}, old.Add(Known{}, rows)); !strings.Contains(fmt.Sprint(err), c.advice) {
			t.Errorf("%s: its first sum gives %v, want the refusal", options, err)
		}

		for i, used := range current.Used(rows)[0] {
			if got := old.Used(rows)[0][i].Patients; !slices.Equal(got, used.Patients) {
				t.Errorf("%s: later studies are compared with the patients %v, want %v", options, got, used.Patients)
			}
		}
	}
}
