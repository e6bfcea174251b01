package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// The trial of this program has a finding only if the model has been written by then.
const looksForResults = `
import consilium, os, numpy as np
study = consilium.start()
faults = ["The trial has found the model."] * ("trial" in study["study"] and os.path.exists(study["settings"]["model"]))
for task in consilium.rounds([("w", np.zeros(1, "f4"))], faults=faults, tries_metrics=True):
    task.answer([task.arrays()[0] + 1], 100)
`

func TestADemoHasItsResultsBeforeTheTrials(t *testing.T) {
	long.SkipIfShort(t)
	const python = "/usr/bin/python3"
	if exec.Command(python, "-c", "import numpy").Run() != nil {
		t.Skip("no Python with numpy here")
	}
	script := filepath.Join(t.TempDir(), "train.py")
	require.NoError(t, os.WriteFile(script, []byte(looksForResults), 0o600))

	out := filepath.Join(t.TempDir(), "out")
	printed := typeCommand(t, exitOK, "demo", "--hospitals", "3", "--rounds", "1", "--program", python+" "+script, "--out", out,
		"--setting", "model="+filepath.Join(out, "model.safetensors"))
	report, err := os.ReadFile(filepath.Join(out, "report.json"))
	require.NoError(t, err)

	finding := regexp.MustCompile("The trial has found the model")
	if len(finding.FindAllString(printed, -1)) != 1 || !finding.Match(report) {
		t.Errorf("want the trial's finding in the report, and once in:\n%s", printed)
	}
}
