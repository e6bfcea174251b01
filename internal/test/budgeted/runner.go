package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"consilium/internal/test/long"
)

// runner builds each package's tests once, and runs them one by one.
type runner struct {
	dir      string // for the binaries, and for the temporary files that a killed command leaves
	building sync.Mutex
}

// environment returns the variables for a test's next turn.
func (t *test) environment() []string {
	variables := []string{"CONSILIUM_LONG=1", "CONSILIUM_INTERPRETERS=1"}
	if t.isSearch {
		variables = append(variables, fmt.Sprintf("%s=%d", long.BatchVariable, t.Batches+1))
	}
	return variables
}

// play runs a test's next turn. The build does not count towards its limit.
func (r *runner) play(ctx context.Context, t *test) outcome {
	binary := filepath.Join(r.dir, strings.ReplaceAll(t.folder, "/", "-")+".test")
	if output, err := r.build(ctx, t.folder, binary); err != nil {
		return judge(ctx, ctx, t, output, err)
	}

	limited, cancel := context.WithTimeout(ctx, t.Limit)
	defer cancel()

	// In this format a subtest's failure is printed at once, and so is seen even if its parent is cut off.
	cmd := r.command(limited, binary, "-test.v=test2json", "-test.parallel=2", "-test.run=^"+t.name+"$")
	cmd.Dir = t.folder
	cmd.Env = append(cmd.Env, t.environment()...)
	output, err := cmd.CombinedOutput()
	return judge(ctx, limited, t, output, err)
}

func (r *runner) build(ctx context.Context, folder, binary string) (output []byte, err error) {
	r.building.Lock()
	defer r.building.Unlock()

	if _, err := os.Stat(binary); err == nil {
		return nil, nil
	}
	return r.command(ctx, "go", "test", "-c", "-vet=off", "-tags=long", "-ldflags=-w", "-o", binary, "./"+folder).CombinedOutput()
}

// command returns a command that is killed together with the processes that it has started.
func (r *runner) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(os.Environ(), "TMPDIR="+r.dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}

// judge reads the result of a command that ran within the budget and the limit of its turn.
func judge(budget, limit context.Context, t *test, output []byte, err error) outcome {
	const frame = "\x16" // begins the lines that package testing writes itself
	text := string(output)
	o := outcome{seeds: readCoverage(text), output: strings.ReplaceAll(text, frame, "")}

	switch {
	case err == nil && strings.Contains(text, frame+"--- PASS: "+t.name+" "):
		o.verdict = passed
	case err == nil:
		o.verdict = skipped
	case strings.Contains(text, frame+"--- FAIL: ") || limit.Err() == nil:
		o.verdict = failed
	case budget.Err() != nil:
		o.verdict = interrupted
	default:
		o.verdict = cutOff
	}
	return o
}

// readCoverage adds up what long.Seeds has logged.
func readCoverage(output string) (total coverage) {
	for line := range strings.Lines(output) {
		var loop coverage
		_, logged, _ := strings.Cut(line, ": ")
		if _, err := fmt.Sscanf(logged, long.BatchReport, &loop.Played, &loop.All); err == nil {
			total.Played += loop.Played
			total.All += loop.All
		}
	}
	return total
}
