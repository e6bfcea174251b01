package lastrun

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// archiveOf returns an archive with these empty files, which has no end yet.
func archiveOf(t *testing.T, names ...string) *bytes.Buffer {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, name := range names {
		require.NoError(t, w.WriteHeader(&tar.Header{Name: name}))
	}
	return &archive
}

// unread is the content of the file huge. It notes whether that file exists while it is read, and fails.
type unread struct{ was *bool }

func (u unread) Read([]byte) (int, error) {
	entries, _ := filepath.Glob(filepath.Join("study", FilesFolder, "huge"))
	*u.was = *u.was || entries != nil
	return 0, io.ErrUnexpectedEOF
}

func TestALastRunCannotFillTheHome(t *testing.T) {
	t.Chdir(t.TempDir())

	// The second file would fit by itself.
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	require.NoError(t, w.WriteHeader(&tar.Header{Name: OutputFile, Size: 1}))
	_, _ = w.Write([]byte("1"))
	require.NoError(t, w.WriteHeader(&tar.Header{Name: FilesFolder + "/huge", Size: maxBytes}))
	wasCreated := false
	if err := Extract(io.MultiReader(&archive, unread{&wasCreated}), "study"); err == nil || wasCreated {
		t.Errorf("a file beyond the room that is left was begun: %v (%v)", wasCreated, err)
	}

	many := append(slices.Repeat([]string{failedEntry}, maxFiles+1), FilesFolder+"/last")
	if _ = Extract(archiveOf(t, many...), "study"); list(t, "study") != nil {
		t.Errorf("after %d entries, got %q", maxFiles, list(t, "study"))
	}

	r := Record(t.TempDir())
	fmt.Fprint(r, strings.Repeat("x", maxOutput), "end")
	if len(r.output) != maxOutput || !bytes.HasSuffix(r.output, []byte("end")) {
		t.Errorf("%d bytes of the output are kept, want the last %d", len(r.output), maxOutput)
	}
}

func TestARunAfterACrashReplacesWhatTheFirstHasLeft(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, FilesFolder+"/half", "of the first run")
	require.NoError(t, MarkDue(dir))
	require.NoError(t, Extract(archiveOf(t, OutputFile), dir))
	if !IsDue(dir) {
		t.Error("a crash before MarkDone would lose the run")
	}

	require.NoError(t, MarkDone(dir))
	if got, want := list(t, dir), []string{"printed.txt -rw------- "}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if err := Extract(archiveOf(t), dir); !errors.Is(err, errArchive) {
		t.Errorf("a launcher that dies before its first entry gives %v, want %v", err, errArchive)
	}
}

func TestNoErrorNamesAScriptsFile(t *testing.T) {
	const name = FilesFolder + "/Miller"
	if err := Extract(archiveOf(t, name, name), t.TempDir()); err == nil || strings.Contains(err.Error(), "Miller") {
		t.Errorf("a file that comes twice gives %v, want an error without its name", err)
	}
}

func TestACopyHasOnlyWhatTheScriptHasLeft(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	for _, name := range []string{OutputFile, FilesFolder + "/model", "round-1.key"} {
		write(t, from, name, "")
	}
	require.NoError(t, os.Symlink("../round-1.key", filepath.Join(from, FilesFolder, "link")))

	require.NoError(t, Copy(from, to))
	if got, want := list(t, to), []string{"printed.txt -rw------- ", "program-files/model -rw------- "}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
