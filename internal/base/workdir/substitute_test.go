package workdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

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
