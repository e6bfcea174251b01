package results

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/report"
)

func TestAFileThatCannotBeMadeCostsNoResult(t *testing.T) {
	dir := t.TempDir()
	// Without a dictionary, writing the model panics.
	page := report.Page{Name: "s", Answers: []analysis.Answer{{Question: "lm(y ~ x)", Model: &fitted.Model{}}}}
	require.NoError(t, Answers(dir, page))

	for file, want := range map[string]string{summaryFile: "lm(y ~ x)", errorsFile: "model-1.json could not be made: internal error"} {
		data, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil || !strings.Contains(string(data), want) {
			t.Errorf("%s has %q: %v", file, data, err)
		}
	}
}

func TestEarlierAnswersAreRemovedWithoutTheirSummary(t *testing.T) {
	dir := t.TempDir()
	stays := map[string]bool{"answer-2.csv": false, "answer-3.csv": false, "model-3.json": false, "answer-2026.csv": true}
	for name := range stays {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}

	require.NoError(t, Answers(dir, report.Page{Name: "s", Answers: []analysis.Answer{{Question: "lm(y ~ x)"}}}))
	for name, want := range stays {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: got %v, want it to stay: %v", name, err, want)
		}
	}
}
