package scriptpack

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestOnlyADataFileOfTheFolderCanBeDeclaredPublic(t *testing.T) {
	for _, c := range []struct {
		reads, folder, declared string
		public, packed          string
	}{
		{"data", "data", "data/vectors.txt", "data/vectors.txt", "train.py"},
		{"data", "sample", "data/vectors.txt", "sample/vectors.txt", "train.py"},
		{".", "sample", "sample/vectors.txt", "sample/vectors.txt", "train.py"},
		{"data", "data", "data", "", "train.py"},
		{"data", "data", "notes.txt", "", "notes.txt train.py"},
		{".", ".", "helper.py", "", "helper.py train.py"},
	} {
		r := project(t, withLoop, "data/labs.csv", patients, "data/vectors.txt", "1", "sample/vectors.txt", "2", "notes.txt", "", "helper.py", "")
		t.Chdir(r.Dir)
		r = Request{Dir: ".", Command: r.Command, Reads: c.reads, Tables: []string{c.folder}, Files: []string{c.declared}}
		r.Declared = r.Files

		p := expectFiles(t, r, c.packed)
		want, _ := os.Stat(c.public)
		if got := p.Public[c.declared]; (got != nil || want != nil) && !os.SameFile(got, want) {
			t.Errorf("%+v: %v is public", c, slices.Collect(maps.Keys(p.Public)))
		}
	}
}

func TestAFolderNamedInTheCommandIsNotPacked(t *testing.T) {
	r := project(t, withLoop, "exports/2025.csv", patients)
	r.Command = append(r.Command, "--out", "exports")
	expectFiles(t, r, "train.py")
}

func TestAScriptThatApproversCouldNotReadIsRefused(t *testing.T) {
	r := project(t, withLoop)
	r.Reads = "../data/all.csv"
	r.Command[1] = filepath.Join(r.Dir, "train.py")
	if _, err := r.Pack(t.Context()); !strings.Contains(fmt.Sprint(err), "cannot be packed by its absolute path") {
		t.Errorf("got %v, want a refusal", err)
	}

	r.Command = []string{"interpreter", "train.py", "/tmp/logs"}
	_, err := r.Pack(t.Context())
	require.NoError(t, err)
}
