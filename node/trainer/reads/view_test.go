package reads

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
)

func TestHalvingKeepsTheHeaderAndTheNumberOfRows(t *testing.T) {
	for text, want := range map[string][2]string{
		"a;b\n1,5;x\n2;y\n3;z": {"a;b\n1,5;x\n1,5;x\n3;z\n", "a;b\n2;y\n2;y\n2;y\n"},
		"1 2\r\n3 4\r\n":       {"1 2\r\n1 2\r\n", "3 4\r\n3 4\r\n"},
		"a\n\"x\ny\"\nz\n":     {"a\n\"x\ny\"\n\"x\ny\"\n", "a\nz\nz\n"},
		"a\n1\n":               {"a\n1\n", "a\n1\n"},
	} {
		if got := [2]string{string(HalveRows([]byte(text), false)), string(HalveRows([]byte(text), true))}; got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func stageView(t *testing.T, folder string, others bool) *Stage {
	view, err := NewView(folder, t.TempDir(), others)
	require.NoError(t, err)
	st, err := (&Spec{Path: "."}).NewStage(t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, st.Close()) })
	require.NoError(t, st.Fill(Data{Folder: folder, View: view}))
	return st
}

func TestAViewHasHalfOfTheFoldersPatients(t *testing.T) {
	folder := folderWith(t, "labs.csv", "x\n1\n2\n", "classes.txt", "no\nyes\nmaybe\n", "a.pth", "A ", "b.pth", "B ",
		"scans/1.png", "s1 ", "scans/2.png", "s2 ", "scans/3.png", "larger ", "masks/1.png", "m1 ", "masks/2.png", "m2 ",
		"p1/ecg.npy", "e1 ", "p2/ecg.npy", "e2 ")
	const show = "cat labs.csv classes.txt *.pth scans/* masks/* p?/*"
	expectOutput(t, stageView(t, folder, false).Dir, show, "x 1 1 no yes maybe A B s1 s1 larger m1 m1 e1 e1")
	expectOutput(t, stageView(t, folder, true).Dir, show, "x 2 2 no yes maybe A B s2 s2 larger m2 m2 e2 e2")
	expectOutput(t, folder, show, "x 1 2 no yes maybe A B s1 s2 larger m1 m2 e1 e2")
}

func TestAViewLinksNoOriginalThatAStageWouldCopy(t *testing.T) {
	// The sparse files exceed what a stage copies.
	folder := folderWith(t, "b.raw", "", "c.raw", "", "z.csv", "x\n1\n2\n")
	require.NoError(t, os.Truncate(filepath.Join(folder, "b.raw"), maxCopiedBytes+1))
	require.NoError(t, os.Truncate(filepath.Join(folder, "c.raw"), maxCopiedBytes+2))
	expectOutput(t, stageView(t, folder, false).Dir, `for f in $(find . -type l); do basename $(readlink $f); done; cat z.csv`, "b.raw b.raw x 1 1")

	// Of two similar files, a stage has room for only the first.
	require.NoError(t, os.Truncate(filepath.Join(folder, "b.raw"), maxCopiedBytes*3/4))
	require.NoError(t, os.Truncate(filepath.Join(folder, "c.raw"), maxCopiedBytes*3/4))
	view, err := NewView(folder, t.TempDir(), false)
	require.NoError(t, err)
	if last := view.entries[len(view.entries)-1]; last.name != "c.raw" || filepath.Base(last.original) != "c.raw" {
		t.Errorf("the link %s leads to %s, want c.raw for both", last.name, last.original)
	}
}
