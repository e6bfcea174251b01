package service

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/study/proposal"
)

// The outcome follows from the input, so every round improves the model, whichever test patients the hospitals draw.
const selectingNetwork = "tick = \"20ms\"\n[analysis]\nOld = \"nnet(old ~ age, hidden = 2, rounds = 12)\"\n"

func TestAHospitalThatReturnsSeesItsFiguresOfBothModels(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		stalled := f.stall(3, 8)
		for i := range 4 {
			f.addTable(i, 150)
		}

		_, _, err := f.ask([]byte(askedDictionary), "net", selectingNetwork)
		require.NoError(t, err)
		f.answerAll("net", 1, 2, 3)
		stalled()
		f.end(3)
		for i := range 3 {
			f.wait(i, "net", proposal.Finished)
		}

		f.realResults = true // it fetches the result as soon as it runs
		f.start(3)
		folder := f.until(3, "net", "has results", func(l Listed) bool { return l.State == proposal.Finished && l.Results != "" }).Results
		reports, err := curve.Read(folder)
		require.NoError(t, err)

		r := reports[0]
		if !r.ByFullest || r.TestedBy != 4 || r.Other == nil {
			t.Fatal(r.Text())
		}
		own := r.Own[0].Points
		for _, round := range []int{r.Chosen, r.Other.Round} {
			if got, want := curve.At(own, round).Tested, own[0].Tested; got != want || got == 0 {
				t.Errorf("the model of round %d was tested on %v patients, and the first on %v", round, got, want)
			}
		}
		for _, name := range []string{"other.safetensors", "other-1.json"} {
			_, err := os.Stat(filepath.Join(folder, name))
			require.NoError(t, err)
		}
	})
}
