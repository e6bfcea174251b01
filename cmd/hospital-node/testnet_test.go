package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
)

// testnetDocument has the fields of `testnet run --json` that these tests read.
type testnetDocument struct {
	OK        bool `json:"ok"`
	Error     *struct{ Message string }
	Hospitals []string
	Rounds    []struct {
		Included []string
		Dropped  []struct{ Name, Phase string }
	}
	Checks []struct {
		Name, Detail string
		OK           bool
	}
	Recoveries []struct {
		Hospital, Fault string
		Seconds         float64
	}
	Timeline []struct {
		Hospital, Phase, What, Detail string
		Round                         uint64
		Seconds                       float64
	}
}

// testnetRun is a testnet in mode process, run by a process of its own.
type testnetRun struct {
	t         *testing.T
	cmd       *exec.Cmd
	temporary string
	out       string
	manifest  string
	stdout    bytes.Buffer
	stderr    watched
	document  testnetDocument
}

func prepareTestnet(t *testing.T, manifest string, args ...string) *testnetRun {
	t.Helper()
	r := &testnetRun{t: t, temporary: t.TempDir(), out: filepath.Join(t.TempDir(), "out"), manifest: manifest}
	if !strings.HasSuffix(manifest, ".toml") {
		r.manifest = filepath.Join(t.TempDir(), "net.toml")
		require.NoError(t, os.WriteFile(r.manifest, []byte(manifest), 0o600))
	}
	r.cmd = exec.CommandContext(t.Context(), "hospital-node", append([]string{"testnet", "run", r.manifest, "--json"}, args...)...)
	r.cmd.Env = append(os.Environ(), "TMPDIR="+r.temporary)
	r.stderr.seen = make(chan struct{})
	r.cmd.Stdout = &r.stdout
	r.cmd.Stderr = &r.stderr
	return r
}

// watched collects the output of a process, and signals when both hospitals of quorumLost are away.
type watched struct {
	mu   sync.Mutex
	text bytes.Buffer
	seen chan struct{}
	told bool
}

func (w *watched) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text.Write(b)
	if !w.told && bytes.Contains(w.text.Bytes(), []byte("waiting for north, south")) {
		w.told = true
		close(w.seen)
	}
	return len(b), nil
}

func (w *watched) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.String()
}

// quorumLost returns a testnet that waits, up to its patience, with one hospital paused and one killed.
func quorumLost(patience string) string {
	return "hospitals = 4\nquorum_wait = \"" + patience + "\"\n" +
		"faults = [\"pause:north@1:deal\", \"kill:south@1:deal\"]\n[study]\ntask = \"synthetic\"\n"
}

// untilLost starts the testnet, and returns when it waits for its hospitals.
func (r *testnetRun) untilLost() {
	r.t.Helper()
	require.NoError(r.t, r.cmd.Start())
	ctx, cancel := await.Context(r.t)
	defer cancel()
	select {
	case <-r.stderr.seen:
	case <-ctx.Done():
		r.t.Fatalf("nobody waits:\n%s", r.stderr.String())
	}
	r.await(3) // earlier messages of the killed one leave its machine first
}

// await waits until so many hospitals run.
func (r *testnetRun) await(count int) {
	r.t.Helper()
	await.Until(r.t, fmt.Sprintf("%d hospitals run", count), func() bool { return len(r.processes()) == count })
}

// finish waits for the end, and checks the exit code and that no process or file is left.
func (r *testnetRun) finish(code int) *testnetDocument {
	r.t.Helper()
	err := r.cmd.Wait()
	got := 0
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		got = exit.ExitCode()
	} else if err != nil {
		r.t.Fatal(err)
	}
	if got != code {
		r.t.Fatalf("exit code %d, want %d\n%s", got, code, r.stderr.String())
	}
	if err := json.Unmarshal(r.stdout.Bytes(), &r.document); err != nil {
		r.t.Fatalf("%v in %s", err, r.stdout.String())
	}
	if left, err := os.ReadDir(r.temporary); err != nil || len(left) > 0 {
		r.t.Errorf("left behind: %v, %v", left, err)
	}
	if left := r.processes(); len(left) > 0 {
		r.t.Errorf("processes left behind: %v", left)
	}
	return &r.document
}

func (r *testnetRun) run(code int) *testnetDocument {
	r.t.Helper()
	require.NoError(r.t, r.cmd.Start())
	return r.finish(code)
}

// processes returns those that run on homes of this testnet.
func (r *testnetRun) processes() []string {
	files, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil || len(files) == 0 {
		r.t.Skip("no /proc to look for processes in")
	}
	var found []string
	for _, file := range files {
		line, err := os.ReadFile(file)
		ours := bytes.Contains(line, []byte(r.temporary)) || bytes.Contains(line, []byte(r.out))
		if err == nil && ours && bytes.Contains(line, []byte("--control")) {
			found = append(found, strings.ReplaceAll(string(line), "\x00", " "))
		}
	}
	return found
}

