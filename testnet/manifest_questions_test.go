package testnet

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/study"
	"consilium/testnet/input"
	"consilium/testnet/rehearsal"
)

// ownPatients returns a table in which every row has the word "confidential".
func ownPatients(rows int) string {
	text := "age,y,remark\n"
	for i := range rows {
		text += fmt.Sprintf("%d,%d,confidential\n", 20+i*7%60, i*i/3%2)
	}
	return text
}

func TestTheFolderOfARunKeepsNoPatient(t *testing.T) {
	long.SkipIfShort(t)
	manifest := write(t, "data = 't.csv'\nstudy.analysis.q = 'lm(age ~ y)'\n", map[string]string{"t.csv": ownPatients(240)})
	temporary := t.TempDir()

	// This stands in for a node, and ends with status 4 only if the homes have their tables by then.
	failing := program(t, `grep -rq confidential "$TMPDIR"/*/hospital-1 && exit 4`)
	for mode, opt := range map[string]Options{Process: failing, Virtual: {}} {
		opt.Dir = t.TempDir()
		t.Setenv("TMPDIR", temporary)
		_, err := Run(t.Context(), manifest, mode, opt)
		if (err != nil) != (mode == Process) || err != nil && !strings.Contains(err.Error(), "exit status 4") {
			t.Errorf("mode %s: %v", mode, err)
		}

		var kept []string
		require.NoError(t, filepath.WalkDir(opt.Dir, func(file string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return err
			}
			kept = append(kept, e.Name())
			content, err := os.ReadFile(file)
			if bytes.Contains(content, []byte(",confidential")) || filepath.Ext(file) == ".key" {
				t.Errorf("mode %s keeps rows or a secret in %s", mode, file)
			}
			return err
		}))
		if left, _ := os.ReadDir(temporary); len(left) > 0 || !slices.Contains(kept, "study.toml") {
			t.Errorf("mode %s keeps %v, and leaves %v behind", mode, kept, left)
		}
	}
}

func TestASweepKeepsTheRulesUnlessTheyAreLifted(t *testing.T) {
	long.SkipIfShort(t)
	rows := "age,y,ward\n"
	for i := range 240 { // a single patient is in ward c
		rows += fmt.Sprintf("%d,%d,%c\n", 20+i*7%60, i*i/3%2, "abc"[i%2+i/239])
	}
	files := map[string]string{
		"t.csv":  rows,
		"d.toml": "[variable]\nage = {range = [0, 120]}\ny = {levels = ['0', '1']}\nward = {levels = ['a', 'b', 'c']}\n",
	}

	for _, c := range []struct {
		head, call string
		isRefused  bool
	}{
		{"", "nnet(y ~ age + ward, rounds = 2, test = 0)", true},
		{"", "lm(age ~ ward)", true},
		{"lift_rules = true", "nnet(y ~ age + ward, rounds = 2, test = 0)", false},
		{"replay.release = '0.18.0'", "lm(age ~ ward)", false}, // its sweeps applied no rules
	} {
		manifest := fmt.Sprintf("%s\naway = 0\nruns = 1\ndata = 't.csv'\n[study]\ndictionary = 'd.toml'\nanalysis.q = %q\n", c.head, c.call)
		report, err := SweepFile(t.Context(), write(t, manifest, files), SweepOptions{})
		if (err != nil) != c.isRefused || c.isRefused && !strings.Contains(err.Error(), "--lift-rules") {
			t.Fatalf("%q with %s: %v, want a refusal: %t", c.head, c.call, err, c.isRefused)
		}
		if text := report.Text(); strings.Contains(text, "0 of 1") != c.isRefused || strings.Contains(text, "leave these runs out") {
			t.Errorf("%q with %s, want an unfinished run: %t, in\n%s", c.head, c.call, c.isRefused, text)
		}
	}
}

func TestASweepOfQuestionsRepeatsForItsSeed(t *testing.T) {
	long.SkipIfShort(t)

	for _, keys := range []string{
		"analysis.q = 'nnet(disease ~ age + chol, hidden = 2, rounds = 4)'",
		"privacy.epsilon = 8\nanalysis.q = 'nnet(disease ~ age + chol, rounds = 4)'",
		"privacy.epsilon = 8\nanalysis.q = 'nnet(disease ~ age + cp, adaptive = TRUE)'",
	} {
		manifest := write(t, "away = 0.2\noutage = '3s'\nruns = 1\n[study]\n"+keys+"\n", nil)
		first, second := t.TempDir(), t.TempDir()
		sweepInto(t, first, manifest)
		sweepInto(t, second, manifest)
		sameFiles(t, first, second, "runs.csv")
	}
}

func TestOnlyANewSweepNeedsADecisionAboutItsTable(t *testing.T) {
	rows := "age,chol\n"
	for i := range 400 {
		rows += fmt.Sprintf("%d,%d\n", 20+i*7%60, (180+i*13%90)*min(i%5, 1))
	}

	for head, isRefused := range map[string]bool{"away = 0\n": true, "replay.release = '0.17.0'\n": false} {
		m, file, err := decodeManifest(write(t, head+"data = 't.csv'\nstudy.analysis.q = 'lm(age ~ chol)'\n", map[string]string{"t.csv": rows}))
		require.NoError(t, err)
		s, err := newManifestScenario(t.Context(), m, file, Sim)
		if err == nil {
			s.close()
		}
		if (err != nil) != isRefused {
			t.Errorf("%q: a cholesterol of 0 gives %v, want a refusal: %t", head, err, isRefused)
		}
	}
}

func TestTheTablesOfBuiltInTasksNeedNoDecision(t *testing.T) {
	long.SkipIfShort(t)

	for _, task := range []string{"synthetic", "heart", "pima", "diabetes442"} {
		for _, question := range []string{"lm(age ~ .)", "nnet(age ~ .)"} {
			if err := asking(t, task, question).Check(t.Context(), rehearsal.Demo{}); err != nil {
				t.Errorf("%s of %s: %v", question, task, err)
			}
		}
	}
}

// The guard against differencing waits for a hospital that an earlier sum at the same model has included.
func TestALastingDropoutNeverStallsANetwork(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 7)
	for _, keys := range []study.Study{
		{Analysis: map[string]string{"q": "nnet(disease ~ age + chol, rounds = 3)"}},
		{Analysis: map[string]string{"q": "nnet(disease ~ age + chol, hidden = 2, rounds = 3)"}},
		{Analysis: map[string]string{"q": "nnet(disease ~ age + chol, rounds = 3)"}, Privacy: privacyOf(8)},
	} {
		m := asking(t, "synthetic")
		m.Study.Analysis, m.Study.Privacy = keys.Analysis, keys.Privacy
		for round := 1; round <= 3; round++ {
			for _, phase := range []string{"commit", "open"} {
				if !takes() {
					continue
				}

				m.Faults = []string{fmt.Sprintf("kill:east@train%d:%s", round, phase)}
				result, err := m.Rehearse(t.Context(), rehearsal.Demo{Mode: Virtual}, Options{})
				if _, isRefused := errors.AsType[*input.Error](err); isRefused && round == 1 {
					continue
				}
				if r, _ := result.Report.(*AskReport); err != nil || r.Training[0].End != curve.Finished {
					t.Errorf("%s with %s: %v", keys.Analysis["q"], m.Faults, cmp.Or[any](err, r))
				}
			}
		}
	}
}
