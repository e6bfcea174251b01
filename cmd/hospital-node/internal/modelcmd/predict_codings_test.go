package modelcmd

import (
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
)

// codedModels returns a regression and a tolerant network that predict the index of the level of x. Without levels, x is a number
// from 0 to 1.
func codedModels(levels []string) []string {
	variable, factors, weights := `"range": [0, 1], "step": 1`, []string{`{"variable": "x"}`}, "0, 1"
	if levels != nil {
		variable, factors, weights = `"levels": ["`+strings.Join(levels, `", "`)+`"]`, nil, "0"
		for i, level := range levels[1:] {
			factors = append(factors, fmt.Sprintf(`{"variable": "x", "level": %q}`, level))
			weights += fmt.Sprint(", ", i+1)
		}
	}

	var coefficients, columns []string
	for i, factor := range factors {
		coefficients = append(coefficients, fmt.Sprintf(`{"name": "x%d", "factors": [%s], "estimate": %d}`, i, factor, i+1))
		columns = append(columns, fmt.Sprintf(`{"name": "x%d", "factors": [%s], "mean": 0, "sd": 1}`, i, factor))
	}
	common := `"scale": "value", "outcome": {"variable": "y"}, "dictionary": {"variables": [{"name": "x", ` + variable + `}]}`
	return []string{
		fmt.Sprintf(`{"question": "lm(y ~ x)", %s, "coefficients": [%s]}`, common, strings.Join(coefficients, ", ")),
		fmt.Sprintf(`{"question": "nnet(y ~ x)", %s, "network": {"columns": [%s], "weights": [%s], "missing": "typical", "tolerant": true}}`,
			common, strings.Join(columns, ", "), weights),
	}
}

// scoreCodes predicts for some values of x, by a mapping unless that is "".
func scoreCodes(t *testing.T, model string, cells []string, mapping string, fromStdin bool) (*predictReport, error) {
	dir := t.TempDir()
	write := func(name, text string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		return filepath.Join(dir, name)
	}

	rows := "id,x\n"
	for i, cell := range cells {
		rows += fmt.Sprintf("p%d,%s\n", i, cell)
	}
	f := &predictFlags{file: write("model.json", model), patients: write("new.csv", rows)}
	if mapping != "" {
		f.mapping = write("codes.toml", mapping)
	}
	if fromStdin {
		f.patients = cli.StdinName
	}
	return runPredict(t.Context(), &cli.App{Stdin: strings.NewReader(rows), Stdout: io.Discard, Stderr: io.Discard, JSON: true}, f)
}

// TestPredictStopsAtAnotherCoding draws files in other codes, and completes the printed line as their author would.
func TestPredictStopsAtAnotherCoding(t *testing.T) {
	codings := []struct{ levels, codes, stray string }{
		{levels: "0 1", codes: "1 2"},
		{levels: "0 1", codes: "1 2", stray: "0"},
		{levels: "0 1", codes: "2 1"},
		{levels: "0 1", codes: "-1 1"},
		{levels: "1 2", codes: "0 1"},
		{levels: "0 1 9", codes: "1 2 9"},
		{levels: "0 1 2", codes: "1 2 3"},
		{levels: "1 2 3 4", codes: "0 1 2 3"},
		{levels: "no yes", codes: "nein ja"},
		{levels: "no yes", codes: "1 2"},
		{levels: "F M", codes: "W M"},
		{levels: "F M", codes: "2 1"},
		{codes: "1 2"},
	}
	for seed := range long.Seeds(t, 2, long.Size(2, 10, 50)) {
		r := rand.New(rand.NewPCG(seed, 0))
		for _, c := range codings {
			codes, levels := strings.Fields(c.codes), strings.Fields(cmp.Or(c.levels, "0 1"))
			var cells []string
			for _, code := range codes {
				cells = append(cells, slices.Repeat([]string{code}, 5+10*len(c.stray)+r.IntN(60))...)
			}
			r.Shuffle(len(cells), func(i, j int) { cells[i], cells[j] = cells[j], cells[i] })
			var want []analysis.Number
			for _, cell := range cells {
				want = append(want, analysis.Number(slices.Index(codes, cell)))
			}
			cells = append(cells, strings.Fields(c.stray)...)

			models := codedModels(levels)
			if c.levels == "" {
				models = codedModels(nil)
			}
			for _, model := range models {
				fromStdin := r.IntN(2) == 0
				_, err := scoreCodes(t, model, cells, "", fromStdin)
				line := regexp.MustCompile(`recode\.x = \{.*\}`).FindString(fmt.Sprint(err))
				if line == "" || !strings.Contains(err.Error(), "--mapping") {
					t.Errorf("seed %d, %+v: got %v, want a decision with its line", seed, c, err)
					continue
				}

				for i, code := range codes {
					line = strings.Replace(line, " "+code+` = "…"`, fmt.Sprintf(" %s = %q", code, levels[i]), 1)
				}
				got, err := scoreCodes(t, model, cells, strings.ReplaceAll(line, "…", ""), fromStdin)
				require.NoError(t, err)
				if !slices.Equal(got.Predictions[:len(want)], want) {
					t.Errorf("seed %d, %+v with %s: got %v, want %v", seed, c, line, got.Predictions, want)
				}
			}
		}
	}
}

func TestPredictScoresAFileThatOnlyLacksOrAddsALevel(t *testing.T) {
	for _, c := range []struct {
		levels string
		rows   map[string]int
	}{
		{"0 1", map[string]int{"1": 1}},
		{"0 1", map[string]int{"1": 40}},
		{"0 1", map[string]int{"1": 40, "2": 3, "x": 1}},
		{"0 1", map[string]int{"1": 40, "999": 10, "unknown": 10}},
		{"0 1", map[string]int{"0": 40, "1": 2, "9": 8}},
		{"0 1", map[string]int{"0": 2, "1": 8, "2": 6}},
		{"1 2 3", map[string]int{"1": 9, "2": 9, "3": 9, "4": 9}},
		{"1 2 3", map[string]int{"1": 9, "2": 9, "4": 9}},
		{"I II", map[string]int{"I": 9, "III": 20, "IV": 20}},
		{"I II", map[string]int{"IV": 9}},
		{"no yes", map[string]int{"no": 30, "yes": 9, "ja": 2}},
	} {
		var cells []string
		for cell, rows := range c.rows {
			cells = append(cells, slices.Repeat([]string{cell}, rows)...)
		}
		slices.Sort(cells)
		for _, model := range codedModels(strings.Fields(c.levels)) {
			if _, err := scoreCodes(t, model, cells, "", false); err != nil {
				t.Errorf("%v for the levels %s: %v", c.rows, c.levels, err)
			}
		}
	}
}
