package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

// standIns is a gate of cheap steps. Its first argument is the runner.
const standIns = `set -euo pipefail
source "$1"
step_breaks() { false; echo "went on after an error"; }
step_pipe() { false | cat; }
step_good() { for i in {1..25}; do echo "$i package Test$i"; done >>"$TEST_TIMES"; echo "output of good"; }
unread_by_good() { git ls-files -z '*.md'; }
step_lacking() { left_out "no browser"; }
step_edits() { echo more >>source; }
step_search() { true; }
step_tests() { printf '%s\n' '--- FAIL: TestB (1s)' '    b_test.go:1: begins' '    b_test.go:2: got 1' 'FAIL'; false; }
all="breaks pipe good lacking"
beside=${BESIDE:-}
run_steps "${@:2}"
`

// project is a repository with one file.
type project struct {
	t   *testing.T
	dir string
	ci  string

	isUnordered bool // the steps may end in any order, so their rows are sorted
}

func newProject(t *testing.T) *project {
	for _, command := range []string{"bash", "git", "go"} {
		if _, err := exec.LookPath(command); err != nil {
			t.Skip(err)
		}
	}

	p := &project{t: t, dir: t.TempDir()}
	require.NoError(t, exec.Command("git", "init", p.dir).Run())
	p.write(".gitignore", "/.ci/logs/\n")
	return p
}

func (p *project) write(name, text string) {
	require.NoError(p.t, os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600))
}

var row = regexp.MustCompile(`(?m)^(\w+) +(\w+) +[-\d]+ +[-\d]+$`)

// check runs the gate, compares its table and its exit code, and returns its output.
func (p *project) check(args, wantTable string, wantCode int) string {
	p.t.Helper()
	runner := filepath.Join(module.Root(p.t), ".ci", "runner.sh")
	_, err := os.ReadFile(runner) // so that go test's cache depends on it
	require.NoError(p.t, err)

	gate := exec.Command("bash", append([]string{"-c", standIns, "gate", runner}, strings.Fields(args)...)...)
	gate.Dir = p.dir
	gate.Env = append(gate.Environ(), "CI="+p.ci)
	output, _ := gate.CombinedOutput()

	var rows []string
	for _, m := range row.FindAllStringSubmatch(string(output), -1) {
		rows = append(rows, m[1]+" "+m[2])
	}
	if p.isUnordered {
		slices.Sort(rows)
	}
	table := strings.Join(rows, ", ")
	code := gate.ProcessState.ExitCode()
	if table != wantTable || code != wantCode {
		p.t.Errorf("gate %s: got %q and exit code %d, want %q and %d:\n%s", args, table, code, wantTable, wantCode, output)
	}
	return string(output)
}

func TestGateGoesOnAfterAFailedStep(t *testing.T) {
	p := newProject(t)
	output := p.check("", "breaks FAILED, pipe FAILED, good passed, lacking incomplete", 1)
	for text, want := range map[string]bool{"went on": false, "all passed": false, "Test25\n": true, "Test6\n": true, "Test5\n": false} {
		if got := strings.Contains(output, text); got != want {
			t.Errorf("the output has %q: %v, want %v:\n%s", text, got, want, output)
		}
	}

	log, err := os.ReadFile(filepath.Join(p.dir, ".ci", "logs", "good.log"))
	if want := "output of good\n"; err != nil || string(log) != want {
		t.Errorf("the step's log is %q, want %q (%v)", log, want, err)
	}
	p.check("good mistyped", "", 2)
}

func TestStepsThatRunBesideOthersAreJudgedAlike(t *testing.T) {
	t.Setenv("BESIDE", "pipe lacking")
	p := newProject(t)
	p.isUnordered = true
	output := p.check("", "breaks FAILED, good passed, lacking incomplete, pipe FAILED", 1)
	if want := "left out: no browser"; !strings.Contains(output, want) {
		t.Errorf("the output lacks %q:\n%s", want, output)
	}
}

func TestTheSummaryNamesFailedTests(t *testing.T) {
	output := newProject(t).check("tests", "tests FAILED", 1)
	if want := "--- FAIL: TestB (1s)\n    b_test.go:2: got 1\n== FAILED after"; !strings.Contains(output, want) {
		t.Errorf("the output lacks %q:\n%s", want, output)
	}
}

func TestAnIncompleteStepIsNamedAndIsNoFailure(t *testing.T) {
	output := newProject(t).check("good lacking", "good passed, lacking incomplete", 0)
	if want := "== incomplete: lacking."; !strings.Contains(output, want) {
		t.Errorf("the output lacks %q:\n%s", want, output)
	}
}

func TestGateSkipsOnlyWhatHasPassedOnThisTree(t *testing.T) {
	p := newProject(t)
	p.check("good search lacking breaks", "good passed, search passed, lacking incomplete, breaks FAILED", 1)
	p.check("good search lacking breaks", "good skipped, search passed, lacking incomplete, breaks FAILED", 1)
	p.check("--again good", "good passed", 0)
	p.check("good edits good", "good skipped, edits passed, good passed", 0)

	p.write("source", "changed")
	p.check("good good", "good passed, good skipped", 0)
	p.ci = "true"
	p.check("good", "good passed", 0)
}

func TestAStepIsNotRepeatedForAFileThatItDoesNotRead(t *testing.T) {
	p := newProject(t)
	p.check("good", "good passed", 0)

	p.write("a manual.md", "changed")
	p.check("good", "good skipped", 0)

	p.write("source", "changed")
	p.check("good", "good passed", 0)
	if _, err := os.Stat(filepath.Join(p.dir, ".git", "index")); err == nil {
		t.Error("the gate has written the repository's own index")
	}
}

func TestProcessorTimeIsThatOfAStepsProcesses(t *testing.T) {
	command := exec.Command("bash", "-c", `source "$0" && processor_seconds`, filepath.Join(module.Root(t), ".ci", "runner.sh"))
	command.Dir = newProject(t).dir
	command.Stdin = strings.NewReader("0m1.000s 0m1.000s\n1m2.000s 0m3.000s\n0m9.000s 0m9.000s\n3m2.400s 1m4,400s\n")

	if got, err := command.Output(); err != nil || string(got) != "182" {
		t.Errorf("got %q seconds, want 182 (%v)", got, err)
	}
}
