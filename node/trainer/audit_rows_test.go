package trainer

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/base/curve"
	"consilium/internal/test/require"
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
		want  string
	}{
		"the dictionary's labels":          {withoutAsthma, dictionary, ""},
		"own labels, of which one lacks":   {withoutAsthma, labelledBy(ownLabels, 1, most), faultOfOwnStatistics},
		"own labels that are complete":     {all, labelledBy(ownLabels, 1, most), faultOfOwnLevels},
		"own labels of a text":             {asText, labelledBy(ownLabels, 1, most), faultOfOwnLevels},
		"undersampling to a ratio not met": {all, undersampled(dictionary), faultOfOwnLevels},
		"test rows by a constant":          {tested, centringTests(dictionary, false), ""},
		"test rows by their own mean":      {tested, centringTests(dictionary, true), faultOfOwnTestRows},
		"own labels in a large table":      {diagnosisTable(5000, "asthma", "fibrosis"), labelledBy(ownLabels, 1, most), faultOfOwnStatistics},
		"own labels of many windows":       {withoutAsthma, labelledBy(ownLabels, 10, most), faultOfOwnStatistics},
		"a level outside the population":   {withoutAsthma, labelledBy(fixed("copd", "fibrosis"), 1, most), ""},
		"too many windows":                 {all, labelledBy(fixed(diagnoses...), 100, most), uncheckedTooMany},
		"too few patients":                 {diagnosisTable(5, "copd"), dictionary, uncheckedFewPatients},
		"a program that fails":             {all, labelledBy(fixed(), 1, most), uncheckedFails},
		"a program that ignores the table": {all, func(trialTable) (examples, error) { return dictionary(all) }, uncheckedNoTable},
		"no gradients":                     {all, func(trialTable) (examples, error) { return examples{count: 9}, nil }, uncheckedNoGradients},
	} {
		if got := judgeRows(c.table, most, c.run); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if err := (&Bundle{Faults: []string{c.want}}).checkFaults(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// centresItsRows subtracts its own mean age. Its model is one more than the number of its patients who died.
const centresItsRows = `
import consilium, numpy as np
learn = consilium.patients()[0]
ages = np.array([row["age"] for row in learn])
for task in consilium.rounds([("w", np.zeros(1, "f4"))], custom=True, prepares_rows=True):
    if task.fingerprints:
        task.answer_fingerprints([[1, age, 0, 0] for age in ages - ages.mean()], len(ages))
    else:
        task.answer([np.float32([sum(row["died"] for row in learn) + 1])], len(learn))
`

func TestAHospitalAuditsItsOwnRows(t *testing.T) {
	rows := pooledTables(t, 1, 0, 60)[0] // nobody died, so the trials invent such a patient
	var cfg Config
	cfg.SetTable(rows, pooledVariables, make([]bool, rows.Rows))
	s, err := packPython(t, "numpy", centresItsRows, cfg)
	require.NoError(t, err)

	for _, isNew := range []bool{true, false} {
		s.plan.AuditsRows = s.plan.AuditsRows && isNew
		keep := t.TempDir()
		state, result := s.train(s.config(1, keep), nil, 1)
		if got := float32At(result.Model, 0); got < 0.99 || got > 1.01 || result.Examples != rows.Rows {
			t.Errorf("the model is %v from %d examples, want 1 from %d: a trial has reached the sum", got, result.Examples, rows.Rows)
		}

		report, err := s.plan.Report(state)
		require.NoError(t, err)
		require.NoError(t, report.AddRemarks(keep, "aachen"))
		var want []curve.Remark
		if isNew {
			want = []curve.Remark{{Hospital: "aachen", Text: faultOfOwnStatistics}}
		}
		if !slices.Equal(report.Remarks, want) || strings.Contains(report.Text(), "other rows") != isNew {
			t.Errorf("the hospital's remarks are %v, want %v", report.Remarks, want)
		}
		if joint := fmt.Sprint(report.Joint(), report.Joint().Text()); strings.Contains(joint, "other rows") {
			t.Errorf("the verdict may leave the hospital: %s", joint)
		}
	}
}
