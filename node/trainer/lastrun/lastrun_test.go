package lastrun

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/store/studyfiles"
)

func write(t *testing.T, dir, name, text string) {
	t.Helper()
	path := filepath.Join(dir, name)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o755))
}

func list(t *testing.T, dir string) (entries []string) {
	t.Helper()
	require.NoError(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			text, _ := os.ReadFile(path)
			entries = append(entries, fmt.Sprintf("%s %v %s", path[len(dir)+1:], info.Mode(), text))
		}
		return err
	}))
	return entries
}

func TestWhatAProgramWritesIsKeptAndCanBeErased(t *testing.T) {
	working, home, dir := t.TempDir(), t.TempDir(), t.TempDir()
	write(t, home, "key", "secret")
	write(t, working, "train.py", "given")
	write(t, working, "config", "given")

	r := Record(working)
	fmt.Fprint(r, "accuracy 0.9")
	write(t, working, "config", "changed")
	write(t, working, "out/model.pt", "new")
	write(t, working, "__pycache__/net.pyc", "compiled")
	require.NoError(t, os.Symlink(home, filepath.Join(working, "home")))
	require.NoError(t, os.Symlink(filepath.Join(home, "key"), filepath.Join(working, "key")))

	var archive bytes.Buffer
	require.NoError(t, r.Archive(&archive, true))
	if err := Extract(&archive, dir); !errors.Is(err, errFailed) {
		t.Errorf("got %v, want %v", err, errFailed)
	}
	want := []string{"printed.txt -rw------- accuracy 0.9", "program-files/config -rw------- changed", "program-files/out/model.pt -rw------- new"}
	if got := list(t, dir); !slices.Equal(got, want) {
		t.Errorf("kept %q, want %q", got, want)
	}

	require.NoError(t, MarkDue(dir))
	require.NoError(t, studyfiles.Erase(dir, studyfiles.Working))
	write(t, dir, OutputFile, "of a run that was under way")
	require.NoError(t, MarkDone(dir))
	if got := list(t, dir); got != nil {
		t.Errorf("an erasure has left %q", got)
	}
}

func TestAForgedArchiveWritesNothingElse(t *testing.T) {
	for _, entry := range []tar.Header{
		{Name: "state"},
		{Name: "../config.toml"},
		{Name: "program-files/../state"},
		{Name: "program-files/link", Typeflag: tar.TypeSymlink, Linkname: ".."},
		{Name: "program-files/huge", Size: maxBytes + 1},
		{Name: "program-files/cut off", Size: 9},
	} {
		var archive bytes.Buffer
		require.NoError(t, tar.NewWriter(&archive).WriteHeader(&entry))
		home := t.TempDir()
		if err := Extract(&archive, filepath.Join(home, "study")); err == nil || list(t, home) != nil {
			t.Errorf("%s: got the error %v and the files %q, want an error and no file", entry.Name, err, list(t, home))
		}
	}
}
