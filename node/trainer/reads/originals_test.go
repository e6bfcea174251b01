package reads

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
)

// protect makes the files whose path has a word read-only, even for root.
func protect(t *testing.T, word string) {
	before := isWritable
	t.Cleanup(func() { isWritable = before })
	isWritable = func(name string) bool { return !strings.Contains(name, word) }
}

// launch runs a script on a folder of which two bytes are copied. It runs in that folder, and finds the stage's data at $DATA.
func launch(t *testing.T, folder, script string, log ChangeLog) {
	st, err := (&Spec{Path: "data"}).NewStage(t.TempDir())
	require.NoError(t, err)
	st.copyBudget = 2
	require.NoError(t, st.Fill(Data{Folder: folder, Changes: log}))

	expectOutput(t, folder, "DATA='"+st.Dir+"/data'; "+script, "")
	st.NoteChanges()
	st.NoteChanges()
	require.NoError(t, st.Close())
}

func remarksIn(t *testing.T, dir string) string {
	var report curve.Report
	require.NoError(t, report.AddRemarks(dir, "bern"))
	return fmt.Sprint(report.Remarks)
}

func TestChangedOriginalsAreCountedAndOnlySomeHoldTheNextLaunch(t *testing.T) {
	protect(t, "sealed")
	for _, c := range []struct {
		script string
		files  int
		isHeld bool
	}{
		{`echo >"$DATA/copied"; touch "$DATA/new" new; rm "$DATA/Miller"`, 0, false},
		{`echo >>"$DATA/Miller"`, 1, true},
		{`rm "$(realpath "$DATA/Miller")"`, 1, false},
		{`echo >>copied; echo >>sealed; rm Miller`, 3, false},
		{`mv "$PWD" "$PWD-away"; mkdir "$PWD"`, 0, false}, // as the mount point of a disk that is away
		{`rm -r "$PWD"`, 3, false},
	} {
		var names strings.Builder
		dir := t.TempDir()
		launch(t, folderWith(t, "copied", "c", "Miller", "large", "sealed", "large"), c.script, ChangeLog{dir, &names})

		remarks := remarksIn(t, dir)
		if strings.Contains(remarks, fmt.Sprint(c.files, " file")) != (c.files > 0) || strings.Contains(remarks, "Miller") {
			t.Errorf("after %s the results say %s, want %d files and no name", c.script, remarks, c.files)
		}
		if strings.Count(names.String(), "\n") != c.files || strings.Contains(names.String(), "Miller") != (c.files > 0) {
			t.Errorf("after %s the log has %q, want %d names", c.script, &names, c.files)
		}
		if err := (Site{}).CheckApproval(dir); (err != nil) != c.isHeld || strings.Contains(fmt.Sprint(err), "Miller") {
			t.Errorf("after %s the next launch gets %v, want held = %t and no name", c.script, err, c.isHeld)
		}
		require.NoError(t, Site{}.Approve(dir, ""))
		require.NoError(t, Site{}.CheckApproval(dir))
	}
}

func TestAnOriginalCountsOnceInAllLaunches(t *testing.T) {
	folder, dir := folderWith(t, "a", "large", "b", "large"), t.TempDir()
	for _, name := range []string{"a", "b", "a"} {
		launch(t, folder, "echo >>"+name, ChangeLog{Dir: dir})
	}
	if got := remarksIn(t, dir); !strings.Contains(got, "2 files") {
		t.Errorf("the results say %s, want 2 files", got)
	}
}

func TestAFolderThatIsCopiedWholeMayChange(t *testing.T) {
	dir := t.TempDir()
	launch(t, folderWith(t, "a", "a", "b", "b"), "echo >>a; rm b", ChangeLog{Dir: dir})
	expectOutput(t, dir, "ls", "")
}

func TestOnlyALargeWritableFolderOutsideTheSandboxDrawsAWarning(t *testing.T) {
	protect(t, "sealed")
	top := folderWith(t, "small/a", "", "large/a", "", "sealed/a", "")
	for _, name := range []string{"large/a", "sealed/a"} {
		require.NoError(t, os.Truncate(filepath.Join(top, name), maxCopiedBytes+1))
	}

	for _, program := range []string{"python3", "unix:s"} {
		for _, name := range []string{"small", "large", "sealed"} {
			want := program == "python3" && name == "large"
			if got := NewSite("", program, nil).CanWrite(filepath.Join(top, name)); got != want {
				t.Errorf("%s with %s: got %t, want %t", name, program, got, want)
			}
		}
	}
}
