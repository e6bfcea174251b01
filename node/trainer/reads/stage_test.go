package reads

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/workdir"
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

func TestOnlyTheStagesOfACrashAreRemoved(t *testing.T) {
	parent := folderWith(t, stagePrefix+"1/table", "", ".trial-1/"+stagePrefix+"2/table", "", ownPrefix+"3/live", "", "model", "")
	require.NoError(t, RemoveStages(parent))
	expectOutput(t, parent, `find . -type f -exec basename {} \; | sort`, "live model")
}

func TestAKilledTrialLeavesNoTemporaryFiles(t *testing.T) {
	parent, temporary := t.TempDir(), t.TempDir()
	t.Setenv("TMPDIR", temporary)
	for _, number := range []string{"1", "2"} {
		temp := filepath.Join(temporary, workdir.TempPrefix+number)
		folder, err := NewTrialFolder(parent, temp)
		require.NoError(t, err)
		expectOutput(t, folder, "touch written"+number+"; mkdir "+temp+"; touch "+temp+"/cache"+number, "")
		if number == "1" { // as if another process had made it
			require.NoError(t, os.Rename(folder, strings.Replace(folder, ownPrefix, stagePrefix+"KILLED-", 1)))
		}
	}

	require.NoError(t, RemoveStages(parent))
	expectOutput(t, parent, `find . "$TMPDIR" -type f -exec basename {} \;`, "written2 cache2")
}

func TestAPathCannotLeaveTheStage(t *testing.T) {
	for _, name := range []string{"/etc", "~/x", "a/../../b", "./a", ".library", "../.library/x", "a\nb", strings.Repeat("../", 9) + "a"} {
		if (&Spec{Path: name}).Check() == nil || (&Spec{Folders: []string{name}}).Check() == nil {
			t.Errorf("%q is accepted", name)
		}
	}
}

func TestAFolderCannotReachTheHome(t *testing.T) {
	top := folderWith(t, "home/studies/key", "key", "good/a", "a", "linking/a", "a", "circle/a/b", "b",
		"ecg/a", "a", "ecg-all/a", "a")
	expectOutput(t, top, "mkdir empty; ln -s home alias; ln -s ../home linking/Miller; ln -s .. circle/a/Miller; ln -s a good/b", "")
	expectOutput(t, top, "ln -s ../ecg-all/a ecg/Miller", "") // the neighbour's path begins with the folder's
	home := filepath.Join(top, "home")
	require.NoError(t, NewSite(home, "", nil).Check(filepath.Join(top, "good")))

	for name, want := range map[string]string{
		".": "overlaps", "home/studies": "overlaps", "alias": "overlaps", "linking": "symbolic link", "circle": "symbolic link",
		"empty": "is empty", "gone": "cannot be read", "good/a": "cannot be read", "ecg": "symbolic link",
	} {
		for _, site := range []Site{NewSite(home, "", nil), NewSite(home, "unix:/nowhere", []string{top})} {
			err := site.Check(filepath.Join(top, name))
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "Miller") {
				t.Errorf("%s, with the archives %v: %v, want %q and no file's name", name, site.archives, err, want)
			}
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
