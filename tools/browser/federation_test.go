package browser

import (
	"context"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// federation is four hospitals on this machine, and a study that the last two have still to answer.
type federation struct {
	t       *testing.T
	program string
	dir     string
	output  string // the file with what `testnet up` has printed
	stop    func() // presses Ctrl-C there, and waits
}

// program is the hospital-node that all tests share.
var program string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "consilium-program-*")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	program = filepath.Join(dir, "hospital-node")
	m.Run()
}

// build makes the program when the first test needs it, unless HN has the absolute path of one.
var build = sync.OnceValues(func() ([]byte, error) {
	if built := os.Getenv("HN"); built != "" {
		return nil, os.Symlink(built, program)
	}
	return exec.Command("go", "-C", "../..", "build", "-o", program, "./cmd/hospital-node").CombinedOutput()
})

func up(t *testing.T, more ...string) *federation {
	t.Helper()
	f := start(t, more...)
	f.until("Waits for your decision", "study", "list", "--home", f.home("west"))
	return f
}

// start is up without a study, where more are tables of one's own.
func start(t *testing.T, more ...string) *federation {
	t.Helper()
	if out, err := build(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	f := &federation{t: t, program: program, dir: filepath.Join(t.TempDir(), "testnet")}
	f.launch(more...)
	return f
}

// launch runs `testnet up`, which resumes a testnet that was stopped.
func (f *federation) launch(more ...string) {
	f.t.Helper()
	f.spawn(append([]string{"testnet", "up", "--dir", f.dir}, more...)...)
}

// spawn starts a command that runs until the test ends. output and stop are those of the latest.
func (f *federation) spawn(args ...string) {
	t := f.t
	t.Helper()
	f.output = filepath.Join(t.TempDir(), "output")
	output, err := os.Create(f.output)
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()

	run := exec.Command(f.program, args...)
	run.Stdout, run.Stderr = output, output
	run.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM} // also when this test is killed
	started, ended := make(chan error), make(chan error, 1)
	go func() {
		// The signal comes when the thread that started the process ends. A thread that stays locked ends with its goroutine, and
		// would take with it a browser that it had started earlier.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()

		started <- run.Start()
		ended <- run.Wait()
	}()
	if err := <-started; err != nil {
		t.Fatal(err)
	}
	stop := sync.OnceFunc(func() {
		_ = run.Process.Signal(os.Interrupt)
		<-ended
	})
	f.stop = stop
	t.Cleanup(func() {
		stop()
		if t.Failed() {
			said, _ := os.ReadFile(output.Name())
			t.Logf("the testnet said:\n%s", said)
		}
	})
}

func (f *federation) home(name string) string { return filepath.Join(f.dir, name) }

func (f *federation) run(args ...string) (string, error) {
	ctx, done := context.WithTimeout(f.t.Context(), hangs)
	defer done()
	out, err := exec.CommandContext(ctx, f.program, args...).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (f *federation) must(args ...string) string {
	f.t.Helper()
	out, err := f.run(args...)
	if err != nil {
		f.t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// until repeats a command until its output matches a pattern.
func (f *federation) until(text string, args ...string) {
	f.t.Helper()
	out := ""
	for end := time.Now().Add(hangs); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		if out, _ = f.run(args...); regexp.MustCompile(text).MatchString(out) {
			return
		}
	}
	f.t.Fatalf("%s never says %q, but:\n%s", strings.Join(args, " "), text, out)
}

// printed waits until the output of `testnet up` matches a pattern, and returns the first match.
func (f *federation) printed(pattern string) string {
	f.t.Helper()
	for end := time.Now().Add(hangs); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		said, _ := os.ReadFile(f.output)
		if match := regexp.MustCompile(pattern).Find(said); match != nil {
			return string(match)
		}
	}
	f.t.Fatalf("the testnet never prints %q", pattern)
	return ""
}
