package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/testnet/rig"
)

// institution is four homes on loopback, run by separate processes.
type institution struct {
	t     *testing.T
	dir   string
	names []string
}

func newInstitution(t *testing.T, study string) *institution {
	t.Helper()
	in := &institution{t: t, dir: t.TempDir(), names: []string{"north", "south", "east", "west"}}
	var cards []string
	for _, name := range in.names {
		in.must("init", "--home", in.path(name), "--listen", "/ip4/127.0.0.1/tcp/"+freePort(t))
		card := in.path(name + ".card")
		require.NoError(t, os.WriteFile(card, in.must("id", "--home", in.path(name)), 0o600))
		cards = append(cards, card)
	}
	roster := in.path("roster.toml")
	in.must(append([]string{"cluster", "new", "--federation", "test", "--out", roster}, cards...)...)
	for _, name := range in.names {
		in.must("cluster", "sign", "--home", in.path(name), roster)
	}
	require.NoError(t, os.WriteFile(in.path("study.toml"), []byte(study), 0o600))
	return in
}

func (in *institution) path(name string) string { return filepath.Join(in.dir, name) }

// command returns a process of this very program.
func (in *institution) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "hospital-node", args...)
	cmd.Env = append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "HOSPITAL_NODE_") }),
		"GOTRACEBACK=all")
	return cmd
}

// must runs a command in this process, and returns its standard output.
func (in *institution) must(args ...string) []byte {
	in.t.Helper()
	var out, errs bytes.Buffer
	if code := execute(in.t.Context(), args, &out, &errs); code != exitOK {
		in.t.Fatalf("hospital-node %s: exit code %d\n%s", strings.Join(args, " "), code, errs.String())
	}
	return out.Bytes()
}

func (in *institution) runArgs(name string) []string {
	return []string{"run", "--home", in.path(name), "--roster", in.path("roster.toml"), "--study", in.path("study.toml"), "--json",
		"--quiet", "--exact"}
}

// models checks that all hospitals hold the same model.
func (in *institution) models() {
	in.t.Helper()
	first, err := os.ReadFile(filepath.Join(in.path(in.names[0]), "model.json"))
	require.NoError(in.t, err)
	for _, name := range in.names[1:] {
		other, err := os.ReadFile(filepath.Join(in.path(name), "model.json"))
		if err != nil || !bytes.Equal(first, other) {
			in.t.Fatalf("%s holds another model than %s: %v", name, in.names[0], err)
		}
	}
}

func freePort(t *testing.T) string {
	t.Helper()
	free, err := rig.FreePorts(1)
	require.NoError(t, err)
	return strconv.Itoa(free[0])
}

// TestKillMinusNine kills a process again and again, at moments spread over the whole study. Whatever was on the disk, the
// hospital comes back and ends with the same model.
func TestKillMinusNine(t *testing.T) {
	long.SkipUnlessSlow(t)

	rounds := 15
	kills := 2
	if long.Run() {
		rounds = 150
		kills = 7
	}
	in := newInstitution(t, fmt.Sprintf("task = \"synthetic\"\nrounds = %d\ntick = \"20ms\"\n[deadlines]\ncommit = 100\n", rounds))
	ctx, cancel := await.Context(t)
	defer cancel()
	var all sync.WaitGroup
	errs := make([]error, len(in.names))
	for i, name := range in.names {
		all.Go(func() {
			if name == "east" {
				errs[i] = in.runKilling(ctx, name, kills)
				return
			}
			out, err := in.command(ctx, in.runArgs(name)...).CombinedOutput()
			if err != nil {
				errs[i] = fmt.Errorf("%w: %s", err, out)
			}
		})
	}
	all.Wait()
	require.NoError(t, errors.Join(errs...))
	in.models()
}

