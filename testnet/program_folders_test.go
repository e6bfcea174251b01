package testnet

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/base/workdir"
	"consilium/internal/test/require"
	"consilium/node/trainer/trainertest"
)

// Each start of this program adds a line to a file in TMPDIR, and that file to one in its working folder. So a folder that two starts
// share ends with more than one line.
func TestEachHospitalHasItsOwnWorkingFolder(t *testing.T) {
	script := "cat conf/line >> $TMPDIR/starts; cat $TMPDIR/starts >> starts; exec " + strings.Join(convert(trainertest.Command(), words.Shell), " ")
	const study = "program = \"sh train.sh\"\nhospitals = 3\n[study]\nrounds = 1\nseed = 1\n"
	manifest := write(t, study, map[string]string{"train.sh": script, "sweep.toml": "away = 0\nruns = 1\n" + study})
	t.Chdir(filepath.Dir(manifest))
	require.NoError(t, os.Mkdir("conf", 0o700))
	require.NoError(t, os.WriteFile("conf/line", []byte("started\n"), 0o600))

	_, err := Train(t.Context(), TrainOptions{Cohort: NoTables(3), Command: []string{"sh", "train.sh"}, Rounds: 1, OwnDir: "demo"}, silent())
	require.NoError(t, err)
	opt := silent()
	opt.Dir = t.TempDir()
	_, err = Run(t.Context(), manifest, Virtual, opt)
	require.NoError(t, err)
	sweepInto(t, "sweep", "sweep.toml")

	for _, dir := range []string{"demo", opt.Dir, "sweep/runs/away-0-seed-1"} {
		for i := range 3 {
			file := filepath.Join(dir, fmt.Sprint("hospital-", i+1), workdir.SavedFolder, "starts")
			if got, err := os.ReadFile(file); string(got) != "started\n" {
				t.Errorf("%s has %q (%v), want one line", file, got, err)
			}
		}
	}

	// The results, which lie in the program's folder, do not count as a change of the program. A file that it reads does.
	if report := sweepInto(t, "sweep", "sweep.toml"); report.Reused != 1 {
		t.Errorf("an unchanged program reuses %d runs, want 1", report.Reused)
	}
	require.NoError(t, os.WriteFile("conf/line", []byte("edited\n"), 0o600))
	if report := sweepInto(t, "sweep", "sweep.toml"); report.Reused != 0 || !strings.Contains(report.Text(), "set aside in sweep/set-aside-1") {
		t.Errorf("an edited program reuses %d runs, want none, and a note in:\n%s", report.Reused, report.Text())
	}
	for _, name := range []string{"away-0-seed-1.json", "away-0-seed-1.toml", "away-0-seed-1/hospital-1", "runs.csv"} {
		_, err := os.Stat(filepath.Join("sweep/set-aside-1", name))
		require.NoError(t, err)
	}
}
