package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

const systemPython = "/usr/bin/python3"

func skipWithoutNumPy(t *testing.T) {
	if exec.Command(systemPython, "-c", "import numpy").Run() != nil {
		t.Skip("no Python with numpy here")
	}
}

// demoOf runs a program, whose setting model names the file of its result. It returns what the demo prints, and its report.json.
func demoOf(t *testing.T, program string) (printed string, report []byte) {
	long.SkipIfShort(t)
	skipWithoutNumPy(t)
	script := filepath.Join(t.TempDir(), "train.py")
	require.NoError(t, os.WriteFile(script, []byte(program), 0o600))

	out := filepath.Join(t.TempDir(), "out")
	printed = typeCommand(t, exitOK, "demo", "--hospitals", "3", "--rounds", "1", "--program", systemPython+" "+script, "--out", out,
		"--setting", "model="+filepath.Join(out, "model.safetensors"))
	report, err := os.ReadFile(filepath.Join(out, "report.json"))
	require.NoError(t, err)
	return printed, report
}

// The copy of this program has a loss of 7 only if the joint model has been written by then.
const trainsAlone = `
import consilium, os, numpy as np
study = consilium.start()
loss = 7 if study["study"].endswith("-alone") and os.path.exists(study["settings"]["model"]) else 1
for task in consilium.rounds([("w", np.zeros(1, "f4"))], ["loss"], alone=True):
    task.answer([task.arrays()[0] + 1], 100, 50, {"loss": loss})
`

func TestADemoHasItsResultsBeforeTheCopies(t *testing.T) {
	printed, report := demoOf(t, trainsAlone)
	if !regexp.MustCompile(`(?s)loss( +1.000){4}\n.* alone\n  loss +1.000( +1.000 +7.000){3}\n`).MatchString(printed) {
		t.Errorf("want the joint figures, and then those of the copies:\n%s", printed)
	}
	if copies := strings.Count(string(report), `"alone"`); copies != 3 {
		t.Errorf("the report has %d copies, want 3", copies)
	}
}

func TestATestnetProposesNoTable(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	w.write("train.py", `open("patients.csv")`)
	w.expect(w.run(exitInput, "testnet up patients.csv --program 'python3 train.py patients.csv'"), "patients.csv would be packed", "--reads")

	// Without the file the program fails, as it would at a real node.
	w.expect(w.run(exitFailed, "testnet up patients.csv --program '/usr/bin/python3 train.py' --file ./patients.csv"),
		"The pack leaves out patients.csv", "--reads PATH")
}

const reportsAFault = `
import consilium, numpy as np
for task in consilium.rounds([("w", np.zeros(1, "f4"))], faults=["This program learns nothing."]):
    task.answer([task.arrays()[0] + 1], 100)
`

func TestATestnetWarnsOnceOfAProgramsFault(t *testing.T) {
	long.SkipIfShort(t)
	skipWithoutNumPy(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	w.write("train.py", reportsAFault)
	printed := w.startTestnet("patients.csv --rounds 1 --program '" + systemPython + " train.py'").output()
	if count := strings.Count(printed, "Warning: This program learns nothing."); count != 1 {
		t.Errorf("the warning is printed %d times, want once:\n%s", count, printed)
	}
}

func TestAPlainScriptIsToldHowToJoin(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	w.write("plain.py", "echo epoch 1") // sh stands in for Python
	for command, code := range map[string]int{"demo": exitInput, "sim --away 0": exitInput, "testnet up": exitFailed} {
		w.expect(w.run(code, command+" patients.csv --program 'sh plain.py'"), "plain.py does not mention consilium", "consilium.fit(",
			"optimizer=optimizer, epochs=")
	}
}
