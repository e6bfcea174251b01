package reads

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// folderWith makes a folder from names and texts in turn.
func folderWith(t *testing.T, files ...string) string {
	folder := t.TempDir()
	for i := 0; i < len(files); i += 2 {
		name := filepath.Join(folder, files[i])
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, []byte(files[i+1]), 0o600))
	}
	return folder
}

func expectOutput(t *testing.T, dir, script, want string) {
	t.Helper()
	cmd := exec.Command("sh", "-c", script)
	cmd.Dir = dir
	if got, err := cmd.CombinedOutput(); err != nil || strings.Join(strings.Fields(string(got)), " ") != want {
		t.Errorf("%s prints %q (%v), want %q", script, got, err, want)
	}
}

func TestAProgramWritesOnlyIntoItsStage(t *testing.T) {
	for at, kept := range map[string]string{"data": "./data", ".": ".", "../../in/data": "./above/in/data", "..": "./above"} {
		for _, isSent := range []bool{false, true} {
			data := Data{Folder: folderWith(t, "train/a", "scan ", "cache", "old")}
			parent := t.TempDir()
			st, err := (&Spec{Path: at, Folders: []string{"weights"}}).NewStage(parent)
			require.NoError(t, err)

			if isSent {
				var line bytes.Buffer
				require.NoError(t, data.Send(&line))
				line.WriteString("frame")
				if require.NoError(t, st.Receive(&line)); line.String() != "frame" {
					t.Errorf("%q is left for the program, want its frame", line.String())
				}
			} else {
				require.NoError(t, st.Fill(data))
			}

			expectOutput(t, st.Dir, "touch weights/w; cd "+at+"; cat train/a cache; echo newer >cache; touch train/b", "scan old")
			require.NoError(t, st.Close())
			expectOutput(t, data.Folder, "ls train; cat cache", "a old")
			expectOutput(t, parent, "find . -type f | sort", kept+"/cache "+kept+"/train/b ./weights/w")
		}
	}
}

func TestAWriteThroughALinkIsNoticed(t *testing.T) {
	parent := t.TempDir()
	st, err := (&Spec{Path: "data"}).NewStage(parent)
	require.NoError(t, err)
	defer st.Close()
	st.copyBudget = 2
	require.NoError(t, st.Fill(Data{Folder: folderWith(t, "large", "large")}))

	before := st.ChangedOriginal()
	expectOutput(t, st.Dir, "echo r >>data/large; cat data/large", "larger")
	if after := st.ChangedOriginal(); before != "" || filepath.Base(after) != "large" {
		t.Errorf("%q has changed before the write and %q after it, want none and large", before, after)
	}
}

func TestOnlyTheStagesOfACrashAreRemoved(t *testing.T) {
	parent := folderWith(t, stagePrefix+"1/table", "", ".trial-1/"+stagePrefix+"2/table", "", ownPrefix+"3/live", "", "model", "")
	require.NoError(t, RemoveStages(parent))
	expectOutput(t, parent, `find . -type f -exec basename {} \; | sort`, "live model")
}

func TestAPathCannotLeaveTheStage(t *testing.T) {
	for _, name := range []string{"/etc", "~/x", "a/../../b", "./a", ".library", "../.library/x", "a\nb", strings.Repeat("../", 9) + "a"} {
		if (&Spec{Path: name}).Check() == nil || (&Spec{Folders: []string{name}}).Check() == nil {
			t.Errorf("%q is accepted", name)
		}
	}
}

func TestAFolderCannotReachTheHome(t *testing.T) {
	top := folderWith(t, "home/studies/key", "key", "good/a", "a", "linking/a", "a", "circle/a/b", "b")
	expectOutput(t, top, "mkdir empty; ln -s home alias; ln -s ../home linking/Miller; ln -s .. circle/a/Miller; ln -s a good/b", "")
	home := filepath.Join(top, "home")
	require.NoError(t, CheckFolder(filepath.Join(top, "good"), home, nil))

	for name, want := range map[string]string{
		".": "overlaps", "home/studies": "overlaps", "alias": "overlaps", "linking": "symbolic link", "circle": "symbolic link",
		"empty": "is empty", "gone": "cannot be read", "good/a": "cannot be read",
	} {
		err := CheckFolder(filepath.Join(top, name), home, nil)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "Miller") {
			t.Errorf("%s: %v, want %q and no file's name", name, err, want)
		}
	}
}

func TestARehearsalFindsThePathInAHospitalsFolder(t *testing.T) {
	ward := folderWith(t, "data/train/a", "")
	for _, c := range [][3]string{{".", "../data", "data"}, {"data", "data", "data"}, {"data", "data/train", "data/train"}, {".", ".", "."}} {
		if got, want := Locate(filepath.Join(ward, c[0]), c[1]), filepath.Join(ward, c[2]); got != want {
			t.Errorf("of the folder %s, %s belongs at %s, want %s", c[0], got, c[1], want)
		}
	}
}
