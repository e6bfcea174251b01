// Package forks spares a rehearsal the import of PyTorch in each trial of a script: one process imports the large libraries, and forks
// for each trial.
//
// A small launcher stands for the fork. It has the pipes, the process group and the exit status of the launch, so its caller treats it
// like any program. Wherever a fork might differ from a new interpreter, the launcher becomes one.
//
// Forks share the seed of Python's hashes, so they agree on the order of a set. Whoever looks for a script that depends on that order
// has to compare them with new interpreters.
package forks

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"consilium/node/trainer"
)

// Off is the environment variable that, with any value, turns forks off.
const Off = "CONSILIUM_NO_FORKS"

// greetingWait limits the start of the interpreter, which greets before it imports any library.
const greetingWait = 10 * time.Second

var (
	//go:embed server.py
	serverSource []byte
	//go:embed launcher.py
	launcherSource []byte
)

// Server is the process that forks. The methods of a nil Server do nothing.
type Server struct {
	cmd     *exec.Cmd
	dir     string
	options []string
}

// Start starts a server for a packed script, with its files in a new private folder below parent. It does not wait for the imports.
// It returns nil if the script has to be launched as usual, which is no failure.
func Start(interpreter string, b *trainer.Bundle, parent string) *Server {
	isPlain := strings.HasPrefix(filepath.Base(interpreter), "python") && len(b.Run) > 0 && filepath.Ext(b.Run[0]) == ".py"
	if !isPlain || os.Getenv(Off) != "" || runtime.GOOS != "linux" { // the system's libraries of macOS do not survive a fork
		return nil
	}

	parent, err := filepath.Abs(parent)
	if err != nil {
		return nil
	}
	dir, err := os.MkdirTemp(parent, "forks") // which only this user can enter
	if err != nil {
		return nil
	}

	s := &Server{dir: dir}
	if s.start(interpreter, b) != nil {
		s.Close()
		return nil
	}
	return s
}

func (s *Server) start(interpreter string, b *trainer.Bundle) error {
	server, launcher := filepath.Join(s.dir, "server.py"), filepath.Join(s.dir, "launcher.py")
	if err := errors.Join(os.WriteFile(server, serverSource, 0o600), os.WriteFile(launcher, launcherSource, 0o600)); err != nil {
		return err
	}
	s.options = []string{"-I", "-S", launcher, interpreter, "--"} // a node adds options to a command that ends in an interpreter

	cmd := exec.Command(interpreter, "-X", "consilium", server)
	cmd.Dir = s.dir
	cmd.Stdin = bytes.NewReader(pythonSources(b))
	cmd.Env = append(cmd.Environ(), "TMPDIR="+s.dir)
	cmd.Env = slices.DeleteFunc(cmd.Env, func(v string) bool { return strings.HasPrefix(v, "HOSPITAL_NODE_") }) // as for a program
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.WaitDelay = time.Second

	greeting, inner, err := os.Pipe()
	if err != nil {
		return err
	}
	defer greeting.Close()
	cmd.Stdout = inner
	err = cmd.Start()
	_ = inner.Close()
	if err != nil {
		return err
	}
	s.cmd = cmd

	var id int
	_ = greeting.SetReadDeadline(time.Now().Add(greetingWait))
	if _, err := fmt.Fscanln(greeting, &id); err != nil || id != cmd.Process.Pid {
		return errors.New("the interpreter is a wrapper, which may start Python in a container or on another machine")
	}
	return nil
}

// pythonSources returns a JSON array with the texts of the packed Python files.
func pythonSources(b *trainer.Bundle) []byte {
	sources := []string{}
	for _, f := range b.Files {
		if filepath.Ext(f.Name) == ".py" {
			sources = append(sources, f.Text)
		}
	}
	encoded, _ := json.Marshal(sources) // it has only text
	return encoded
}

// Options returns the words between the interpreter and the script with which a launch becomes a fork.
func (s *Server) Options() []string {
	if s == nil {
		return nil
	}
	return s.options
}

// Close ends the server and its forks, and removes its folder. No launch may follow. Without Close, they end with this process.
func (s *Server) Close() {
	if s == nil {
		return
	}
	if s.cmd != nil && s.cmd.ProcessState == nil {
		_ = syscall.Kill(-s.cmd.Process.Pid, syscall.SIGKILL) // the group has a wrapper's children, too
		_ = s.cmd.Wait()
	}
	_ = os.RemoveAll(s.dir)
}