// runKilling kills a process later each time, and at last lets it run to its end.
func (in *institution) runKilling(ctx context.Context, name string, times int) error {
	for i := range times {
		cmd := in.command(ctx, in.runArgs(name)...)
		if err := cmd.Start(); err != nil {
			return err
		}
		select {
		case <-time.After(time.Duration(150+67*i) * time.Millisecond):
		case <-ctx.Done():
		}
		if err := cmd.Process.Kill(); err != nil {
			return err
		}
		err := cmd.Wait()
		if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
			return fmt.Errorf("it was not killed: %v", err)
		}
	}
	out, err := in.command(ctx, in.runArgs(name)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// SIGTERM stops a node cleanly, with exit code 0 and a document that says where it stopped.
func TestTerminate(t *testing.T) {
	long.SkipIfShort(t)

	in := newInstitution(t, "task = \"synthetic\"\nrounds = 2\n")
	cmd := in.command(t.Context(), in.runArgs("north")...)
	var out bytes.Buffer
	cmd.Stdout = &out
	require.NoError(t, cmd.Start())
	status := filepath.Join(in.path("north"), "status.json")
	for {
		if _, err := os.Stat(status); err == nil {
			break
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-t.Context().Done():
			t.Fatal("the node did not start")
		}
	}
	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	if err := cmd.Wait(); err != nil {
		t.Fatalf("%v\n%s", err, out.String())
	}
	var report struct {
		OK       bool `json:"ok"`
		Finished bool `json:"finished"`
	}
	if err := json.Unmarshal(out.Bytes(), &report); err != nil || !report.OK || report.Finished {
		t.Fatalf("%v in %s", err, out.String())
	}
}

// Writes fail beyond a size, as on a full disk. The node stops with an error that names the file, and leaves no file
// half-written. With free space it resumes.
func TestFullDisk(t *testing.T) {
	long.SkipIfShort(t)

	in := newInstitution(t, "task = \"synthetic\"\nrounds = 2\ntick = \"20ms\"\n[deadlines]\ncommit = 100\n")
	ctx, cancel := await.Context(t)
	defer cancel()
	var all sync.WaitGroup
	errs := make([]error, len(in.names))
	for i, name := range in.names {
		all.Go(func() {
			if name == "west" {
				script := "ulimit -f 16; exec hospital-node " + strings.Join(in.runArgs(name), " ")
				cmd := exec.CommandContext(ctx, "sh", "-c", script)
				out, err := cmd.CombinedOutput()
				if err == nil || !strings.Contains(string(out), "append to") || !strings.Contains(string(out), ".log") {
					errs[i] = fmt.Errorf("a full disk: %v: %s", err, out)
					cancel()
					return
				}
			}
			out, err := in.command(ctx, in.runArgs(name)...).CombinedOutput()
			if err != nil {
				errs[i] = fmt.Errorf("%s: %w: %s", name, err, out)
			}
		})
	}
	all.Wait()
	require.NoError(t, errors.Join(errs...))
	in.models()
}

// logrotate sends SIGHUP, and the reader of a node's log may end. Neither stops the node.
func TestNodeSurvivesBrokenLogOutput(t *testing.T) {
	long.SkipIfShort(t)

	in := newInstitution(t, "")
	ctx, cancel := await.Context(t)
	defer cancel()
	cmd := in.command(ctx, "run", "--home", in.path("north"), "--roster", in.path("roster.toml"))
	log, err := cmd.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	lines := bufio.NewScanner(log)
	reads := func(what string) {
		t.Helper()
		for lines.Scan() {
			if strings.Contains(lines.Text(), what) {
				return
			}
		}
		t.Fatalf("the log ends without %q: %v, %v", what, lines.Err(), cmd.Wait())
	}
	reads("") // its first line
	require.NoError(t, cmd.Process.Signal(syscall.SIGHUP))
	reads("SIGHUP: this node goes on")
	require.NoError(t, log.Close())
	require.NoError(t, cmd.Process.Signal(syscall.SIGHUP)) // it reports that again, without a reader
	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(t, cmd.Wait())
}
