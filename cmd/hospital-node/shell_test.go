package main

import (
	"context"
	"encoding/gob"
	"errors"
	"os"
	"os/exec"
	"sync"
	"syscall"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
)

// shellArgument makes the test binary serve a shell.
const shellArgument = "serve-shell"

// shell is a process that runs the commands of one script in turn, because the start of the program costs more than most commands do.
// The process of the tests cannot run them: each script has its own working directory and environment.
type shell struct {
	requests *gob.Encoder
	codes    *gob.Decoder
	stdout   *os.File
	stderr   *os.File
}

// shellKey finds a script's shell among its values.
type shellKey struct{}

type shellRequest struct {
	Dir       string
	Args      []string
	Variables map[string]string // an empty one is unset
}

// flagVariables returns the names of all environment variables that set a flag.
var flagVariables = sync.OnceValue(func() (names []string) {
	collect := func(name string) (string, bool) {
		names = append(names, name)
		return "", false
	}
	for commands := []*cobra.Command{newRoot(&cli.App{})}; len(commands) > 0; commands = commands[1:] {
		_ = cli.FromEnvironment(commands[0].LocalFlags(), collect) // it sets nothing, so it cannot fail
		commands = append(commands, commands[0].Commands()...)
	}
	return names
})

// startShell gives a script a shell, which ends with it.
func startShell(env *testscript.Env) error {
	stdout, errStdout := outputFile()
	stderr, errStderr := outputFile()
	theirRequests, requests, errRequests := os.Pipe()
	codes, theirCodes, errCodes := os.Pipe()
	if err := errors.Join(errStdout, errStderr, errRequests, errCodes); err != nil {
		return err
	}
	defer theirRequests.Close()
	defer theirCodes.Close()

	cmd := exec.Command("hospital-node", shellArgument)
	cmd.Env = env.Vars
	cmd.Stdout = stdout
	cmd.Stderr = stderr
	cmd.ExtraFiles = []*os.File{theirRequests, theirCodes}
	if err := cmd.Start(); err != nil {
		return err
	}

	env.Values[shellKey{}] = &shell{gob.NewEncoder(requests), gob.NewDecoder(codes), stdout, stderr}
	env.Defer(func() {
		if err := errors.Join(requests.Close(), cmd.Wait(), codes.Close(), stdout.Close(), stderr.Close()); err != nil {
			env.T().Fatal("the shell:", err)
		}
	})
	return nil
}

// outputFile returns a file without a name. Writers append to it, so it can be emptied between commands.
func outputFile() (*os.File, error) {
	file, err := os.CreateTemp("", "output")
	if err != nil {
		return nil, err
	}
	defer os.Remove(file.Name())
	defer file.Close()
	return os.OpenFile(file.Name(), os.O_RDWR|os.O_APPEND, 0)
}

// inShell runs a command of hospital-node in the script's shell. Its standard input is empty.
func inShell(ts *testscript.TestScript, args []string) (code int, stdout, stderr string) {
	s := ts.Value(shellKey{}).(*shell)
	request := shellRequest{Dir: ts.MkAbs("."), Args: args, Variables: map[string]string{}}
	for _, name := range flagVariables() {
		request.Variables[name] = ts.Getenv(name)
	}

	ts.Check(s.requests.Encode(request))
	if err := s.codes.Decode(&code); err != nil {
		ts.Fatalf("the shell has ended: %v\n%s", err, takeOutput(ts, s.stderr))
	}
	return code, takeOutput(ts, s.stdout), takeOutput(ts, s.stderr)
}

func takeOutput(ts *testscript.TestScript, file *os.File) string {
	info, err := file.Stat()
	ts.Check(err)
	text := make([]byte, info.Size())
	_, err = file.ReadAt(text, 0)
	ts.Check(err)
	ts.Check(file.Truncate(0))
	return string(text)
}

// serveShell runs commands until the script ends.
func serveShell() {
	const requestsFD, codesFD = 3, 4
	syscall.CloseOnExec(requestsFD)
	syscall.CloseOnExec(codesFD)
	requests := gob.NewDecoder(os.NewFile(requestsFD, "requests"))
	codes := gob.NewEncoder(os.NewFile(codesFD, "codes"))

	for {
		var request shellRequest
		if requests.Decode(&request) != nil {
			return
		}
		if err := request.enter(); err != nil {
			panic(err)
		}
		if err := codes.Encode(request.run()); err != nil {
			panic(err)
		}
	}
}

// enter gives this process the request's working directory and variables.
func (r shellRequest) enter() error {
	errs := []error{os.Chdir(r.Dir), os.Setenv("PWD", r.Dir)}
	for name, value := range r.Variables {
		if value == "" {
			errs = append(errs, os.Unsetenv(name))
		} else {
			errs = append(errs, os.Setenv(name, value))
		}
	}
	return errors.Join(errs...)
}

func (r shellRequest) run() int {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	return execute(ctx, append([]string{}, r.Args...), os.Stdout, os.Stderr) // given nil, cobra would read os.Args
}
