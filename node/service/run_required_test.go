package service

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/node/internal/lifecycle"
	"consilium/node/proposal"
	"consilium/node/store"
	"consilium/node/tables"
)

// proposeAfterASumOfAll proposes a training that three of four hospitals could continue, if an earlier sum had not covered all four.
func (f *federation) proposeAfterASumOfAll() (name string) {
	dictionary, files := cases.Ward(f.t, f.t.TempDir())
	earlier := store.Sum{Time: time.Now(), Study: "first", At: "first"}
	for _, m := range f.Roster.Members {
		earlier.Members = append(earlier.Members, store.Member{Key: identity.Fingerprint(m.PublicKey()), Name: m.Name})
	}
	for i, file := range files {
		added, err := tables.Add(f.t.Context(), f.Homes[i], file)
		require.NoError(f.t, err)
		earlier.Table = added.Table.Cut.Name
		require.NoError(f.t, store.AppendSum(f.Homes[i], earlier, true))
	}

	variables, err := os.ReadFile(dictionary)
	require.NoError(f.t, err)
	text := []byte(`name = "second"
dictionary = "dictionary.toml"
[analysis]
BMI = "nnet(bmi ~ age, rounds = 2)"
`)
	shown, err := f.services[0].Propose(f.t.Context(), Wanted{Files: map[string][]byte{"dictionary.toml": variables, proposal.StudyFile: text}})
	require.NoError(f.t, err)
	return shown.Name
}

// captureLog restarts a hospital, and returns a function that reads its log.
func (f *federation) captureLog(i int) func() string {
	log, err := os.Create(filepath.Join(f.t.TempDir(), "log"))
	require.NoError(f.t, err)
	f.t.Cleanup(func() { log.Close() })

	f.end(i)
	f.logger = slog.New(slog.NewTextHandler(log, nil))
	f.start(i)
	f.logger = nil

	return func() string {
		text, err := os.ReadFile(log.Name())
		require.NoError(f.t, err)
		return string(text)
	}
}

func waitsForH4(l Listed) bool {
	return l.Paused != nil && l.Paused.EarlierStudy == "first" && slices.Equal(l.Paused.Missing, []string{"h4"})
}

func TestAStudyResumesWhenARequiredHospitalIsBack(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		readLog := f.captureLog(0)
		awaitStall := f.stall(3, 0)
		name := f.proposeAfterASumOfAll()
		f.answerAll(name, 1, 2, 3)
		awaitStall()
		f.end(3)
		round := f.until(0, name, "waits for h4", waitsForH4).Round

		for range 30 {
			time.Sleep(7 * time.Second)
			for i := range 3 {
				if l := f.wait(i, name, proposal.Running); !waitsForH4(l) || l.Troubled || l.Round != round {
					t.Fatalf("hospital %d, round %d: got %q, want a pause for h4 in round %d", i+1, l.Round, l.Now, round)
				}
			}
		}

		f.start(3)
		back := time.Now()
		f.wait(0, name, proposal.Finished)
		if took := time.Since(back); took > lifecycle.RetryAfter/2 {
			t.Errorf("the study finished %v after h4 was back, want at most %v", took, lifecycle.RetryAfter/2)
		}
		for _, unwanted := range []string{"level=ERROR", "waits for h2", "waits for h3"} {
			if log := readLog(); strings.Contains(log, unwanted) {
				t.Errorf("the log has %q:\n%s", unwanted, log)
			}
		}
	})
}
