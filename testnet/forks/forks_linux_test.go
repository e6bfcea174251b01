package forks

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/trainer"
)

const python = "/usr/bin/python3"

// tellsFork prints True in a fork, which has NumPy before it asks for it.
const tellsFork = "import sys; print('numpy' in sys.modules, flush=True)\nimport numpy\n"

func needPython(t *testing.T) {
	long.SkipIfShort(t)
	t.Setenv(Off, "")
	if exec.Command(python, "-c", "import importlib.util as u; assert u.find_spec('numpy')").Run() != nil {
		t.Skip("no Python with numpy here")
	}
}

func bundleOf(script string) *trainer.Bundle {
	return &trainer.Bundle{Run: []string{"script.py"}, Files: []trainer.File{{Name: "script.py", Text: script}}}
}

func serve(t *testing.T, script string) *Server {
	s := Start(python, bundleOf(script), t.TempDir())
	if s == nil {
		t.Fatal("no server has started")
	}
	t.Cleanup(s.Close)
	return s
}

func write(t *testing.T, file, text string) {
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file, []byte(text), 0o700))
}

// launch returns the command of a script in a folder, as a node would start it. A nil server gives a new interpreter.
func launch(t *testing.T, s *Server, dir, script string) *exec.Cmd {
	write(t, filepath.Join(dir, "script.py"), script)
	cmd := exec.Command(python, slices.Concat(s.Options(), []string{"script.py", "an argument"})...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "CONSILIUM_PROGRAM=1", "TMPDIR="+dir, "PYTHONPATH="+os.Getenv("PYTHONPATH")+":"+dir+"/.library")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd
}

func output(cmd *exec.Cmd) string {
	printed, _ := cmd.CombinedOutput()
	return fmt.Sprintf("%sexit %d", printed, cmd.ProcessState.ExitCode())
}

func TestAForkBehavesLikeANewInterpreter(t *testing.T) {
	needPython(t)
	s := serve(t, tellsFork)

	for _, script := range []string{
		"import os, tempfile; print(__name__, __file__, sys.argv, os.getcwd(), tempfile.gettempdir(), os.getenv('CONSILIUM_PROGRAM'), input())",
		"print(list(dict.fromkeys(sys.path))[:4])",
		"import os; print(sorted(os.listdir('/proc/self/fd')))",
		"def f(): raise ValueError('no')\nf()",
		"import atexit; atexit.register(print, 'last'); sys.exit(43)",
		"sys.exit('a reason')",
		"import multiprocessing as m\nclass A: pass\nprint(sys.modules['__mp_main__'].A is A)",
		"import traceback\ndef f(): print([f.f_globals['__name__'] for f, _ in traceback.walk_stack(None)].count('__main__'))\n(lambda: f())()",
	} {
		dir := t.TempDir()
		run := func(s *Server) (isFork, rest string) {
			cmd := launch(t, s, dir, tellsFork+script)
			cmd.Stdin = strings.NewReader("a frame\n")
			isFork, rest, _ = strings.Cut(output(cmd), "\n")
			return isFork, rest
		}
		_, want := run(nil)
		if isFork, got := run(s); isFork != "True" || got != want {
			t.Errorf("%s\nis forked: %s; it gives\n%s\nwant\n%s", script, isFork, got, want)
		}
	}
}

func TestEachForkDrawsOtherNumbers(t *testing.T) {
	needPython(t)
	const script = tellsFork + "import random; print(random.random(), numpy.random.random())"
	s := serve(t, script)

	first, second := strings.Fields(output(launch(t, s, t.TempDir(), script))), strings.Fields(output(launch(t, s, t.TempDir(), script)))
	if first[0] != "True" || first[1] == second[1] || first[2] == second[2] {
		t.Errorf("two launches give %v and %v, want forks with different numbers", first, second)
	}
}

