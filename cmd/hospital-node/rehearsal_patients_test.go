package main

import (
	"bytes"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// canary is a cell of every row in [writeCanaries]. No study reads it, so only a copy of a table has it.
const canary = "canary-7f3a"

func (w *workspace) writeCanaries() {
	random := rand.New(rand.NewPCG(1, 2))
	for _, name := range []string{"a", "b", "c", "all"} {
		text := "age,sex,died,remark\n"
		for row := range 400 {
			text += fmt.Sprintf("%d,%d,%d,%s %d\n", 30+random.IntN(60), random.IntN(2), random.IntN(2), canary, row)
		}
		w.write("tables/"+name+".csv", text)
	}
	w.write("tables/export.toml", `command = ["cat", "all.csv"]`)
	w.write("process.toml", "data = 'tables/all.csv'\nhospitals = 3\nstudy.analysis.Q = 'lm(age ~ sex)'\n")
}

// findCanaries returns the files below a folder that have patients' rows.
func (w *workspace) findCanaries(dir string) (files []string) {
	_ = filepath.WalkDir(filepath.Join(w.dir, dir), func(file string, _ fs.DirEntry, _ error) error { // a rehearsal may be removing them
		if text, _ := os.ReadFile(file); bytes.Contains(text, []byte(canary)) {
			files = append(files, file)
		}
		return nil
	})
	return files
}

func TestNoPatientOutlivesARehearsal(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const (
		three   = "tables/a.csv tables/b.csv tables/c.csv "
		endless = "demo tables/all.csv --ask 'nnet(died ~ age, hidden = 2, rounds = 5000, best = \"last\", optimiser = \"adam\")'"
	)
	for name, c := range map[string]struct {
		line   string
		code   int
		signal syscall.Signal
	}{
		"a private model":     {line: "demo " + three + "--outcome died --privacy 6"},
		"a split export":      {line: "demo tables/export.toml --ask 'lm(age ~ sex)'"},
		"a sweep":             {line: "sim tables/all.csv --outcome died --exact --away 0 --runs 2"},
		"separate processes":  {line: "testnet run process.toml"},
		"a refused question":  {line: "demo " + three + "--ask 'lm(age ~ sex, subset = age == 88 & died == 1)'", code: exitFailed},
		"a refusal by a node": {line: "demo " + three + "--outcome died --privacy 50", code: exitInput},
		"Ctrl-C":              {line: endless, code: exitFailed, signal: syscall.SIGINT},
		"a closed terminal":   {line: endless, code: exitFailed, signal: syscall.SIGHUP},
	} {
		t.Run(name, func(t *testing.T) {
			if c.signal != 0 && signal.Ignored(c.signal) {
				signal.Notify(make(chan os.Signal, 1), c.signal) // so that the command does not inherit that
			}
			w := &workspace{t: t, dir: t.TempDir(), program: "env"}
			w.writeCanaries()
			w.write("tmp/other", "")

			p := w.start("TMPDIR=" + words.Shell(filepath.Join(w.dir, "tmp")) + " hospital-node " + c.line + " --out out --verbose")
			if c.signal != 0 {
				await.Until(t, "the nodes run", func() bool { return p.hasEnded() || strings.Contains(p.output(), "sum of all") })
				if w.findCanaries("tmp") == nil {
					t.Fatalf("the homes are not where the test looks:\n%s", p.output())
				}
				require.NoError(t, p.cmd.Process.Signal(c.signal))
			}
			if code := p.wait(); code != c.code {
				t.Fatalf("exit code %d, want %d:\n%s", code, c.code, p.output())
			}

			if files := w.findCanaries("out"); files != nil {
				t.Errorf("--out has patients in %q", files)
			}
			if left, _ := filepath.Glob(filepath.Join(w.dir, "tmp", "*")); len(left) != 1 {
				t.Errorf("the temporary folder keeps %q", left)
			}
		})
	}
}

func TestAClosedPipeLeavesNoHomeBehind(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := &workspace{t: t, dir: t.TempDir(), program: "sh"}
	w.writeCanaries()
	w.write("tmp/other", "")
	w.write("run.sh", `TMPDIR=$PWD/tmp hospital-node demo tables/all.csv --ask 'glm(died ~ age, binomial)' --verbose 2>&1 | grep -m 1 'sum of all'`)

	if w.run(exitOK, "run.sh"); w.findCanaries("tmp") != nil {
		t.Errorf("the temporary folder keeps %q", w.findCanaries("tmp"))
	}
}
