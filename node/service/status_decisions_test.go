package service

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/study/proposal"
)

func TestAnUndecidedHospitalIsCalledOfflineWhileItIs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.end(3)
		name := f.propose(0, "name = \"pilot\"\nneeds = \"all\"\n"+small)
		f.answerAll(name, 1)

		const undecided = "H3 and H4 have not decided yet."
		f.until(0, name, "calls h4 offline", func(l Listed) bool { return l.Now == undecided+" H4 is offline." })
		f.start(3)
		f.until(0, name, "calls nobody offline", func(l Listed) bool { return l.Now == undecided })
	})
}

func TestAProposersStopIsNoRejection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		readLog := f.captureLog(1)
		name := f.propose(0, "name = \"pilot\"\n"+small)
		f.wait(1, name, proposal.Asked)
		f.answer(0, name, false)

		for i := range 3 {
			f.until(i, name, "is stopped by h1", func(l Listed) bool {
				return l.Now == "Stopped by H1, which proposed it: “a reason”" && l.Ended.By == "h1"
			})
		}
		for want, text := range map[string]string{"stopped it on": f.receipt(0, name), "pilot: stopped by h1": readLog()} {
			if !strings.Contains(text, want) || strings.Contains(strings.ToLower(text), "rejected") {
				t.Errorf("want %q and no rejection in:\n%s", want, text)
			}
		}
	})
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
