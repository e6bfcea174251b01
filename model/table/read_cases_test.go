package table

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const diabetes = `
missing = ["", "?"]
[variable]
age = { range = [0, 120] }
glucose = { range = [2, 1000] }
diabetes = { levels = ["no", "yes"], codes = [0, 1] }
`

// TestTableCases reads the tables of three hospitals in each folder of testdata/cases. It compares the fit over all
// tables, or the refusal, with the expected one.
func TestTableCases(t *testing.T) {
	for name, c := range map[string]struct {
		dictionary string
		mapping    string
		variables  string // of the fit, the outcome last
	}{
		"decimal-comma":              {diabetes, "", "age glucose diabetes"},
		"empty-rows-at-the-end":      {diabetes, "", "age glucose diabetes"},
		"five-words-for-missing":     {diabetes, "", ""},
		"half-the-rows-gone":         {diabetes, "", "age glucose diabetes"},
		"outcome-minus-9":            {diabetes, "recode.diabetes = { -9 = '' }", "age glucose diabetes"},
		"outcome-yes-no":             {diabetes, "", "age glucose diabetes"},
		"right-mark-crlf-exponent":   {diabetes, "", "age glucose diabetes"},
		"unused-columns-of-one-name": {diabetes, "", "age glucose diabetes"},
		"utf-16":                     {diabetes, "", "age glucose diabetes"},
		"wanted-odds-ratio":          {diabetes, "", "age glucose diabetes"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join("testdata", "cases", name)
			d, m := parse(t, c.dictionary, c.mapping)
			var tables []*Table
			var refused []string
			for _, file := range []string{"a.csv", "b.csv", "c.csv"} {
				m.File = file
				m.Folder = dir
				table, report, err := Open(t.Context(), m, d)
				if err != nil {
					t.Fatal(err)
				}
				if err := report.Err(); err != nil {
					refused = append(refused, err.Error())
				}
				tables = append(tables, table)
			}
			checkCase(t, dir, strings.Join(refused, "\n"), tables, strings.Fields(c.variables))
		})
	}
}

func checkCase(t *testing.T, dir, refused string, tables []*Table, variables []string) {
	text, err := os.ReadFile(filepath.Join(dir, "expected.json"))
	if err != nil {
		t.Fatal(err)
	}
	var want struct {
		Refuse string
		Fit    map[string][2]float64
	}
	if err := json.Unmarshal(text, &want); err != nil {
		t.Fatal(err)
	}
	if want.Refuse != "" || refused != "" {
		for _, word := range regexp.MustCompile(`\(\?=\.\*([^)]*)\)`).FindAllStringSubmatch(want.Refuse, -1) {
			if !regexp.MustCompile(word[1]).MatchString(refused) {
				t.Errorf("does not name %s: %s", word[1], refused)
			}
		}
		if want.Refuse == "" {
			t.Errorf("refused: %s", refused)
		}
		return
	}
	estimates, errors := logistic(t, design(tables, variables...))
	for name, fit := range want.Fit {
		i := 1 + slices.Index(variables, name) // (Intercept) is in none
		if !(math.Abs(estimates[i]-fit[0]) <= 1e-4*fit[1]) || !(math.Abs(errors[i]/fit[1]-1) <= 1e-4) {
			t.Errorf("%s: %g ± %g, want %g ± %g", name, estimates[i], errors[i], fit[0], fit[1])
		}
	}
}

// TestAllCasesAreRead reads the tables of every case with a drafted dictionary, and expects all rows.
func TestAllCasesAreRead(t *testing.T) {
	folders, err := filepath.Glob(filepath.Join("testdata", "cases", "*", "a.csv"))
	if err != nil || len(folders) == 0 {
		t.Fatal("no cases", err)
	}
	for _, a := range folders {
		dir := filepath.Dir(a)
		var tables []*Mapping
		for _, name := range []string{"a.csv", "b.csv", "c.csv"} {
			tables = append(tables, &Mapping{File: name, Folder: dir})
		}
		d, mappings, _, err := draftTogether(t.Context(), tables)
		if err != nil {
			t.Errorf("%s: %v", dir, err)
			continue
		}
		for _, name := range []string{"age", "glucose", "diabetes"} {
			if text, _ := os.ReadFile(a); strings.Contains(string(text), name+",") && d.Find(name) == nil {
				t.Errorf("%s: %s is no variable", dir, name)
			}
		}
		for _, m := range mappings {
			if _, report, err := Open(t.Context(), m, d); err != nil || report.Err() != nil {
				t.Errorf("%s: %v, %v", dir, err, report.Err())
			}
		}
	}
}
