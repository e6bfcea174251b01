package trainer

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/ipc"
)

var diagnoses = []string{"asthma", "copd", "fibrosis"}

// diagnosisTable has patients with distinct markers, whose diagnoses repeat in this order.
func diagnosisTable(patients int, present ...string) trialTable {
	t := trialTable{header: []string{"marker", "diagnosis"}, levels: map[string][]string{"diagnosis": diagnoses}}
	for i := range patients {
		t.training = append(t.training, trialPatient{{strconv.Itoa(i + 1), present[i%len(present)]}})
	}
	return t
}

// labelledBy stands for a program that makes so many examples of each row, and numbers its diagnosis by a list.
func labelledBy(list func(trialTable) []string, windows, most int) trial {
	return func(t trialTable) (found examples, err error) {
		labels := list(t)
		for _, row := range slices.Concat(t.training...) {
			marker, _ := strconv.ParseFloat(row[0], 64)
			label := slices.Index(labels, row[1])
			if label < 0 {
				return found, errors.New("unknown label")
			}
			for window := range windows {
				found.fingerprints = append(found.fingerprints, fingerprint{1, marker, float64(label), float64(window)})
			}
		}

		if found.count = len(found.fingerprints); found.count > most {
			found.fingerprints = nil
		}
		return found, nil
	}
}

func ownLabels(t trialTable) (labels []string) {
	for _, row := range slices.Concat(t.training...) {
		labels = append(labels, row[1])
	}
	return slices.Compact(slices.Sorted(slices.Values(labels)))
}

// undersampled keeps at most five times as many other patients as those with asthma.
func undersampled(run trial) trial {
	return func(t trialTable) (examples, error) {
		hasAsthma := func(p trialPatient) bool { return p[0][1] == "asthma" }
		others := slices.DeleteFunc(slices.Clone(t.training), hasAsthma)
		t.training = slices.DeleteFunc(slices.Clone(t.training), func(p trialPatient) bool { return !hasAsthma(p) })
		t.training = append(t.training, others[:min(len(others), 5*len(t.training))]...)
		return run(t)
	}
}

// centringTests subtracts a constant, or their own mean, from the markers of the test rows.
func centringTests(run trial, byOwnMean bool) trial {
	return func(t trialTable) (examples, error) {
		found, err := run(t)
		mean := 0.0
		for _, row := range slices.Concat(t.test...) {
			marker, _ := strconv.ParseFloat(row[0], 64)
			found.ofTests = append(found.ofTests, fingerprint{1, marker})
			mean += marker / float64(len(t.test))
		}
		for i := 0; byOwnMean && i < len(found.ofTests); i++ {
			found.ofTests[i][1] -= mean
		}
		return found, err
	}
}

