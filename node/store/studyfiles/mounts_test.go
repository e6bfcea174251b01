package studyfiles

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"consilium/internal/test/mounting"
	"consilium/internal/test/require"
)

// create writes a file of four bytes.
func create(t *testing.T, dir, name string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	require.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte("rows"), 0o600)))
	return path
}

func exists(path string) bool { return hasMark(filepath.Split(path)) }

func TestErasingCrossesNoMount(t *testing.T) {
	if !mounting.Isolate(t) {
		return
	}

	// The study's folder is named by a relative path through a link, which the kernel's table does not show.
	archive := t.TempDir()
	t.Chdir(t.TempDir())
	require.NoError(t, os.Symlink(t.TempDir(), "study"))
	scan := create(t, archive, "2019/scan")
	gone := []string{create(t, "study", "program/data/cache"), create(t, "study", "program/z/\xff")}

	mounting.Mount(t, "study/program/data/CT scans", "--bind", archive)
	mounting.Mount(t, create(t, "study", "program/one"), "--bind", scan)
	mounting.Mount(t, "study/program/scratch", "-t", "tmpfs", "none")
	mounting.Mount(t, "study/trials-1", "--bind", archive)
	scratch := create(t, "study", "program/scratch/rows")

	if size := Size("study/program"); size != 8 {
		t.Errorf("it would free %d bytes, want 8", size)
	}
	if found := otherDevices("study/program"); !slices.Equal(found, []string{"study/program/scratch"}) {
		t.Errorf("device numbers show %q, want the tmpfs", found)
	}

	require.NoError(t, Erase("study", Working))
	if !exists(scan) || !exists(scratch) || slices.ContainsFunc(gone, exists) {
		t.Errorf("want %q to be erased, and nothing in a mount", gone)
	}
	want := []Spared{{Path: "study/program/data/CT scans"}, {Path: "study/program/one"}, {Path: "study/program/scratch"}, {Path: "study/trials-1"}}
	if spared, err := ListSpared("study"); !slices.Equal(spared, want) {
		t.Errorf("got %v, %v, want %v", spared, err, want)
	}

	root, err := os.OpenRoot("study")
	require.NoError(t, err)
	defer root.Close()
	if err := removeEntry(root, "study/program", nil); !errors.Is(err, syscall.EBUSY) || !exists(scan) {
		t.Errorf("a mount that was not listed: got %v, want it to be busy and intact", err)
	}
}

func TestALinkedWorkingFolderStaysAndIsNamed(t *testing.T) {
	top, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	rows := create(t, top, "scratch/rows.csv")
	log := create(t, top, "study/program.log")
	dir := filepath.Dir(log)
	require.NoError(t, os.Symlink("../scratch", filepath.Join(dir, "program")))

	require.NoError(t, Erase(dir, Working))
	want := []Spared{{Path: filepath.Join(dir, "program"), Target: filepath.Dir(rows)}}
	if spared, err := ListSpared(dir); !slices.Equal(spared, want) || !exists(rows) || exists(log) {
		t.Errorf("got %v, %v, want %v, and only the log to be erased", spared, err, want)
	}
}

func TestAMarkCoversNothingOutsideTheHome(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, MarkDeleted(dir, Scope{Results: "results/risk", Files: []string{"../../../scan"}}))
	if scope, listed, err := ReadScope(dir); listed || scope.Files != nil || err != nil {
		t.Errorf("got %+v, %v, want the mark to count as damaged", scope, err)
	}
}
