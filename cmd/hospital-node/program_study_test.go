package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/datacmd"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node"
	"consilium/node/ipc"
	"consilium/node/secagg"
)

// centresOldPatients subtracts its own mean age from ages above 70, which its author's table does not have.
const centresOldPatients = `
import consilium, numpy as np
ages = np.array([row["age"] for row in consilium.patients()[0]])
for task in consilium.rounds([("w", np.zeros(1, "f4"))], method="fit", per_patient="yes", custom=True, prepares_rows=True):
    if task.fingerprints:
        task.answer_fingerprints([[1, age - (age > 70) * ages.mean(), 0, 0] for age in ages], len(ages))
    else:
        task.answer([np.ones(1)], len(ages))
`

func TestAHospitalChecksAStudysProgramOnItsOwnTable(t *testing.T) {
	long.SkipIfShort(t)
	python := filepath.Join("/usr/bin", "python3")
	if exec.Command(python, "-c", "import importlib.util as u; u.find_spec('numpy').name").Run() != nil {
		t.Skip("no Python with numpy here")
	}
	t.Chdir(t.TempDir())
	t.Setenv("OMP_NUM_THREADS", "1")
	require.NoError(t, secagg.Found(".", map[string]string{"north": "127.0.0.1:0", "south": "127.0.0.1:0", "east": "127.0.0.1:0"}, 0))

	files := map[string]string{
		"train.py":        centresOldPatients,
		"dictionary.toml": "[variable]\nage = { range = [0, 120], step = 0.001 }\n",
		"study.toml":      "name = 'pilot'\ndictionary = 'dictionary.toml'\n[program]\nfile = 'program.toml'\n[privacy]\nepsilon = 3\n",
		"young.csv":       "age\n",
		"old.csv":         "age\n",
	}
	for i := range 100 {
		files["young.csv"] += fmt.Sprintf("%.3f\n", 20+float64(i*i)/250)
		files["old.csv"] += fmt.Sprintf("%.3f\n", 71+float64(i*i)/250)
	}
	for name, text := range files {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	typeCommand(t, exitOK, "program", "check", "--table", "young.csv", "--dictionary", "dictionary.toml", "--", python, "train.py")
	typeCommand(t, exitOK, "data", "add", "old.csv", "--home", "north")

	check := func(code int, want string, more ...string) {
		t.Helper()
		got := typeCommand(t, code, append([]string{"program", "check", "--study", "study.toml", "--home", "north"}, more...)...)
		if !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
	check(exitInput, "runs no programs")
	check(exitInput, "cannot be combined", "--table", "old.csv")
	require.NoError(t, os.WriteFile(filepath.Join("north", "config.toml"), []byte("name = 'north'\nprogram = '"+python+"'\n"), 0o600))
	check(exitOK, "epsilon does not hold")

	s, _, err := datacmd.FindStudyIn(&cli.App{}, "north", "study.toml")
	require.NoError(t, err)
	dir := node.StudyDir("north", s.Hash())
	var r curve.Report
	require.NoError(t, r.AddRemarks(dir, "north"))
	if !strings.Contains(r.Text(), "other rows") || strings.Contains(fmt.Sprint(r.Joint(), r.Joint().Text()), "other rows") {
		t.Errorf("the verdict is missing from the hospital's own results, or is in the joint ones: %v", r.Remarks)
	}

	release, err := ipc.LockForTraining(t.Context(), dir)
	require.NoError(t, err)
	defer release()
	check(exitInput, "is running")
}