func TestJudgeRows(t *testing.T) {
	const most = 256
	fixed := func(labels ...string) func(trialTable) []string { return func(trialTable) []string { return labels } }
	dictionary := labelledBy(fixed(diagnoses...), 1, most)
	all := diagnosisTable(200, diagnoses...)
	withoutAsthma := diagnosisTable(200, "copd", "fibrosis")
	asText := all
	asText.levels = nil
	tested := all
	tested.test = diagnosisTable(60, diagnoses...).training

	for name, c := range map[string]struct {
		table trialTable
		run   trial
		want  Finding
	}{
		"the dictionary's labels":          {withoutAsthma, dictionary, noFinding},
		"own labels, of which one lacks":   {withoutAsthma, labelledBy(ownLabels, 1, most), faultOfOwnStatistics},
		"own labels that are complete":     {all, labelledBy(ownLabels, 1, most), faultOfOwnLevels},
		"own labels of a text":             {asText, labelledBy(ownLabels, 1, most), faultOfOwnLevels},
		"undersampling to a ratio not met": {all, undersampled(dictionary), faultOfOwnLevels},
		"test rows by a constant":          {tested, centringTests(dictionary, false), noFinding},
		"test rows by their own mean":      {tested, centringTests(dictionary, true), faultOfOwnTestRows},
		"own labels in a large table":      {diagnosisTable(5000, "asthma", "fibrosis"), labelledBy(ownLabels, 1, most), faultOfOwnStatistics},
		"own labels of many windows":       {withoutAsthma, labelledBy(ownLabels, 10, most), faultOfOwnStatistics},
		"a level outside the population":   {withoutAsthma, labelledBy(fixed("copd", "fibrosis"), 1, most), noFinding},
		"too many windows":                 {all, labelledBy(fixed(diagnoses...), 100, most), uncheckedTooMany},
		"too few patients":                 {diagnosisTable(5, "copd"), dictionary, uncheckedFewPatients},
		"a program that fails":             {all, labelledBy(fixed(), 1, most), uncheckedFails},
		"a program that ignores the table": {all, func(trialTable) (examples, error) { return dictionary(all) }, uncheckedIgnoresTable},
		"no gradients":                     {all, func(trialTable) (examples, error) { return examples{count: 9}, nil }, uncheckedNoGradients},
	} {
		if got := judgeRows(c.table, most, c.run); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if err := (&Bundle{Findings: []Finding{c.want}}).checkFindings(); err != nil && c.want != noFinding {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// centresItsRows subtracts its own mean age. Each start appends its names and folders to the file STARTS.
const centresItsRows = `
import consilium, os, tempfile, numpy as np
study, learn = consilium.start(), consilium.patients()[0]
with open(os.environ["STARTS"], "a") as starts:
    print("study" + study["study"], "hospital" + study["hospital"], os.getcwd(), tempfile.gettempdir(), file=starts)
ages = np.array([row["age"] for row in learn])
for task in consilium.rounds([("w", np.zeros(1, "f4"))], custom=True, prepares_rows=True):
    if task.fingerprints:
        task.answer_fingerprints([[1, age, 0, 0] for age in ages - ages.mean()], len(ages))
    else:
        task.answer([np.ones(1)], len(learn))
`

func TestOnlyAnAuditRunsTrialsAndEachIsApart(t *testing.T) {
	file := filepath.Join(t.TempDir(), "starts")
	t.Setenv("STARTS", file)
	starts := func() []string {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		return strings.Fields(string(text))
	}

	rows := pooledTables(t, 1, 0, 60)[0]
	var cfg Config
	cfg.SetTable(rows, pooledVariables, make([]bool, rows.Rows))
	s, err := packPython(t, "numpy", centresItsRows, cfg)
	require.NoError(t, err)
	if s.plan.AuditsRows {
		t.Error("the bundle asks nodes of 0.6.0 for trials")
	}

	require.NoError(t, os.Remove(file))
	s.plan.AuditsRows = true
	cfg = s.config(1, t.TempDir())
	s.train(cfg, nil, 1)
	if got := starts(); len(got) != 4 {
		t.Fatalf("a study has started its program more than once: %q", got)
	}

	require.NoError(t, Audit(t.Context(), s.plan.Bundle, Start{Parties: 1}, cfg))
	if !slices.Equal(s.plan.Findings, []Finding{faultOfOwnStatistics}) {
		t.Errorf("the audit finds %q", s.plan.Findings)
	}
	all := starts()
	for i := 4; i < len(all); i++ {
		if _, err := os.Stat(all[i]); err == nil || slices.Index(all, all[i]) != i {
			t.Errorf("%s is shared between runs, or was left behind", all[i])
		}
	}
}

func TestTrialsAndTrainingExcludeEachOther(t *testing.T) {
	keep := t.TempDir()
	h := start(t, planOf(t, Plan{}), "a", func(cfg *Config) { cfg.Keep = keep })
	state, err := h.Start()
	require.NoError(t, err)

	release, err := ipc.LockForTrial(keep)
	require.NoError(t, err)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := h.launch(ended); err == nil || !strings.Contains(err.Error(), "program check --study") {
		t.Errorf("a launch during a trial: %v", err)
	}
	release()

	_, err = h.Update(state)
	require.NoError(t, err)
	if _, err := ipc.LockForTrial(keep); !errors.Is(err, ipc.ErrProgramBusy) {
		t.Errorf("a trial during the training: %v", err)
	}

	h.Close()
	release, err = ipc.LockForTrial(keep)
	require.NoError(t, err)
	release()
}
