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
		public                  string // "" for a refusal
	}{
		{"data", "data", "data/vectors.txt", "data/vectors.txt"},
		{"data", "sample", "data/vectors.txt", "sample/vectors.txt"},
		{".", "sample", "sample/vectors.txt", "sample/vectors.txt"},
		{"data", "data", "data", ""},
		{"data", "data", "data/vector.txt", ""},
		{"data", "data", "notes.txt", ""},
		{"data/labs.csv", "data/labs.csv", "data/labs.csv", ""},
	} {
		r := project(t, withLoop, "data/labs.csv", patients, "data/vectors.txt", "1", "sample/vectors.txt", "2", "notes.txt", "")
		t.Chdir(r.Dir)
		r = Request{Dir: ".", Command: r.Command, Reads: c.reads, Tables: []string{c.folder}, Public: []string{c.declared}}
		if c.public == "" {
			if _, err := r.Pack(t.Context()); !strings.HasPrefix(fmt.Sprint(err), "--public") {
				t.Errorf("%+v: got %v, want a refusal", c, err)
			}
			continue
		}

		want, _ := os.Stat(c.public)
		if p := expectFiles(t, r, "train.py"); !os.SameFile(p.Public[c.declared], want) {
			t.Errorf("%+v: %v is public", c, slices.Collect(maps.Keys(p.Public)))
		}

		r.Files, r.Public = r.Public, nil
		if p := expectFiles(t, r, "train.py"); len(p.Public) > 0 {
			t.Errorf("%+v: --file has declared it public", c)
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
