package workdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
)

func TestASubstituteNeverReachesTheOriginal(t *testing.T) {
	large := strings.Repeat("L", maxCopiedFile+1)
	for _, c := range []struct{ typed, opened, text string }{
		{"table", "table", "small"},
		{"data/table", "data/table", large},
		{"../data/table", "../data/table", "small"},
		{"../data/table", "../data/table", large},
		{"linked/table", "linked/table", "small"},
		{"linked/table", "../data/table", "small"},
		{"alias", "../data/table", "small"},
		{"alias", "alias", "small"},
	} {
		top := t.TempDir()
		root := filepath.Join(top, "project")
		for _, name := range []string{"table", "data/table", "../data/table"} {
			write(t, root, name, c.text)
		}
		write(t, top, "data/neighbour", "neighbour")
		write(t, top, "part", "part ")
		require.NoError(t, os.Symlink("../data", filepath.Join(root, "linked")))
		require.NoError(t, os.Symlink("../data/table", filepath.Join(root, "alias")))
		t.Chdir(root)

		s, err := Scan(".")
		require.NoError(t, err)
		f := clone(t, s)
		require.NoError(t, f.Substitute(c.typed, filepath.Join(top, "part")))
		f.expect(t, "cat "+c.opened+" ../data/neighbour linked/neighbour; echo rewritten > "+c.opened, "part neighbourneighbour")

		if got, err := os.ReadFile(c.opened); string(got) != c.text {
			t.Errorf("with a substitute for %s, the original %s has %d bytes (%v), want %d", c.typed, c.opened, len(got), err, len(c.text))
		}
		results := t.TempDir()
		require.NoError(t, f.Save(results))
		if HasSaved(results) {
			t.Errorf("the substitute for %s is among the saved files", c.typed)
		}
	}
}

func TestAScriptElsewhereFindsTheSubstituteBesideIt(t *testing.T) {
	top := t.TempDir()
	write(t, top, "project/train.sh", `cat "$(dirname "$0")/table"`)
	write(t, top, "project/table", "whole")
	write(t, top, "current/part", "part")
	script := filepath.Join(top, "project/train.sh")

	s, err := Scan(filepath.Join(top, "current"), "sh", script)
	require.NoError(t, err)
	f := clone(t, s)
	require.NoError(t, f.Substitute(filepath.Join(top, "project/table"), filepath.Join(top, "current/part")))
	f.run(t, "part", "sh", script)
}

func TestATablesNeighboursAreCopiedOrNamed(t *testing.T) {
	for _, c := range []struct {
		table, written, before string
		isShared               bool
	}{
		{"../data/all.csv", "../data/clean.pickle", "whole", false},
		{"../all.csv", "../clean.csv", "whole", false},
		{"../data/raw/all.csv", "../data/processed/clean.npy", "whole", false},
		{"../data/all.csv", "../out/clean.csv", "whole", false},
		{"../data/all.csv", "../data/clean.csv", strings.Repeat("L", maxCopiedFile+1), true},
		{"../data/all.csv", "../out/new.csv", "", true},
	} {
		root := filepath.Join(t.TempDir(), "src")
		write(t, root, "train.sh", "printf part > "+c.written)
		write(t, root, "../out/other.txt", "other")
		write(t, root, c.table, "whole")
		if c.before != "" {
			write(t, root, c.written, c.before)
			require.NoError(t, os.Chtimes(filepath.Join(root, c.written), time.Time{}, time.Unix(1e9, 0)))
		}

		s, err := Scan(root)
		require.NoError(t, err)
		require.NoError(t, s.AddNeighbours(filepath.Join(root, c.table), nil))
		warnings := s.Watch()
		f := clone(t, s)
		f.expect(t, "sh train.sh; cat "+c.written, "part")
		write(t, root, "../out/other.txt", "somebody else has changed this")

		warned := strings.Join(warnings(), "")
		if strings.Contains(warned, c.written) != c.isShared || warned != "" && !c.isShared {
			t.Errorf("writing %s draws the warning %q, want one: %v", c.written, warned, c.isShared)
		}
		results := t.TempDir()
		require.NoError(t, f.Save(results))
		if got, _ := os.ReadFile(filepath.Join(root, c.written)); !c.isShared && (string(got) != c.before || !HasSaved(results)) {
			t.Errorf("the user's %s has %q, want %q, and the program's version among the results", c.written, got, c.before)
		}
	}
}
