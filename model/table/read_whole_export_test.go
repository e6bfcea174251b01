package table

import (
	"encoding/json"
	"maps"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gonum.org/v1/gonum/mat"
)

func parse(t testing.TB, dictionary, mapping string) (*Dictionary, *Mapping) {
	t.Helper()
	d, err := ParseDictionary([]byte(dictionary))
	if err != nil {
		t.Fatal(err)
	}
	m, err := ParseMapping([]byte(mapping))
	if err != nil {
		t.Fatal(err)
	}
	return d, m
}

// design returns the rows that are complete in all variables, as a regression uses them. 1 comes first, then a column for each
// level but the reference, and the outcome last.
func design(tables []*Table, variables ...string) (rows [][]float64) {
	for _, t := range tables {
	row:
		for i := range t.Rows {
			row := []float64{1}
			for _, name := range variables {
				x := t.Columns[name][i]
				v := t.Dictionary.Find(name)
				if math.IsNaN(x) {
					continue row
				}
				if v.Levels == nil {
					row = append(row, x)
					continue
				}
				for level := range v.Levels[1:] {
					row = append(row, map[bool]float64{true: 1}[int(x) == level+1])
				}
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// logistic returns the maximum-likelihood fit by Newton's method, and its standard errors.
func logistic(t testing.TB, rows [][]float64) (estimates, errors []float64) {
	t.Helper()
	k := len(rows[0]) - 1
	estimates = make([]float64, k)
	var inverse mat.SymDense
	for range 25 {
		gradient := mat.NewVecDense(k, nil)
		information := mat.NewSymDense(k, nil)
		for _, row := range rows {
			score := 0.0
			for j, b := range estimates {
				score += b * row[j]
			}
			p := 1 / (1 + math.Exp(-score))
			x := mat.NewVecDense(k, row[:k])
			gradient.AddScaledVec(gradient, row[k]-p, x)
			information.SymRankOne(information, p*(1-p), x)
		}
		var factor mat.Cholesky
		if !factor.Factorize(information) {
			t.Fatal("no unique fit")
		}
		var step mat.VecDense
		if err := factor.SolveVecTo(&step, gradient); err != nil {
			t.Fatal(err)
		}
		for j := range estimates {
			estimates[j] += step.AtVec(j)
		}
		if err := factor.InverseTo(&inverse); err != nil {
			t.Fatal(err)
		}
	}
	for j := range k {
		errors = append(errors, math.Sqrt(inverse.At(j, j)))
	}
	return estimates, errors
}

// TestWholeExport reads four hospitals' exports as `data describe` drafts them, without an edited line. The fit equals that over
// rows that were harmonised by hand.
func TestWholeExport(t *testing.T) {
	dir := filepath.Join("testdata", "whole-export")
	d, err := ReadDictionary(filepath.Join(dir, "dictionary.toml"))
	if err != nil {
		t.Fatal(err)
	}
	var tables []*Table
	for file, reading := range map[string]string{
		"aachen.csv":  "UTF-8, separator ';', decimal comma",
		"bern.csv":    "UTF-8, separator ','",
		"chur.csv":    "windows-1252, separator ';', decimal comma",
		"dresden.csv": "UTF-8, separated by tabs",
	} {
		encoding, _, _ := strings.Cut(reading, ",")
		draft, err := Describe(t.Context(), &Mapping{File: file, Folder: dir, Encoding: encoding}, d)
		if err != nil {
			t.Fatal(err)
		}
		m, err := ParseMapping([]byte(draft.Table))
		if err != nil {
			t.Fatal(err)
		}
		m.Folder = dir
		table, report, err := Open(t.Context(), m, d)
		if err != nil || report.Err() != nil {
			t.Fatal(err, report.Err())
		}
		if got := strings.Join(report.Reading, ", "); got != reading {
			t.Errorf("%s: %s, want %s", file, got, reading)
		}
		tables = append(tables, table)
	}
	checkExport(t, filepath.Join(dir, "expected.json"), tables)
}

func checkExport(t *testing.T, expected string, tables []*Table) {
	t.Helper()
	text, err := os.ReadFile(expected)
	if err != nil {
		t.Fatal(err)
	}
	var want struct {
		Expected struct {
			Glance struct {
				Nobs, Rows int
				Missing    map[string]int
			}
			Terms []struct {
				Term     string
				Estimate float64
				Error    float64 `json:"std.error"`
			}
		}
	}
	if err := json.Unmarshal(text, &want); err != nil {
		t.Fatal(err)
	}
	rows := 0
	missing := map[string]int{}
	for _, table := range tables {
		rows += table.Rows
		for name, values := range table.Columns {
			for _, x := range values {
				if math.IsNaN(x) {
					missing[name]++
				}
			}
		}
	}
	complete := design(tables, "age", "sex", "height", "weight", "hba1c", "diagnosis", "smoker", "insulin", "days", "readmitted")
	if g := want.Expected.Glance; rows != g.Rows || len(complete) != g.Nobs || !maps.Equal(missing, g.Missing) {
		t.Errorf("%d rows, %d complete, missing %v; want %+v", rows, len(complete), missing, g)
	}
	estimates, errors := logistic(t, complete)
	for i, term := range want.Expected.Terms {
		if !(math.Abs(estimates[i]-term.Estimate) <= 1e-4*term.Error) || !(math.Abs(errors[i]/term.Error-1) <= 1e-5) {
			t.Errorf("%s: %g ± %g, want %g ± %g", term.Term, estimates[i], errors[i], term.Estimate, term.Error)
		}
	}
}
