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
	"consilium/node/proposal"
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
		const keys = "population = 'older'\ntick = '20ms'\n[analysis]\nSex = 'nnet(sex ~ age, rounds = 2%s)'\n"
		isWarned := func(shown *Shown) bool {
			return strings.Contains(strings.Join(shown.Implausible, " "), "few distinct rows")
		}

		shown, spec, err := f.ask(dictionary, "apart", fmt.Sprintf(keys, `, split = "rows"`))
		require.NoError(t, err)
		if isWarned(shown) {
			t.Errorf("with the option, the proposer reads %q", shown.Implausible)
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

		shown, _, err = f.ask(dictionary, "together", fmt.Sprintf(keys, ""))
		require.NoError(t, err)
		if !isWarned(shown) {
			t.Errorf("without the option, the proposer reads %q", shown.Implausible)
		}
	})
}