func TestInDoubtALaunchIsANewInterpreter(t *testing.T) {
	needPython(t)
	for name, c := range map[string]struct {
		source   string // beside tellsFork
		library  string // the text of an installed seaborn
		module   string // that lies beside the script
		variable string // of the launch
		want     string
	}{
		"no doubt":                {source: "import seaborn, os; os.environ.get('A')", want: "True"},
		"a variable is set":       {source: "import os; os.environ['CUDA_VISIBLE_DEVICES'] = '1'", want: "False"},
		"an import draws":         {source: "import seaborn", library: "import numpy; numpy.random.rand()", want: "False"},
		"an import fails":         {source: "if False: import seaborn", library: "raise ImportError", want: "False"},
		"a module hides another":  {module: "ast.py", want: "False"},
		"the environment differs": {variable: "MKL_CBWR=AUTO", want: "False"},
		"an import starts a thread": {source: "import seaborn", want: "False",
			library: "import threading; threading.Thread(target=threading.Event().wait, daemon=True).start()"},
	} {
		t.Run(name, func(t *testing.T) {
			installed, dir := t.TempDir(), t.TempDir()
			write(t, filepath.Join(installed, "seaborn.py"), c.library)
			t.Setenv("PYTHONPATH", installed)

			cmd := launch(t, serve(t, tellsFork+c.source), dir, "import sys; print('numpy' in sys.modules, input())")
			cmd.Stdin = strings.NewReader("a frame\n")
			if c.module != "" {
				write(t, filepath.Join(dir, c.module), "")
			}
			if c.variable != "" {
				cmd.Env = append(cmd.Env, c.variable)
			}
			if got, want := output(cmd), c.want+" a frame\nexit 0"; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestNoServerStartsBehindAWrapperOrIfTurnedOff(t *testing.T) {
	needPython(t)
	parent, wrapper := t.TempDir(), filepath.Join(t.TempDir(), "python3")
	write(t, wrapper, "#!/bin/sh\n"+python+" \"$@\"\nexit\n")
	if s := Start(wrapper, bundleOf(tellsFork), parent); s != nil {
		s.Close()
		t.Error("a server has started behind a wrapper")
	}

	t.Setenv(Off, "1")
	if s := Start(python, bundleOf(tellsFork), parent); s != nil {
		s.Close()
		t.Errorf("a server has started despite %s", Off)
	}
	if left, _ := os.ReadDir(parent); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}

func TestOnlyItsUserCanReachTheSocket(t *testing.T) {
	needPython(t)
	s := serve(t, tellsFork)

	_, err := os.Stat(filepath.Join(s.dir, "socket"))
	require.NoError(t, err)
	folder, err := os.Stat(s.dir)
	require.NoError(t, err)
	if mode := folder.Mode().Perm(); mode != 0o700 {
		t.Errorf("the socket's folder has mode %o, want 700", mode)
	}
}

// startSleeper starts a fork that would never end, and returns its launcher and its process id.
func startSleeper(t *testing.T, s *Server) (launcher *exec.Cmd, fork int) {
	launcher = launch(t, s, t.TempDir(), "import os, signal; print(os.getpid(), os.getpgrp(), flush=True); signal.pause()")
	out, err := launcher.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, launcher.Start())

	var group int
	_, err = fmt.Fscanln(out, &fork, &group)
	require.NoError(t, err)
	if fork == launcher.Process.Pid || group != launcher.Process.Pid {
		_ = launcher.Process.Kill()
		t.Fatalf("launcher %d has the script %d in group %d, want a fork in its own group", launcher.Process.Pid, fork, group)
	}
	return launcher, fork
}

func awaitEnd(t *testing.T, what string, id int) {
	await.Until(t, what+" has ended", func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", id))
		return err != nil || strings.Contains(string(stat), ") Z ")
	})
}

func TestAForkEndsWithItsLauncherOrItsServer(t *testing.T) {
	needPython(t)
	s := serve(t, tellsFork)

	launcher, fork := startSleeper(t, s)
	require.NoError(t, launcher.Process.Kill())
	_ = launcher.Wait()
	awaitEnd(t, "the fork of a killed launcher", fork)

	launcher, fork = startSleeper(t, s)
	s.Close()
	awaitEnd(t, "the fork of a closed server", fork)
	if launcher.Wait() == nil {
		t.Error("the launcher of a killed fork has reported success")
	}
	if _, err := os.Stat(s.dir); err == nil {
		t.Error("the server's folder is left")
	}
}

// The test starts itself as the rehearsal.
func TestNothingOutlivesAKilledRehearsal(t *testing.T) {
	const role = "FORKS_TEST_IS_REHEARSAL"
	needPython(t)
	if os.Getenv(role) != "" {
		s := serve(t, tellsFork)
		launcher, fork := startSleeper(t, s)
		fmt.Println(s.cmd.Process.Pid, launcher.Process.Pid, fork)
		_ = launcher.Wait()
		return
	}

	rehearsal := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	rehearsal.Env = append(os.Environ(), role+"=1", "TMPDIR="+t.TempDir())
	out, err := rehearsal.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, rehearsal.Start())
	var server, launcher, fork int
	_, err = fmt.Fscanln(bufio.NewReader(out), &server, &launcher, &fork)

	_ = rehearsal.Process.Kill()
	_ = rehearsal.Wait()
	require.NoError(t, err)
	awaitEnd(t, "the server", server)
	awaitEnd(t, "the fork", fork)
	awaitEnd(t, "the launcher", launcher)
}
