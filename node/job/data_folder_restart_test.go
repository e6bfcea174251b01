package job

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/workdir"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
)

// folderRun returns the first hospital's run of a program that reads a folder.
func folderRun(t *testing.T) *run {
	f := nodetest.Honest(t, 3)
	require.NoError(t, (&node.Settings{Name: "h1", Program: "python3"}).Write(f.Homes[0]))
	const text = "name = 'a'\n[program]\nfile = 'p.toml'\n"
	s, err := study.Parse([]byte(text), func(string) ([]byte, error) {
		return []byte(testProgram + "shape = [2]\n[reads]\npath = 'data'\n"), nil
	})
	require.NoError(t, err)
	return &run{Job: &Job{Home: f.Homes[0], Roster: f.Roster, Self: 1, Study: s}}
}

func TestARestartRemovesThePatientsThatACrashHasLeft(t *testing.T) {
	for _, isHelper := range []bool{false, true} {
		r := folderRun(t)
		if isHelper {
			r.helpers = []int{1}
		}
		stage := filepath.Join(r.dir(), programFolder, "."+workdir.TempPrefix+"crashed")
		require.NoError(t, os.MkdirAll(filepath.Join(stage, "data"), 0o700))

		// No folder is granted, which stops all but a helper.
		place := &trainer.Place{}
		if err := r.provideData(place, "python3"); (err == nil) != isHelper || isHelper && place.Admit != nil {
			t.Errorf("as a helper (%t), the start gives %v", isHelper, err)
		}
		if reads.IsDir(stage) {
			t.Errorf("as a helper (%t), the stage of the crash is still there", isHelper)
		}
	}
}

func TestEachLaunchChecksTheGrantedFolderAgain(t *testing.T) {
	r := folderRun(t)
	place := &trainer.Place{}
	if err := r.provideData(place, "python3"); !strings.Contains(fmt.Sprint(err), "does not know which folder") {
		t.Errorf("a restored home without a grant gets %v", err)
	}

	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "scan"), nil, 0o600))
	require.NoError(t, reads.Grant(r.dir(), folder))
	require.NoError(t, r.provideData(place, "python3"))

	require.NoError(t, os.Symlink(r.Home, filepath.Join(folder, "home")))
	if _, err := place.Admit(); !strings.Contains(fmt.Sprint(err), "symbolic link") {
		t.Errorf("a launch after a link into the home was added gets %v", err)
	}
}
