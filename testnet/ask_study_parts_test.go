package testnet

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestADemoFitsTheStudyOfARealFederationToOneMachine(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("../examples/guide")))
	file := filepath.Join(dir, "rehearsed.toml")

	for keys, want := range map[string]int{
		"tick = '1s'\n[deadlines]\ndeal = 3000": 4,
		"[thresholds]\nliars = 1\ndropouts = 1": 6,
		"smallest_set = 7":                      7,
	} {
		text := "name = 'pilot'\ndictionary = 'dictionary.toml'\n" + keys + "\n[analysis]\nRisk = 'nnet(readmitted ~ age, rounds = 2)'\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		m, settings := askingFile(t, file, filepath.Join(dir, "bern.csv"))
		m.Faults = []string{"pause:2@1+1"}

		s := prepared(t, m, settings)
		if got := s.study; len(s.hospitals) != want || got.Tick != tickFor(want).String() || got.Deadlines.Deal != demoDeadlines.Deal {
			t.Errorf("%q: %d hospitals with the deadlines %+v, want %d and those of a demo", keys, len(s.hospitals), got.Deadlines, want)
		}
	}
}

func TestADemoReadsEachPartOfATableAsItsNodeWould(t *testing.T) {
	t.Chdir(t.TempDir())
	rows := "site,dose,died\n"
	for i := range 200 {
		rows += fmt.Sprintf("s%d,%d,%d\n", i/50, 10*(i/50)+i%7, i%2)
	}
	for file, text := range map[string]string{
		"all.csv":         rows,
		"dictionary.toml": "[variable]\ndose = {range = [0, 29]}\ndied = {levels = ['0', '1']}",
		"study.toml":      "name = 'pilot'\ndictionary = 'dictionary.toml'\n[analysis]\nRisk = 'nnet(died ~ dose)'",
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}

	m, settings := askingFile(t, "study.toml", "all.csv")
	m.Split = "site"
	if err := m.Check(t.Context(), settings); !strings.Contains(fmt.Sprint(err), "s3.csv") {
		t.Errorf("all doses of one site are out of range, but got %v", err)
	}
}
