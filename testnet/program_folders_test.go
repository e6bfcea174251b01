package testnet

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/base/workdir"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/trainer/trainertest"
	"consilium/testnet/cohort"
)

// Each start of this program adds a line to a file in TMPDIR, and that file to one in its working folder. So a folder that two starts
// share ends with more than one line.
func TestEachHospitalHasItsOwnWorkingFolder(t *testing.T) {
	long.SkipIfShort(t)

	script := "cat conf/line >> $TMPDIR/starts; cat $TMPDIR/starts >> starts; exec " + strings.Join(convert(trainertest.Command(), words.Shell), " ")
	const study = "program = \"sh train.sh\"\nhospitals = 3\n[study]\nrounds = 1\nseed = 1\n"
	manifest := write(t, study, map[string]string{"train.sh": script, "sweep.toml": "away = 0\nruns = 1\n" + study})
	t.Chdir(filepath.Dir(manifest))
	require.NoError(t, os.Mkdir("conf", 0o700))
	require.NoError(t, os.WriteFile("conf/line", []byte("started\n"), 0o600))

	_, err := Train(t.Context(), TrainOptions{Cohort: cohort.NoTables(3), Command: []string{"sh", "train.sh"}, Rounds: 1, OwnDir: "demo"}, silent())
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

// This program stores its rows on a scratch disk, where no other start may have been. Hospital n has the value n for a mean over n
// lesions, and the first has no value for another metric.
const scratchProgram = `import consilium, os, numpy as np
study = consilium.start()
os.makedirs(os.path.join(os.environ["SCRATCH"], study["study"], study["hospital"]))
n = study["number"]
for task in consilium.rounds([("w", np.zeros(1, "f4"))], ["loss", "dice"]):
    task.answer([task.arrays()[0] + 0.1], 100, 50, {"loss": n, "dice": None if n == 1 else 1}, denominators={"loss": n / 50})
`

func numpyPython(t *testing.T) string {
	python := cmp.Or(os.Getenv("CONSILIUM_PYTHON"), "/usr/bin/python3")
	if exec.Command(python, "-c", "import numpy").Run() != nil {
		t.Skip("no Python with numpy here")
	}
	return python
}

func TestASweepKeepsScratchFilesApartAndPoolsMetricsAsNodesDo(t *testing.T) {
	long.SkipIfShort(t)
	python := numpyPython(t)
	t.Setenv("SCRATCH", t.TempDir())

	dir := t.TempDir()
	manifest := fmt.Sprintf("runs = 2\nhospitals = 3\nprogram = %q\ndata = %q\n[study]\nrounds = 1\n", words.Shell(python)+" train.py", guideTable(t))
	text := sweepInto(t, dir, write(t, manifest, map[string]string{"train.py": scratchProgram})).Text()

	for _, loss := range column(t, dir, "runs.csv", "loss") {
		if want := 14.0 / 6; !(math.Abs(loss-want) <= 1e-9) {
			t.Errorf("the loss is %v, want %v", loss, want)
		}
	}
	if !strings.Contains(text, "2 of 2 runs: The metric dice is undefined at some hospitals") {
		t.Errorf("the report does not say why it lacks dice:\n%s", text)
	}
	if figure, err := os.ReadFile(filepath.Join(dir, "quality.svg")); !strings.Contains(string(figure), "pooled training") {
		t.Errorf("the figure lacks the pooled training (%v)", err)
	}
}

func TestASweepWarnsOfAProgramThatIsEditedMeanwhile(t *testing.T) {
	long.SkipIfShort(t)

	script := "exec " + strings.Join(convert(trainertest.Command(), words.Shell), " ")
	manifest := write(t, "runs = 1\nprogram = \"sh train.sh\"\n[study]\nrounds = 1\n", map[string]string{"train.sh": script})
	edit := func(done, _ int) {
		if done == 0 {
			require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(manifest), "train.sh"), []byte(script+" # edited"), 0o600))
		}
	}

	for _, want := range []bool{true, false} { // the second edit changes nothing
		report, err := SweepFile(t.Context(), manifest, SweepOptions{Dir: filepath.Join(filepath.Dir(manifest), "out"), Progress: edit})
		require.NoError(t, err)
		if got := strings.Contains(report.Text(), "changed during the sweep"); got != want {
			t.Errorf("the report warns: %v, want %v:\n%s", got, want, report.Text())
		}
	}
}
