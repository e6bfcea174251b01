package service

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/mounting"
	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/results/resultdir"
	"consilium/node/store/studyfiles"
)

// finished runs a small study among three hospitals, and returns the first one's folder of results.
func finished(t *testing.T, f *federation) (*ending, string) {
	e := newEnding(t, f, small)
	e.answerAll(endingName, 1, 2)
	time.Sleep(idleInterval)
	return e, e.until(0, endingName, "has results", func(l Listed) bool { return l.Results != "" }).Results
}

// restartAfter makes a change while the first hospital is off, and lets its clean-up run.
func (e *ending) restartAfter(change func() error) {
	e.t.Helper()
	e.end(0)
	require.NoError(e.t, change())
	e.start(0)
	time.Sleep(time.Second)
}

func hasModel(folder string) bool { return exists(filepath.Join(folder, "model.json")) }

func TestADeletionCoversWhatWasConfirmedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, folder := finished(t, newFederation(t, 3))
		saved := folder + "-2026"
		require.NoError(t, os.CopyFS(saved, os.DirFS(folder)))

		shown, err := e.delete(0, endingName, false)
		require.NoError(t, errors.Join(err, os.WriteFile(filepath.Join(folder, "model-2025.json"), nil, 0o600)))
		err = NewClient(e.Homes[0]).Do(t.Context(), "/studies/pilot/delete", studyfiles.DeleteRequest{Confirmed: true, Shown: &shown}, &shown)
		if err == nil || !strings.Contains(err.Error(), "have changed") || !hasModel(folder) {
			t.Fatalf("got %v, want a refusal because a file was not shown", err)
		}

		if d, err := e.delete(0, endingName, true); err != nil || !slices.Contains(d.Files, "model-2025.json") || exists(folder) {
			t.Fatalf("got %+v, %v, want the file to be named and the folder to be gone", d, err)
		}
		if d, err := e.delete(0, endingName, true); err != nil || d.Results != "" {
			t.Errorf("a repeated command: got %+v, %v, want it to leave the copy", d, err)
		}

		working := filepath.Join(e.dir(0), "program")
		e.restartAfter(func() error {
			return errors.Join(os.CopyFS(folder, os.DirFS(saved)), os.CopyFS(working, os.DirFS(saved)))
		})
		for _, kept := range []string{saved, folder, working} {
			if !hasModel(kept) {
				t.Errorf("a restart has erased %s", kept)
			}
		}
	})
}

func TestAnInterruptedDeletionSparesCopies(t *testing.T) {
	long.SkipIfShort(t)

	const listed = `{"results": "results/pilot", "files": ["model.json", "study.json"]}`
	nothing := func(string, string) error { return nil }
	for name, c := range map[string]struct {
		mark  string
		then  func(dir, folder string) error
		stays bool // results/pilot
	}{
		"after the mark": {mark: listed, then: nothing},
		"another study has taken the folder": {mark: listed, stays: true, then: func(_, folder string) error {
			return os.WriteFile(filepath.Join(folder, resultdir.AboutFile), []byte(`{"study": "other"}`), 0o600)
		}},
		"0.7.0, after the mark":    {then: nothing},
		"0.7.0, after the results": {then: func(_, folder string) error { return os.RemoveAll(folder) }},
		"0.7.0, complete, and the results were put back": {stays: true, then: func(dir, _ string) error {
			return studyfiles.Erase(dir, studyfiles.Deletable...)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e, folder := finished(t, newFederation(t, 3))
				dir := e.dir(0)
				e.restartAfter(func() error {
					return errors.Join(
						os.CopyFS(folder+"-2", os.DirFS(folder)),
						os.WriteFile(filepath.Join(dir, "deleted"), []byte(c.mark), 0o600),
						c.then(dir, folder),
					)
				})

				if hasModel(folder) != c.stays || !hasModel(folder+"-2") {
					t.Errorf("the results stay: %v, want %v; their copy stays: %v", hasModel(folder), c.stays, hasModel(folder+"-2"))
				}
				if exists(filepath.Join(dir, studyfiles.ResultFile)) || !studyfiles.IsComplete(dir) {
					t.Error("the deletion was not completed")
				}
			})
		})
	}
}

func TestADeletionMakesRoomForItsMark(t *testing.T) {
	if !mounting.Isolate(t) {
		return
	}

	synctest.Test(t, func(t *testing.T) {
		homes := nodetest.Honest(t, 3)
		homes.Simulate()
		disk := filepath.Join(homes.Homes[0], "studies")
		mounting.Mount(t, disk, "-t", "tmpfs", "-o", "size=1m", "none")

		e, folder := finished(t, startFederation(t, homes))
		if err := os.WriteFile(filepath.Join(disk, "ballast"), make([]byte, 1<<20), 0o600); !durable.IsFull(err) {
			t.Fatalf("got %v, want the disk to be full", err)
		}

		_, err := e.delete(0, endingName, true)
		if events := e.lines(0, record.Removed, ""); err != nil || exists(folder) || !studyfiles.IsComplete(e.dir(0)) || events != 1 {
			t.Errorf("got %v and %d events, want a complete deletion with one event", err, events)
		}
	})
}

func TestResultsReturnAfterADeletionThatWasNotMarked(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		e, folder := finished(t, newFederation(t, 3))
		time.Sleep(time.Second)

		makeRoom := durable.SimulateFull(e.Homes[0], func(string) bool { return true })
		if _, err := e.delete(0, endingName, true); err == nil || exists(folder) {
			t.Fatalf("got %v, want the results to be removed without a mark", err)
		}
		makeRoom()

		time.Sleep(2 * retryAfter)
		if !exists(filepath.Join(folder, resultdir.AboutFile)) {
			t.Error("the results have not been fetched again")
		}
	})
}

func TestTheEndOfATrainingSparesCopiesOfItsModel(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		e := newEnding(t, newFederation(t, 4), endingKinds["network"])
		release := e.interrupt()
		time.Sleep(time.Second)
		names := []string{"model-good.safetensors", "model-2026.json", "report-for-the-board.html"}
		for _, name := range names {
			require.NoError(t, os.WriteFile(filepath.Join(e.Homes[0], "results", endingName, name), nil, 0o600))
		}

		release()
		folder := e.until(0, endingName, "has results", func(l Listed) bool { return l.Results != "" }).Results
		for _, name := range names {
			if !exists(filepath.Join(folder, name)) {
				t.Errorf("%s is gone", name)
			}
		}
	})
}