// good checks a testnet in which every hospital came back: all checks hold, none took longer than 20 s, and all homes hold the
// same model.
func (r *testnetRun) good(faults int) {
	r.t.Helper()
	d := &r.document
	if !d.OK || len(d.Checks) != 3+min(faults, 1) {
		r.t.Fatalf("%+v", d)
	}
	for _, check := range d.Checks {
		if !check.OK {
			r.t.Errorf("%+v", check)
		}
	}
	longest := 0.0
	for _, back := range d.Recoveries {
		r.t.Logf("%-7s %-26s recovered in %.2f s", back.Hospital, back.Fault, back.Seconds)
		longest = max(longest, back.Seconds)
	}
	r.t.Logf("longest recovery %.2f s", longest)
	if len(d.Recoveries) != faults || longest > 20 {
		r.t.Errorf("%d of %d recovered, the last after %.2f s", len(d.Recoveries), faults, longest)
	}
	var first []byte
	for _, name := range d.Hospitals {
		model, err := os.ReadFile(filepath.Join(r.out, "homes", name, "model.json"))
		if first == nil {
			first = model
		}
		if err != nil || !bytes.Equal(model, first) {
			r.t.Errorf("%s holds another model: %v", name, err)
		}
	}
}

// Hospitals are paused and cut off, and one is killed for good. The report says what the others did.
func TestTestnetPausesAndPartitions(t *testing.T) {
	long.SkipIfShort(t)

	r := prepareTestnet(t, `
hospitals = 4
faults = ["pause:south@1:attest+1", "disconnect:east@2:open+1", "kill:west@4:commit"]
[study]
task = "synthetic"
rounds = 4
`)
	d := r.run(exitOK)
	if len(d.Recoveries) != 2 || len(d.Rounds) != 4 || len(d.Rounds[3].Included) != 3 {
		t.Fatalf("%+v", d)
	}
	var story []string
	for _, h := range d.Timeline {
		switch h.What {
		case "fault", "back", "recovered":
			story = append(story, strings.TrimSpace(h.Hospital+" "+h.What+" "+h.Detail))
		}
	}
	want := "south fault pause, south back pause, south recovered, east fault disconnect, east back disconnect, east recovered, west " +
		"fault kill"
	if got := strings.Join(story, ", "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// The exit code is 6 when the quorum does not come back, 3 when it takes too long, and 1 when interrupted. No process is left,
// not even a paused hospital.
func TestTestnetLeavesNothing(t *testing.T) {
	long.SkipUnlessSlow(t)
	t.Parallel()

	t.Run("quorum", func(t *testing.T) {
		d := prepareTestnet(t, quorumLost("500ms")).run(exitQuorum)
		if d.Error == nil || !strings.Contains(d.Error.Message, "round 1: missing north, south") || len(d.Timeline) == 0 {
			t.Errorf("%+v", d)
		}
	})
	t.Run("timeout", func(t *testing.T) {
		prepareTestnet(t, quorumLost("1h"), "--timeout", "2s").run(exitTimeout)
	})
	some := long.Some(t, 2)
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		if !some() {
			continue
		}
		t.Run(signal.String(), func(t *testing.T) {
			r := prepareTestnet(t, quorumLost("1h"))
			r.untilLost()
			require.NoError(t, r.cmd.Process.Signal(signal))
			if d := r.finish(exitFailed); !strings.Contains(d.Error.Message, "interrupted") {
				t.Errorf("%+v", d.Error)
			}
		})
	}
}

// When the testnet itself is killed its hospitals end, even a paused one. Its temporary folder stays, since no process is left to
// remove it.
func TestHospitalsDoNotOutliveTheTestnet(t *testing.T) {
	long.SkipIfShort(t)

	r := prepareTestnet(t, quorumLost("1h"))
	r.untilLost()
	require.NoError(t, r.cmd.Process.Kill())
	_ = r.cmd.Wait()
	r.await(0)
}

// Processes read the user's own tables and task.
func TestTestnetWithItsOwnFiles(t *testing.T) {
	long.SkipIfShort(t)

	dir := t.TempDir()
	task, _ := model.EmbeddedFile("synthetic")
	files := map[string]string{"mine.toml": strings.Replace(string(task), `name = "synthetic"`, `name = "mine"`, 1)}
	manifest := "lift_rules = true\n[study]\ntask = \"mine.toml\"\nrounds = 2\n"
	for i, name := range []string{"alpha", "beta", "gamma"} {
		table, err := model.SyntheticTable(9, i, 3)
		require.NoError(t, err)
		files[name+".csv"] = string(table)
		manifest += "[[hospital]]\nname = \"" + name + "\"\ndata = \"" + name + ".csv\"\n"
	}
	files["net.toml"] = manifest
	for name, content := range files {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	r := prepareTestnet(t, filepath.Join(dir, "net.toml"))
	r.cmd.Args = append(r.cmd.Args, "--out", r.out)
	r.run(exitOK)
	r.good(0)
}

func TestOnlyAPersonsOutcomeIsSlowedDown(t *testing.T) {
	f := &upFlags{design: design{traits: upCommand, kind: outcomeKind}}
	f.Settings.GeneratedName = "readmitted-1"
	if person, script := f.watchedStudy(true), f.watchedStudy(false); person != "readmitted-1" || script != "" {
		t.Errorf("%q is slowed down for a person, and %q for a script", person, script)
	}

	f.design.kind = askKind
	if got := f.watchedStudy(true); got != "" {
		t.Errorf("the questions of %q are slowed down", got)
	}
}
