package service

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// A regression has no key carry, and this one waits for the hospital that stalls.
func TestAStoppedTrainingKeepsNoPairsOfLBFGS(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.realResults = true
		for i := range 4 {
			f.end(i)
			f.start(i)
			f.addTable(i, 150)
		}
		stalled := f.stall(3, 6)
		hasPairs := func(home string) bool {
			files, _ := filepath.Glob(filepath.Join(home, "*", "*", "*"))
			return slices.ContainsFunc(files, func(file string) bool {
				content, _ := os.ReadFile(file)
				return bytes.Contains(content, []byte("/lbfgs "))
			})
		}

		const study = "tick = '20ms'\nsmallest_set = 4\n[analysis]\nOld = 'nnet(old ~ age, decay = 1, optimiser = \"carried-lbfgs\")'\n"
		_, _, err := f.ask([]byte(askedDictionary), "net", study)
		require.NoError(t, err)
		f.answerAll("net", 1, 2, 3)
		stalled()
		if !hasPairs(f.Homes[3]) {
			t.Fatal("no pairs are saved while the training runs")
		}

		f.answer(0, "net", false)
		await.Until(t, "the pairs are gone", func() bool { return !slices.ContainsFunc(f.Homes, hasPairs) })
	})
}
