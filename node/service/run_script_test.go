package service

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/trainer"
	"consilium/node/trainer/lastrun"
	"consilium/node/trainer/trainertest"
)

// H4 leaves during the training and returns after its end. H5 withdraws.
func TestAScriptRunsToItsEndWhereAHospitalBeganAndNeverWithdrew(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 5)
	folder := f.packProgram()
	bundle := &trainer.Bundle{Files: []trainer.File{{Name: "train.py"}}}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{Settings: map[string]any{"script": "saves"}}))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "program.toml"), bundle.Encode(), 0o600))
	for i := range f.services {
		f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
	}

	gate := filepath.Join(t.TempDir(), "open")
	hash := f.runProgram(folder, "quorum = 'majority'\n", "[program.settings]\nscript = 'saves'\nawaits = '"+gate+"'\n")
	shown := f.read(1, hash)
	for _, want := range []string{"2 epochs", "at least ten examples", "may leave files here", "grows with the patients", "about 50 rounds"} {
		if !strings.Contains(strings.Join(strings.Fields(shown.Text), " "), want) {
			t.Errorf("approvers do not read %q:\n%s", want, shown.Text)
		}
	}

	dirs := make([]string, len(f.Homes))
	for i, home := range f.Homes {
		dirs[i] = await.State(t, "the hospital has begun", func() (string, bool) {
			found, _ := filepath.Glob(filepath.Join(home, "studies", "*"))
			return strings.Join(found, ""), len(found) == 1 && lastrun.IsDue(found[0])
		})
	}
	f.answer(4, hash, false)
	f.end(3)
	require.NoError(t, os.WriteFile(gate, nil, 0o600))

	savedAt := func(i int) string {
		await.State(t, "the script has ended", func() (int, bool) { return i, !lastrun.IsDue(dirs[i]) })
		return readResult(t, filepath.Join(dirs[i], lastrun.FilesFolder), "model.bin")
	}
	want := savedAt(0)
	if text := results.ScriptFiles(f.Homes[0], filepath.Join(f.Homes[0], "results", "images")); !strings.Contains(text, dirs[0]) {
		t.Errorf("the results say %q, want the paths in %s", text, dirs[0])
	}

	f.start(3)
	if got := savedAt(3); got != want {
		t.Errorf("the returning hospital has saved %x, want %x", got, want)
	}

	_, err := f.delete(0, hash, true)
	require.NoError(t, err)
	for _, dir := range []string{dirs[0], dirs[4]} {
		for _, name := range []string{lastrun.FilesFolder, lastrun.OutputFile} {
			if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
				t.Errorf("after a deletion or a withdrawal, %s has %s", dir, name)
			}
		}
	}
}
