package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/trainer"
	"consilium/testnet/forks"
)

// notesLaunches stands for a script whose loop fit has replaced, and needs no PyTorch. It logs which of its launches are forks.
const notesLaunches = `
import sys; is_fork = "numpy" in sys.modules
import consilium, os, signal, numpy as np
if False: consilium.fit(epochs=1)

study = consilium.start()
settings, is_trial = study["settings"], "trial" in study["study"]
def note(launch): os.write(os.open(settings["log"], os.O_WRONLY | os.O_APPEND | os.O_CREAT), f"{launch} forked={is_fork}\n".encode())

if is_trial or study.get("inspect"): note("trial" if is_trial else "packing")
if is_trial and settings.get("hangs"): signal.pause()
split = str(hash("the order of a set") if settings.get("by_set") else 0)
for task in consilium.rounds([("w", np.zeros(1, "f4"))], method="fit", loop={"no_test": True}, split=split,
                             accept=["rows"], faults=["A known fault."]):
    if task.is_result: break
    if task.train and not is_trial: note("training")
    task.answer([task.arrays()[0] + 1], 100)
note("last run")
open("model.pt", "w").write("saved")
`

// scriptDemo returns a workspace with that script, and the line of its demo.
func scriptDemo(t *testing.T) (w *workspace, line string) {
	long.SkipIfShort(t)
	skipWithoutNumPy(t)
	w = newWorkspace(t, "dropouts")
	w.write("train.py", notesLaunches)
	return w, fmt.Sprintf("demo --hospitals 3 --rounds 1 --out out --program '%s train.py' --setting 'log=%s/log'", systemPython, w.dir)
}

func TestADemoForksTrialsAndLastRuns(t *testing.T) {
	for name, c := range map[string]struct {
		off, flags         string
		lastRuns, trials   bool // are forks
		hasWarningOnLaunch bool
	}{
		"by default":            {lastRuns: true, trials: true},
		"turned off":            {off: "1"},
		"in the order of a set": {flags: " --setting by_set=1", lastRuns: true, hasWarningOnLaunch: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(forks.Off, c.off)
			t.Setenv("PYTHONHASHSEED", "random")
			w, line := scriptDemo(t)
			printed := w.run(exitOK, line+c.flags)

			log := w.read("log")
			if c.hasWarningOnLaunch { // one fork has shown that it makes other examples
				log = strings.Replace(log, "trial forked=True\n", "", 1)
			}
			for launch, isFork := range map[string]bool{"packing": false, "training": false, "last run": c.lastRuns, "trial": c.trials} {
				if !strings.Contains(log, launch) || strings.Contains(log, launch+" forked="+map[bool]string{true: "False", false: "True"}[isFork]) {
					t.Errorf("want %s with forked=%v only:\n%s", launch, isFork, log)
				}
			}
			if strings.Contains(printed, "Two launches") != c.hasWarningOnLaunch {
				t.Errorf("want a warning on the launches: %v\n%s", c.hasWarningOnLaunch, printed)
			}

			rest := printed
			for _, text := range []string{"on altered data", "A known fault", "have the same examples", "hidden updates posted", "A known fault"} {
				var found bool
				if _, rest, found = strings.Cut(rest, text); !found {
					t.Fatalf("%q is missing, or out of order:\n%s", text, printed)
				}
			}
		})
	}
}

func TestCtrlCDuringTheTrialsLeavesNothing(t *testing.T) {
	w, line := scriptDemo(t)
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	p := w.start(line + " --setting hangs=1")
	await.Until(t, "a trial runs", func() bool { return p.hasEnded() || strings.Contains(w.read("log"), "trial") })
	p.stop()

	if code := p.wait(); code == exitOK || strings.Contains(w.read("log"), "training") {
		t.Errorf("exit code %d after the launches\n%s", code, w.read("log"))
	}
	left, err := os.ReadDir(temp)
	require.NoError(t, err)
	if len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}

func TestEveryWayInRefusesAKnownDifferenceBeforeTheTraining(t *testing.T) {
	w, demo := scriptDemo(t)
	flags := fmt.Sprintf(" --rounds 1 --program '%s train.py' --setting 'log=%s/log'", systemPython, w.dir)
	w.write("run.toml", fmt.Sprintf("program = '%s train.py'\nhospitals = 3\n[study.program]\nsettings = {log = '%s/log'}\n", systemPython, w.dir))
	rehearsals := []string{demo, "sim --hospitals 3 --away 0" + flags, "testnet run run.toml"}

	// Only the trials find that all hospitals have the same examples.
	w.write("train.py", strings.Replace(notesLaunches, `accept=["rows"]`, "accept=[]", 1))
	for _, line := range rehearsals {
		w.expect(w.run(exitInput, line), "rows: "+trainer.SameExamples, `accept=["rows"]`)
	}

	w.write("train.py", strings.Replace(notesLaunches, `faults=["A known fault."]`, `findings=[dict(kind="differs", name="loss", text="No mean.")]`, 1))
	check := fmt.Sprintf("program check --setting 'log=%s/log' -- %s train.py", w.dir, systemPython)
	for _, line := range append(rehearsals, check, "testnet up patients.csv"+flags) {
		w.expect(w.run(exitInput, line), "loss: No mean.", `accept=["rows", "loss"]`)
	}
	if log := w.read("log"); strings.Contains(log, "training") {
		t.Errorf("a refused script has trained:\n%s", log)
	}
}

func TestOnlyATerminalCountsTheTrials(t *testing.T) {
	var stdout, stderr strings.Builder
	o := &programOutput{app: &cli.App{Stdout: &stdout, Stderr: &stderr}}
	o.Trying(1)
	o.Trying(2)
	if strings.Count(stderr.String(), "\n") != 1 || stdout.Len() > 0 {
		t.Errorf("got %q on standard error, and %q as the result; want one line of progress", &stderr, &stdout)
	}
}
