package job

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/record"
	"consilium/node/study"
	"consilium/protocol"
)

func TestAFileStandsForOneStudyInAHome(t *testing.T) {
	file := filepath.Join(t.TempDir(), "study.toml")
	require.NoError(t, os.WriteFile(file, []byte("task = \"synthetic\"\n"), 0o600))
	written, err := study.Read(file)
	require.NoError(t, err)

	// The safe quorum is the default among five only if it costs no dropout.
	find := func(home string, dropouts int) *ByHand {
		found, err := FindByHand(home, written, protocol.Thresholds{Parties: 5, Dropouts: dropouts})
		require.NoError(t, err)
		return found
	}
	leave := func(home, name string) {
		dir := node.StudyDir(home, written.Hash())
		require.NoError(t, os.MkdirAll(dir, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}

	t.Run("a new one gets the defaults, and keeps them", func(t *testing.T) {
		home := t.TempDir()
		leave(home, "data-folder") // as a trial does
		first := find(home, 1)
		if s := first.Study; s.Quorum != study.QuorumSafe || s.IsFromEarlierRelease() || s.Folder() != written.Folder() {
			t.Errorf("got %q in %q, want the safe quorum and the computation, beside the file", s.Text(), s.Folder())
		}
		if find(home, 2).Study.Hash() == first.Study.Hash() {
			t.Fatal("the other roster has the same defaults: the test shows nothing")
		}

		expectBegun(t, first, home, false)
		require.NoError(t, first.Save(home))
		expectBegun(t, first, home, true)
		if again := find(home, 2).Study; again.Hash() != first.Study.Hash() {
			t.Errorf("got %q, want the stored %q", again.Text(), first.Study.Text())
		}
	})

	t.Run("one of an earlier release gets none", func(t *testing.T) {
		home := t.TempDir()
		leave(home, "paid")
		if s := find(home, 1).Study; s.Hash() != written.Hash() {
			t.Errorf("got %q, want the text as it was written", s.Text())
		}
		expectBegun(t, find(home, 1), home, true)
	})
}

func expectBegun(t *testing.T, b *ByHand, home string, want bool) {
	t.Helper()
	if got, err := b.IsBegun(home); got != want || err != nil {
		t.Errorf("the study has begun: %v, %v; want %v", got, err, want)
	}
}

func TestARetiredMethodStopsOnlyAnUnfinishedFile(t *testing.T) {
	const dictionary = "[variable]\nage = {range = [0, 120]}\ndied = {levels = ['no', 'yes']}\n"
	text := asking("", `nnet(died ~ age, optimiser = "lbfgs")`)
	s, err := study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
	require.NoError(t, err)
	home := t.TempDir()
	log, err := record.Open(home)
	require.NoError(t, err)
	defer log.Close()

	end := func(hash protocol.Hash, why error) error {
		r := &Recorder{record: log, event: record.Event{Study: s.Name, Hash: hash.String()}}
		require.NoError(t, r.End([]byte("state"), why))
		return AsWritten(s).Retired(home)
	}
	if end(protocol.Hash{1}, nil) == nil || end(s.Hash(), os.ErrClosed) == nil {
		t.Error("a file without a result may go on")
	}
	require.NoError(t, end(s.Hash(), nil))
}
