package trainer

import (
	"bufio"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/health"
	"consilium/node/trainer/reads"
)

func TestOnlyAProgramThatHasNotStartedIsAwaitedBeforeItsFirstSum(t *testing.T) {
	long.SkipIfShort(t)

	t.Setenv("SERVE_WITH", "/no/such/python3")
	withoutInterpreter, _, _ := serviceManager(t)

	for _, c := range []struct {
		command []string
		want    string // "" if it is no outage
	}{
		{[]string{"/no/such/python3"}, "correct program in config.toml"},
		{[]string{"env", "/no/such/python3"}, "exit status 127"},
		{[]string{"unix:/no/such/socket"}, "systemctl enable"},
		{[]string{hangUp(t)}, "does not answer"},
		{[]string{withoutInterpreter}, "install the interpreter"},
		{[]string{"false"}, ""},
	} {
		h := start(t, planOf(t, Plan{}), "a1", nil)
		state, err := h.Start()
		require.NoError(t, err)
		h.Close()

		h = start(t, planOf(t, Plan{}), "a1", func(cfg *Config) {
			cfg.Command = c.command
			cfg.Log = io.Discard
		})
		for attempt := range failuresBeforePause + 1 { // the last may fall into the pause
			_, err = h.Update(state)
			cause, isOutage := errors.AsType[*health.OutageError](err)
			if err == nil || isOutage != (c.want != "") || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("%v, attempt %d: got %v, an outage: %t; want %q", c.command, attempt, err, isOutage, c.want)
			}
			if isOutage {
				cause.IsHeld.Store(true)
			}
		}
		if rounds, _ := h.Failing(); c.want != "" && rounds != 1 {
			t.Errorf("%v: the attempts of one round count as %d rounds", c.command, rounds)
		}
	}
}

func TestOnlyALauncherIsBlamedForExitCode127(t *testing.T) {
	log, err := OpenLog(filepath.Join(t.TempDir(), "program.log"))
	require.NoError(t, err)
	defer log.Close()
	tr := &Trainer{cfg: Config{Place: Place{Log: log}}}

	cmd := exec.Command("sh", "-c", "exit 127")
	_ = cmd.Run()
	for command, want := range map[string]bool{
		"python3": false, "/usr/bin/python3 -W ignore": false, "Rscript --vanilla": false, "env python3": true, "podman run -i image": true,
	} {
		err := launcherFailure(strings.Fields(command), cmd.ProcessState)
		if (err != nil) != want {
			t.Errorf("%s: got %v, want it blamed: %t", command, err, want)
		}
		if tr.failure.Store(nil); err != nil && !strings.Contains(tr.fail(startError{err}).Error(), "program.log") {
			t.Errorf("%s: the error does not point to the log", command)
		}
	}
}

// An outdated sandbox accepts any program, and hangs up on a question about itself.
func TestASandboxOfAnEarlierReleaseGetsNoArchive(t *testing.T) {
	command := sandboxThat(t, func(conn net.Conn) {
		if line, _ := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(line, ReadinessFrame) {
			_, _ = io.Copy(io.Discard, conn)
		}
	})
	admit := func() (reads.Data, error) { return reads.Data{Folder: "/srv/ct", InPlace: true}, nil }

	cfg := Config{Command: []string{command}, Admit: admit}
	_, err := cfg.launchWithData(&Bundle{Reads: &reads.Spec{Path: "data"}})
	if err == nil || !strings.Contains(err.Error(), "same release") {
		t.Errorf("got %v, want the advice to upgrade the sandbox", err)
	}
}

// hangUp returns the command for a socket whose service manager cannot start the sandbox.
func hangUp(t *testing.T) string { return sandboxThat(t, func(net.Conn) {}) }

// sandboxThat returns the command for a socket that closes each connection once it is served.
func sandboxThat(t *testing.T, serve func(net.Conn)) string {
	dir, err := os.MkdirTemp("/tmp", "manager") // t.TempDir may be too long for a socket
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	listener, err := net.Listen("unix", filepath.Join(dir, "s"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })

	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			serve(conn)
			_ = conn.Close()
		}
	}()
	return socketPrefix + listener.Addr().String()
}

func TestACrashIsAwaitedOnceASumHasHadTheProgramsAnswers(t *testing.T) {
	for _, c := range []struct {
		plan *Plan
		from int // the first step in which it is
	}{
		{&Plan{}, 1},
		{&Plan{Validate: true}, 2},
		{&Plan{dp: &dpsgd{}}, 2}, // the program has no part in a private count
	} {
		for step := range 3 {
			s := state{head: make([]byte, 8*headMetrics)}
			s.setHead(headStep, uint64(step))
			if got := c.plan.isProvenBy(s); got != (step >= c.from) {
				t.Errorf("validate = %t, private = %t, step %d: got %t", c.plan.Validate, c.plan.dp != nil, step, got)
			}
		}
	}
}
