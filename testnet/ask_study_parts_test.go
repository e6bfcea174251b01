package testnet

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/testnet/rehearsal"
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
		s, err := study.ReadKeys(file)
		require.NoError(t, err)

		m := Manifest{Data: filepath.Join(dir, "bern.csv"), Study: s, Faults: []string{"pause:2@1+1"}}
		r := newDemoReader(m, rehearsal.Demo{StudyFile: file})
		ask, err := r.readQuestions(t.Context())
		require.NoError(t, err)
		_, err = ask.prepare(t.Context())
		require.NoError(t, err)

		if got := r.settings(InProcess); len(ask.Names) != want || got.Tick != "" || got.Deadlines.Deal != demoDeadlines.Deal {
			t.Errorf("%q: %d hospitals with the deadlines %+v, want %d and those of a demo", keys, len(ask.Names), got.Deadlines, want)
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

	ask, _, err := Asking{Tables: []string{"all.csv"}, Study: "study.toml"}.Read(t.Context(), DemoOptions{Split: "site"}, nil)
	require.NoError(t, err)
	if notes := strings.Join(ask.Notes, "\n"); !strings.Contains(notes, "would refuse this study: s3.csv") {
		t.Errorf("all doses of one site are out of range, but the notes are:\n%s", notes)
	}
}
