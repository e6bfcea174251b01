package service

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

func TestEqualRowsAreDrawnSeparatelyOrWarnedOf(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		// Each hospital has eight kinds of row, 50 times each. The population has six of them.
		f := newFederation(t, 3)
		text := "age,sex\n"
		for row := range 400 {
			text += fmt.Sprintf("%d,%c\n", 40+10*(row/2%4), "fm"[row%2])
		}
		file := filepath.Join(t.TempDir(), "table.csv")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		for _, home := range f.Homes {
			_, err := tables.Add(t.Context(), home, file)
			require.NoError(t, err)
		}

		dictionary := []byte(askedDictionary + "[population]\nolder = \"age > 42\"\n")
		const keys = "population = 'older'\ntick = '20ms'\n[analysis]\nSex = 'nnet(sex ~ age, rounds = 2)'\n"
		isWarned := func(shown *Shown) bool {
			return strings.Contains(strings.Join(shown.Implausible, " "), "few distinct rows")
		}

		shown, spec, err := f.ask(dictionary, "apart", keys)
		require.NoError(t, err)
		if isWarned(shown) {
			t.Errorf("with the default, the proposer reads %q", shown.Implausible)
		}
		f.answerAll("apart", 1, 2)

		marked := 0
		for i := range 3 {
			f.wait(i, "apart", proposal.Finished)
			counts, err := f.heldOut(i, "apart")
			if err != nil || counts[""] != 100 || counts["yes"] < 50 || counts["yes"] > 160 {
				t.Errorf("hospital %d: %v, %v; want 100 rows without a mark, and about 102 test rows", i+1, counts, err)
			}
			marked += counts["yes"]
		}
		if tested := int(f.answersOf(0, spec)[0].Glance["nobs.test"]); marked != tested {
			t.Errorf("%d patients are marked, and %d were tested", marked, tested)
		}

		stored := firstLine + "name = 'together'\ndictionary = 'd.toml'\n" + keys
		f.proposeUnchecked(0, map[string][]byte{"study.toml": []byte(stored), "d.toml": dictionary})
		if shown = f.read(0, "together"); !isWarned(shown) {
			t.Errorf("without the option, the proposer reads %q", shown.Implausible)
		}
	})
}

func TestATaskWarnsOfEqualRowsThatItHoldsOutTogether(t *testing.T) {
	const task = `name = "t"
title = "t"
source = "invented"
max_rows = 1000
table = { header = true, separator = ",", missing = [""] }
feature = [{ column = "age", kind = "number", min = 0, max = 120 }]
label.rule = "ill > 0"
model.kind = "logistic"
training = { trainer = "fedsgd", rounds = 3, rate = 1.0, local_epochs = 1 }
fixed_point = { fraction_bits = 32, range = 1000000.0 }
single_file = { file = "all.csv", hospitals = 3 }
`
	for _, c := range []struct {
		keys  string
		codes int // distinct values of a column that the task does not read
		warns bool
	}{
		{"", 1, true},
		{"", 480, false},
		{"test_fraction = 0.0", 1, false},
		{"privacy.epsilon = 1.0", 480, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			// The task sees 48 kinds of row, ten times each.
			text := "age,ill,code\n"
			for row := range 480 {
				text += fmt.Sprintf("%d,%d,%d\n", 40+row/2%24, row%2, row%c.codes)
			}
			file := filepath.Join(t.TempDir(), "table.csv")
			require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
			home := newFederation(t, 3).Homes[0]
			_, err := tables.Add(t.Context(), home, file)
			require.NoError(t, err)

			files := map[string][]byte{"task.toml": []byte(task), proposal.StudyFile: []byte("task = 'task.toml'\n" + c.keys)}
			shown, err := NewClient(home).Propose(t.Context(), Wanted{Files: files, Accept: exactly})
			require.NoError(t, err)
			if strings.Contains(strings.Join(shown.Implausible, " "), "few distinct rows") != c.warns {
				t.Errorf("%+v: the proposer reads %q", c, shown.Implausible)
			}
		})
	}
}
