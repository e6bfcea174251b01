package trainer

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// testdata/habits.py and ports.py have the programs.
func TestAuditFindsStatisticsOfOwnRows(t *testing.T) {
	place := servePromise(t)

	// Each program is started about twenty times. TestJudgeRows tries the verdicts without any.
	sample := []string{"augmented", "own mean, augmented", "pooled in a buffer", "mean at one hospital"}

	const silent, own = "^$", "^One patient's gradient depends[^|]*$"
	const resampled, unchecked = "^[^|]*repeats or drops examples[^|]*$", "^It could not be checked[^|]*$"
	for habit, want := range map[string]string{
		"constants": silent, "augmented": silent, "filtered and shuffled": silent, "random split": silent,
		"constantly oversampled": silent, "test rows too": silent, "some test rows": silent,
		"GRU": silent, "transformer": silent, "multiple instances": silent, "sparse embedding": silent,
		"randomly oversampled": resampled, "evenly oversampled": resampled, "own width": "model of another shape",
		"noise for the table": unchecked, "undersampled": unchecked, "mildly undersampled": "pos_weight",
		"own numbering": "^[^|]*numbers labels by its own rows[^|]*$", "test rows by their mean": "^One test patient[^|]*$",
		"pooled": silent, "pooled in a buffer": "contains figures from consilium.pooled",
		"own mean": own, "own mean, augmented": own, "own mean, random split": own, "own imputation": own, "own class weight": own,
		"mean at one hospital": "^The loss of a batch is not the weighted mean[^|]*$",
	} {
		if !long.Run() && !slices.Contains(sample, habit) {
			continue
		}
		t.Run(habit, func(t *testing.T) {
			var hospitals []Config
			for i, rows := range pooledTables(t, 1, 0.1, 450, 90, 90) {
				test := make([]bool, rows.Rows)
				for row := range test {
					test[row] = isTestRow(row)
				}
				hospitals = append(hospitals, Config{Place: place, Number: i + 1})
				hospitals[i].SetTable(rows, pooledVariables, test)
			}

			b := promiseCase{Habit: habit}.bundle()
			s := Start{Parties: 3}
			err := Inspect(t.Context(), hospitals[0], b, s)
			if err == nil {
				require.NoError(t, Audit(t.Context(), b, s, hospitals...))
			}
			got := strings.Join(findingsToShow(b.Findings, true), "|")
			if err != nil {
				got = err.Error()
			}
			if !regexp.MustCompile(want).MatchString(got) {
				t.Errorf("the audit says %q, want %s", got, want)
			}
		})
	}
}

func TestAuditRefusesAHospitalThatBuildsAnotherModel(t *testing.T) {
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
name, size = {2: ("w", 2), 3: ("renamed", 1)}.get(consilium.start()["number"], ("w", 1))
list(consilium.rounds([(name, np.zeros(size, "f4"))]))
`, Config{})
	require.NoError(t, err)
	auditAt := func(number int) error {
		b, err := ParseBundle(s.plan.Encode())
		require.NoError(t, err)
		return Audit(t.Context(), b, Start{}, s.config(number, ""))
	}

	require.NoError(t, auditAt(1))
	wantError(t, auditAt(2), `tensor "w" has the shape [2] here, and [1] in the study`)
	wantError(t, auditAt(3), `lacks the tensor "w"`)

	// A node says the same when it starts the program for a round.
	larger := &initialModel{replyHeader: replyHeader{Tensors: []Tensor{{Name: "w", DType: "F32", Shape: []int{2}}}}}
	wantError(t, s.plan.matches(larger), `tensor "w" has the shape [2] here, and [1] in the study, so give that a fixed size`)
}
