package testnet

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/base/workdir"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/testnet/rehearsal"
)

// This program opens the file that its argument names, and learns from a random sample of it. It flushes nothing.
const openingProgram = `import consilium, csv, random, sys, warnings
ages = [float(row["age"]) for row in csv.DictReader(open(sys.argv[1]))]
print("read", len(ages), "rows")
warnings.warn("a warning")
for task in consilium.rounds([("w", __import__("numpy").zeros(1, "f4"))], ["loss"]):
    task.answer([task.arrays()[0] + sum(random.sample(ages, 20)) / 1e4], len(ages), 50, {"loss": 1.0})
`

func TestAProgramThatOpensTheTableGetsItsPartOrAWarning(t *testing.T) {
	long.SkipIfShort(t)
	python := numpyPython(t)

	table := "age,ill\n"
	for row := range 300 {
		table += fmt.Sprintf("%d,%d\n", 20+row*7%61, row%2)
	}
	dir := filepath.Dir(write(t, "", map[string]string{"train.py": openingProgram, "patients.csv": table}))
	t.Chdir(dir)

	for path, rows := range map[string]int{"patients.csv": 100, filepath.Join(dir, "patients.csv"): 300} {
		want := fmt.Sprintf("read %d rows\n", rows)
		var printed atomic.Int32
		ctx := rehearsal.WithOutput(t.Context(), func(_, text string) {
			if strings.Count(text, want) == 1 && strings.Contains(text, "UserWarning: a warning") {
				printed.Add(1)
			}
		})
		m := Manifest{Program: words.Shell(python) + " train.py " + words.Shell(path), Data: "patients.csv", Hospitals: 3}
		m.Study = study.Study{Rounds: 1, Seed: 1, External: &trainer.Settings{}}

		out := t.TempDir()
		demo, err := m.Rehearse(ctx, rehearsal.Demo{OwnDir: out}, silent())
		require.NoError(t, err)
		m.Runs = 1
		m.Away = 0.0
		sweep, err := Sweep(ctx, m, SweepOptions{Dir: filepath.Join(out, "sweep")})
		require.NoError(t, err)

		for _, text := range []string{demo.Report.(*TrainReport).Training[0].Text(), sweep.Text()} {
			if strings.Contains(text, trainer.SameExamples) != (rows == 300) || strings.Contains(text, want) {
				t.Errorf("each hospital has read %d of 300 rows, and the result is:\n%s", rows, text)
			}
		}
		if got := printed.Load(); got != 6 {
			t.Errorf("%d programs have printed %q once, and their warning, want 3 in the demo and 3 in the sweep", got, want)
		}
		for _, own := range []string{filepath.Join(out, "hospital-1"), filepath.Join(out, "sweep/runs/away-0-seed-1/hospital-3")} {
			if log, err := os.ReadFile(filepath.Join(own, rehearsal.OutputFile)); !strings.Contains(string(log), want) || workdir.HasSaved(own) {
				t.Errorf("%s has the output %q (%v), want %q and no saved file", own, log, err, want)
			}
		}
	}

	if got, err := os.ReadFile("patients.csv"); string(got) != table {
		t.Errorf("the user's table has changed (%v)", err)
	}
}
