package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node/service"
)

// workspace is a folder in which a test runs command lines as processes.
type workspace struct {
	t       *testing.T
	dir     string
	program string
}

// newWorkspace returns a copy of a folder of examples.
func newWorkspace(t *testing.T, example string) *workspace {
	w := &workspace{t: t, dir: t.TempDir(), program: "hospital-node"}
	require.NoError(t, os.CopyFS(w.dir, os.DirFS(filepath.Join("..", "..", "examples", example))))
	return w
}

func (w *workspace) write(name, text string) {
	file := filepath.Join(w.dir, name)
	require.NoError(w.t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(w.t, os.WriteFile(file, []byte(text), 0o600))
}

// read returns the first file that matches a pattern, or "".
func (w *workspace) read(pattern string) string {
	files, _ := filepath.Glob(filepath.Join(w.dir, pattern))
	if files == nil {
		return ""
	}
	text, err := os.ReadFile(files[0])
	require.NoError(w.t, err)
	return string(text)
}

// run runs a command line without the program's name, checks its exit code, and returns its output.
func (w *workspace) run(code int, line string) string {
	w.t.Helper()
	p := w.start(line)
	if got := p.wait(); got != code {
		w.t.Fatalf("%s: exit code %d, want %d:\n%s", line, got, code, p.output())
	}
	return p.output()
}

// startTestnet returns once the nodes of `testnet up` run.
func (w *workspace) startTestnet(arguments string) *process {
	w.t.Helper()
	p := w.start("testnet up " + arguments)
	if !p.prints("testnet strike") {
		w.t.Fatalf("testnet up %s has ended:\n%s", arguments, p.output())
	}
	return p
}

// latestStudy waits until a home knows so many studies, and returns the name of the last.
func (w *workspace) latestStudy(home string, count int) string {
	var all []service.Listed
	await.Until(w.t, home+" has the study", func() bool {
		all, _ = service.NewClient(filepath.Join(w.dir, home)).List(w.t.Context())
		return len(all) == count
	})
	return all[count-1].Name
}

// process is a command that ends with its test at the latest.
type process struct {
	t     *testing.T
	cmd   *exec.Cmd
	log   string
	ended chan struct{}
}

func (w *workspace) start(line string) *process {
	log, err := os.Create(filepath.Join(w.t.TempDir(), "output"))
	require.NoError(w.t, err)
	defer log.Close()

	cmd := exec.Command(w.program, words.SplitCommand(line)...)
	cmd.Dir = w.dir
	cmd.Stdout = log
	cmd.Stderr = log
	require.NoError(w.t, cmd.Start())

	p := &process{t: w.t, cmd: cmd, log: log.Name(), ended: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // wait returns the exit code
		close(p.ended)
	}()
	w.t.Cleanup(p.stop)
	return p
}

func (p *process) output() string {
	text, err := os.ReadFile(p.log)
	require.NoError(p.t, err)
	return string(text)
}

func (p *process) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// prints waits for a text or for the end of the process, and reports whether the text has come.
func (p *process) prints(text string) bool {
	await.State(p.t, "the command prints "+text, func() (string, bool) {
		return p.output(), p.hasEnded() || strings.Contains(p.output(), text)
	})
	return strings.Contains(p.output(), text)
}

// wait returns the exit code.
func (p *process) wait() int {
	await.State(p.t, fmt.Sprint(p.cmd, " ends"), func() (string, bool) { return p.output(), p.hasEnded() })
	return p.cmd.ProcessState.ExitCode()
}

// stop presses Ctrl-C.
func (p *process) stop() {
	_ = p.cmd.Process.Signal(os.Interrupt) // it may have ended
	<-p.ended
}

// expectAtMost holds what a command has printed to its budget.
func expectAtMost(t *testing.T, printed string, maxLines, maxWords int) {
	t.Helper()
	if lines, count := strings.Count(printed, "\n"), len(strings.Fields(printed)); lines > maxLines || count > maxWords {
		t.Errorf("got %d lines and %d words, want at most %d and %d:\n%s", lines, count, maxLines, maxWords, printed)
	}
}
