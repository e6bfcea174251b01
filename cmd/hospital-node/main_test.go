package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/durable"
	"consilium/internal/test/golden"
	"consilium/internal/test/long"
	"consilium/internal/test/realdata"
	"consilium/node/identity"
)

// The exit codes, as docs/reference/cli.md promises them.
const (
	exitOK      = 0
	exitFailed  = 1
	exitRefused = 2
	exitTimeout = 3
	exitInput   = 4
	exitQuorum  = 6
)

// exitCode returns the code with which the program would exit after an error.
func exitCode(err error) int {
	return (&cli.App{Stdout: io.Discard, Stderr: io.Discard}).End(&cobra.Command{}, err)
}

// The scripts in testdata/script read like a manual: what people type, and what they see. A line `hospital-node …` runs in the script's
// shell. `exec hospital-node …` starts a process, which a command needs for standard input or to run in the background.
func TestMain(m *testing.M) {
	// Most tests here wait for nodes, so more of them run at a time than there are processors. A flag still overrides this.
	if err := flag.Set("test.parallel", strconv.Itoa(max(4, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}

	// The commands of these tests run in this binary. The gate's step demo runs the real program, which pays these costs in full.
	identity.CodeScryptCost = 4
	identity.BackupScryptCost = 4
	durable.SkipFlush = true
	long.RelaxGC()

	switch {
	case filepath.Base(os.Args[0]) != "hospital-node":
		remove, err := install()
		if err != nil {
			panic(err)
		}
		defer remove()
		m.Run()
	case len(os.Args) == 2 && os.Args[1] == shellArgument:
		serveShell()
	default:
		main()
	}
}

// install puts this binary on the PATH as hospital-node. A symbolic link would not do: the program starts itself by its real name.
func install() (remove func(), err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "bin")
	if err != nil {
		return nil, err
	}

	program := filepath.Join(dir, "hospital-node")
	if os.Link(self, program) != nil {
		err = exec.Command("cp", self, program).Run()
	}
	path := dir + string(filepath.ListSeparator) + os.Getenv("PATH")
	return func() { os.RemoveAll(dir) }, errors.Join(err, os.Setenv("PATH", path))
}

func TestScripts(t *testing.T) { runScripts(t, "script") }

// runScripts runs the scripts in a folder of testdata.
func runScripts(t *testing.T, folder string) {
	long.SkipIfShort(t)
	t.Parallel()

	testscript.Run(t, testscript.Params{
		Dir:           filepath.Join("testdata", folder),
		UpdateScripts: golden.Update(),
		Condition: func(name string) (bool, error) {
			switch name {
			case "data":
				return realdata.Dir() != "", nil
			case "long":
				return long.Run(), nil
			}
			return false, errors.New("unknown condition")
		},
		Setup: func(env *testscript.Env) error {
			env.Setenv("DATA", realdata.Dir())
			env.Setenv("HOME", env.WorkDir)
			env.Setenv("GOGC", os.Getenv("GOGC"))
			env.Setenv("LOOPBACK", long.Loopback(env.T().(testing.TB)))
			mirrors(env)
			return startShell(env)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"hospital-node": hospitalNode,
			"exits":         exits,
			"awaits":        awaits,
			"until":         until,
			"captures":      captures,
		},
	})
}

// runCommand runs hospital-node in the script's shell, and any other program as a process.
func runCommand(ts *testscript.TestScript, command []string) (code int, stdout, stderr string) {
	if command[0] == "hospital-node" {
		return inShell(ts, command[1:])
	}

	err := ts.Exec(command[0], command[1:]...)
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		code = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	return code, ts.ReadFile("stdout"), ts.ReadFile("stderr")
}

// setOutput provides what the script's next lines examine.
func setOutput(ts *testscript.TestScript, stdout, stderr string) {
	fmt.Fprint(ts.Stdout(), stdout)
	fmt.Fprint(ts.Stderr(), stderr)
}

// hospitalNode is the command hospital-node, which must succeed, or fail after "!".
func hospitalNode(ts *testscript.TestScript, neg bool, args []string) {
	code, stdout, stderr := inShell(ts, args)
	setOutput(ts, stdout, stderr)
	if failed := code != exitOK; failed != neg {
		ts.Fatalf("unexpected exit code %d", code)
	}
}

// exits CODE COMMAND... runs a command and checks its exit code.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE COMMAND...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)

	got, stdout, stderr := runCommand(ts, args[1:])
	setOutput(ts, stdout, stderr)
	if got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
}

// patient is how often awaits and until look. It only ends tests that hang.
const patient = 3000

// awaits FILE waits until a command in the background has written a file.
func awaits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: awaits FILE")
	}
	for range patient {
		if _, err := os.Stat(ts.MkAbs(args[0])); err == nil {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
	ts.Fatalf("%s does not come", args[0])
}

// until PATTERN COMMAND... runs a command again and again until its output matches.
func until(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: until PATTERN COMMAND...")
	}
	pattern, err := regexp.Compile(args[0])
	ts.Check(err)

	for try := 1; ; try++ {
		code, stdout, stderr := runCommand(ts, args[1:])
		if code == exitOK && pattern.MatchString(stdout) {
			setOutput(ts, stdout, stderr)
			return
		}
		if try == patient {
			ts.Fatalf("%s does not come; the last output, with exit code %d, is\n%s%s", args[0], code, stdout, stderr)
		}
		time.Sleep(time.Duration(min(try, 4)) * 50 * time.Millisecond)
	}
}

// captures NAME PATTERN keeps what the pattern's group matches in the last output, as $NAME.
func captures(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: captures NAME PATTERN")
	}
	pattern, err := regexp.Compile(args[1])
	ts.Check(err)
	found := pattern.FindStringSubmatch(ts.ReadFile("stdout"))
	if len(found) != 2 {
		ts.Fatalf("%s is not in the last output", args[1])
	}
	ts.Setenv(args[0], found[1])
}

func TestSignalEndsDemoCleanly(t *testing.T) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGUSR1)
	defer stop()
	stop()
	var out, diagnostics discard
	if code := execute(ctx, []string{"demo", "--json"}, &out, &diagnostics); code != exitFailed {
		t.Fatalf("exit code %d", code)
	}
}

type discard struct{}

func (*discard) Write(b []byte) (int, error) { return len(b), nil }

// The demo asks a question of its own if none is given, also when only coefficients may be revealed.
func TestRevealAlone(t *testing.T) {
	long.SkipIfShort(t)

	var out bytes.Buffer
	if code := execute(t.Context(), []string{"demo", "--hospitals", "3", "--reveal", "coefficients"}, &out, &out); code != exitOK ||
		!strings.Contains(out.String(), defaultQuestion) {
		t.Errorf("exit code %d: %s", code, out.String())
	}
}
