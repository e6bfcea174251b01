package reads

import (
	"archive/tar"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/base/workdir"
	"consilium/internal/test/require"
	"consilium/model/table"
)

var tableSpec = &Spec{Path: "all.csv", Delimiter: ",", Columns: []Column{{Header: "age"}}}

func newStage(t *testing.T, s *Spec) (st *Stage, parent string) {
	parent = t.TempDir()
	st, err := s.NewStage(parent)
	require.NoError(t, err)
	return st, parent
}

func TestAStagesPatientsArePrivateAndNeverKept(t *testing.T) {
	st, parent := newStage(t, tableSpec)
	require.NoError(t, st.Fill(Data{Table: []byte("age\n61\n")}))
	expectOutput(t, parent, "ls; find . -name all.csv ! -perm 600", "") // a backup leaves out hidden folders
	expectOutput(t, st.Dir, "echo 62 >>all.csv", "")
	require.NoError(t, st.Close())
	expectOutput(t, parent, "ls -A", "")

	// The node dies while it sends the second file to a sandbox.
	var line bytes.Buffer
	require.NoError(t, Data{Folder: folderWith(t, "a", "scan", "b", "scan")}.Send(&line))
	line.Truncate(3*512 + 2)
	st, parent = newStage(t, &Spec{Path: "data"})
	if st.Receive(&line) == nil {
		t.Error("half a folder is accepted")
	}
	require.NoError(t, st.Close())
	expectOutput(t, parent, "ls -A", "")
}

func TestAStageKeepsTheApprovedProgramAndNoLink(t *testing.T) {
	st, parent := newStage(t, &Spec{Path: "."})
	expectOutput(t, st.Dir, "echo approved >train.py", "")
	folder := folderWith(t, "train.py", "another text")
	expectOutput(t, folder, "mkfifo pipe", "")
	entries, err := list(folder)
	if err != nil || len(entries) != 1 {
		t.Fatalf("got %d entries (%v), want no pipe, which would block a copy", len(entries), err)
	}

	require.NoError(t, st.Fill(Data{Folder: folder}))
	expectOutput(t, st.Dir, "cat train.py; ln -s / link", "approved")
	require.NoError(t, st.Close())
	expectOutput(t, parent, "ls -A", "")
}

func TestASandboxTakesNoFileOutsideTheData(t *testing.T) {
	var line bytes.Buffer
	require.NoError(t, tar.NewWriter(&line).WriteHeader(&tar.Header{Name: "../train.py"}))
	st, _ := newStage(t, &Spec{Path: "data"})
	defer st.Close()
	expectError(t, st.Receive(&line), tar.ErrInsecurePath.Error())
}

func TestACrashLeavesNoTemporaryFilesOfATrial(t *testing.T) {
	temp := folderWith(t, workdir.TempPrefix+"17/rows", "", workdir.TempPrefix+"18/live", "")
	t.Setenv("TMPDIR", temp)
	parent := filepath.Join(temp, "program")
	require.NoError(t, os.MkdirAll(filepath.Join(parent, stagePrefix+"crashed"+trialMark+"17"), 0o700))

	require.NoError(t, RemoveStages(parent))
	expectOutput(t, temp, `ls -A program; find . -type f -exec basename {} \;`, "live")
}

func TestAFolderIsRefusedUnlessItsSandboxHidesIt(t *testing.T) {
	folder := folderWith(t, "a", "")
	expectError(t, NewSite(t.TempDir(), "unix:"+folder+"/none", nil).Check(folder), "does not say whether")
	expectError(t, NewSite(t.TempDir(), "python3", nil).Check("."), "not a full path")

	for name, want := range map[string]string{folder: visible, folder + "/none": hidden} {
		var answer strings.Builder
		if require.NoError(t, AnswerProbe(&answer, name)); answer.String() != want {
			t.Errorf("the sandbox calls %s %q, want %q", name, &answer, want)
		}
	}
}

func TestNoLinkRedirectsAGrant(t *testing.T) {
	top, err := durable.Resolve(folderWith(t, "approved/a", "a", "other/a", "a"))
	require.NoError(t, err)
	expectOutput(t, top, "ln -s approved current", "")
	require.NoError(t, Site{}.Approve(top+"/study", top+"/current"))
	if got, err := Granted(top + "/study"); got != top+"/approved" {
		t.Errorf("the grant is for %q (%v), want the folder approved", got, err)
	}
}

func TestNoErrorNamesAFileOfTheFolder(t *testing.T) {
	folder := folderWith(t, "Miller/a", "scan")
	st, _ := newStage(t, &Spec{Path: "."})
	defer st.Close()
	expectOutput(t, st.Dir, "touch Miller", "")

	for _, err := range []error{st.Fill(Data{Folder: folder}), withoutName(os.Rename(folder+"/Miller/b", folder+"/Miller/c"))} {
		if err == nil || strings.Contains(err.Error(), "Miller") {
			t.Errorf("got %v, want an error without the file's name", err)
		}
	}
}

func TestAProposerCannotMakeAHospitalWriteWithoutBound(t *testing.T) {
	long := *tableSpec
	long.Columns = []Column{{Levels: map[string]string{"a": strings.Repeat("x", maxSpelling+1)}}}
	require.NoError(t, tableSpec.Check())
	expectError(t, long.Check(), "too long a spelling")
	expectError(t, (&Spec{Folders: strings.Fields(strings.Repeat("a ", MaxFolders+1))}).Check(), "more than")
}

func TestOnePatientsSpellingIsNotPacked(t *testing.T) {
	text := "patient_id,age\n" + strings.Repeat("1,50\n", 9)
	for row := range 60 {
		text += fmt.Sprintf("%d,%d\n", 2+row/2, 30+row)
	}
	m := table.Mapping{File: filepath.Join(folderWith(t, "all.csv", text), "all.csv")}
	d, _, _, _, err := table.Together(t.Context(), []*table.Mapping{new(m)}, nil)
	require.NoError(t, err)
	m.Patient = "patient_id"
	m.Row = "all"
	f, err := readAuthorsFile(t.Context(), m, d)
	require.NoError(t, err)

	// The first patient's nine visits share a text.
	cells := append(strings.Fields(strings.Repeat("Miller ", 9)), make([]string, 60)...)
	if got := f.commonest(cells, func(row int) bool { return row < 9 }, "NA"); got != "NA" {
		t.Errorf("the pack has the spelling %q, want NA", got)
	}
}
