package testnet

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/testnet/input"
)

func silent() Options { return Options{Logger: slog.New(slog.DiscardHandler), Tell: quiet} }

// write writes a manifest into a new folder, beside other files.
func write(t *testing.T, manifest string, others map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "net.toml")
	if others == nil {
		others = map[string]string{}
	}
	others["net.toml"] = manifest
	for name, content := range others {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	return file
}

const study4 = "hospitals = 4\n[study]\ntask = \"synthetic\"\nrounds = 2\n"

// untested is the key of a study that spares it the three rounds of its evaluation.
const untested = "test_fraction = 0\n"

// Every mistake leads to an error that names the file and the line, and says what to write.
func TestManifestMistakes(t *testing.T) {
	long.SkipIfShort(t)

	for _, c := range []struct {
		name     string
		manifest string
		mode     string
		want     string
	}{
		{"unknown key", "hospitels = 4\n" + study4, "", `net.toml: line 1: unknown key "hospitels"; did you mean "hospitals"?`},
		{"unknown key of the study", study4 + "ronds = 3\n", "",
			`net.toml: line 5: unknown key "study.ronds"; did you mean "study.rounds"?`},
		{"not TOML", "hospitals = \n", "", "net.toml: line 1"},
		{"no task", "hospitals = 4\n", "", "net.toml: study: the study has no task"},
		{"unknown task", "[study]\ntask = \"haert\"\n", "", `net.toml: line 1: study: unknown task "haert"`},
		{"questions in sim", "[study]\n[study.analysis]\nAge = \"lm(age ~ 1)\"\n", Sim, "net.toml: line 1: mode sim runs questions"},
		{"unknown variable", "[study]\n[study.analysis]\nAge = \"lm(aeg ~ 1)\"\n", Virtual, "aeg"},
		{"split of a task", "split = \"age:1\"\n" + study4, "", "net.toml: line 1: split partitions a single table"},
		{"no program", "[study.program]\nrate = 0.1\n", Virtual, "no program is named"},
		{"unknown model", "model = \"cnn\"\n" + study4, "", "net.toml: line 1: --model cnn"},
		{"unknown scheme", study4 + "scheme = \"xor\"\n", "", `net.toml: line 2: study: scheme "xor"`},
		{"unknown trainer", study4 + "trainer = \"adam\"\n", "", "net.toml: line 2: study: "},
		{"two hospitals", "hospitals = 2\n[study]\ntask = \"synthetic\"\n", "", "net.toml: "},
		{"too many dropouts", "tolerate_dropouts = 2\n" + study4, "",
			"net.toml: line 1: 4 hospitals do not tolerate 0 dishonest and 2 offline ones"},
		{"liars", "tolerate_liars = 1\n" + study4 + "scheme = \"shamir\"\n", "", "wrong openings"},
		{"no files", "[study]\ntask = \"heart\"\n", "", "net.toml: line 2: task heart needs its files"},
		{"missing folder", "data = \"nowhere\"\n[study]\ntask = \"heart\"\n", "", "net.toml: line 1: load task heart"},
		{"fault of nobody", "faults = [\n  \"kill:north@1:open\",\n  \"kill:up@1:open\",\n]\n" + study4, "",
			`net.toml: line 3: fault "kill:up@1:open": unknown hospital "up"`},
		{"fault too late", "faults = [\"kill:1@9:open\"]\n" + study4, "", "net.toml: line 1: fault kill:1@9:open: the study has rounds 0"},
		{"fault in no phase", "faults = ['kill:1@1:mask']\n" + study4, "",
			"net.toml: line 1: fault kill:1@1:mask: scheme shamir has no phase mask"},
		{"fault of a process", "faults = [\"disk-full:1@1:deal\"]\n" + study4, Process,
			"line 1: fault disk-full:1@1:deal: the processes share this machine's disk"},
		{"clock of nodes", "faults = [\"clock-skew:1@1:deal\"]\n" + study4, Virtual, "mode sim supports it"},
		{"a lie", "faults = [\"equivocate:1@1:deal\"]\n" + study4, Sim,
			"line 1: fault equivocate:1@1:deal: 1 hospitals lie, and the federation tolerates 0"},
		{"one lie too many", "tolerate_liars = 1\n" +
			"faults = [\"equivocate:1@1:deal\", " +
			"\"wrong-opening:2@1:open\"]\n" + study4 + "scheme = \"masked\"\n", Sim, "line 2: fault wrong-opening:2@1:open: 2 hospitals " +
			"lie, and the federation tolerates 1"},
		{"a lie that means nothing", "tolerate_liars = 1\nfaults = [\"wrong-opening:1@1:deal\"]\n" + study4 + "scheme = \"masked\"\n",
			Sim, "means something in [open combine] only"},
		{"a lie of a process", "tolerate_liars = 1\nfaults = [\"equivocate:1@1:deal\"]\n" + study4 + "scheme = \"masked\"\n", Process,
			"modes virtual and sim support it"},
		{"links of a process", study4 + "[links]\nloss = 0.1\n", Process,
			"net.toml: line 5: links in mode process: this mode uses the machine's real network"},
		{"latency", study4 + "[links]\nlatency = \"soon\"\n", Sim, `line 5: links: latency "soon"`},
		{"bandwidth", study4 + "[links]\nbandwidth = \"fast\"\n", Sim, `line 5: links: bandwidth "fast"`},
		{"bandwidth of a drop", study4 + "[links]\nbandwidth = \"1kbit\"\n", Sim, "at least 64kbit"},
		{"loss", study4 + "[links]\nloss = 0.9\n", Sim, "line 5: links: loss 0.9"},
		{"patience", "quorum_wait = \"-1s\"\n" + study4, "", "line 1: quorum_wait"},
		{"number and list", study4 + "[[hospital]]\nname = \"a\"\n", "", "line 1: the manifest has both the key hospitals"},
		{"bad name", "[study]\ntask = \"synthetic\"\n[[hospital]]\nname = \"ok\"\n[[hospital]]\nname = \"St. Mary\"\n", "",
			`line 5: hospital name "St. Mary"`},
		{"same name", "[study]\ntask = \"synthetic\"\n[[hospital]]\nname = \"a\"\n[[hospital]]\nname = \"a\"\n", "",
			"line 5: two hospitals are named a"},
		{"no table", "[study]\ntask = \"heart\"\n[[hospital]]\nname = \"a\"\n", "", "line 3: hospital a has no rows"},
		{"some tables", "[study]\ntask = \"synthetic\"\n[[hospital]]\nname = \"a\"\n[[hospital]]\nname = \"b\"\ndata = \"b.csv\"\n", "",
			"line 5: hospital b differs from the first"},
		{"table not there", "[study]\ntask = \"synthetic\"\n[[hospital]]\nname = \"a\"\ndata = \"a.csv\"\n", "",
			"line 3: hospital a: read table"},
		{"no such mode", study4, "magic", "--mode magic: this version knows process, virtual, sim"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mode := c.mode
			if mode == "" {
				mode = Process
			}
			_, err := Run(t.Context(), write(t, c.manifest, nil), mode, silent())
			var input *input.Error
			if !errors.As(err, &input) || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("%v\nwant %s", err, c.want)
			}
		})
	}
	if _, err := Run(t.Context(), filepath.Join(t.TempDir(), "none.toml"), Sim, silent()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing manifest: %v", err)
	}
}

// The test has a table for each hospital and its own task, all beside the manifest.
func TestManifestWithItsOwnFiles(t *testing.T) {
	long.SkipIfShort(t)

	task, _ := model.EmbeddedFile("synthetic")
	files := map[string]string{"mine.toml": strings.Replace(string(task), `name = "synthetic"`, `name = "mine"`, 1)}
	manifest := "name = \"own\"\nlift_rules = true\nfaults = [\"kill:beta@1:open+1\"]\n[study]\ntask = \"mine.toml\"\nrounds = 2\n" + untested
	for i, name := range []string{"alpha", "beta", "gamma"} {
		table, err := model.SyntheticTable(9, i, 3)
		require.NoError(t, err)
		files[name+".csv"] = string(table)
		manifest += "[[hospital]]\nname = \"" + name + "\"\ndata = \"" + name + ".csv\"\n"
	}
	r, err := Run(t.Context(), write(t, manifest, files), Virtual, silent())
	require.NoError(t, err)
	if r.Name != "own" || !slices.Equal(r.Hospitals, []string{"alpha", "beta", "gamma"}) || r.Task != "mine.toml" || len(r.Rounds) != 2 {
		t.Fatalf("%+v", r.DemoReport)
	}
	if len(r.Recoveries) != 1 || r.Recoveries[0].Hospital != "beta" {
		t.Fatalf("recoveries %+v", r.Recoveries)
	}
}

// The examples run unchanged, here in the pure machine. The mode does not change what is learned when all hospitals are in every
// sum.
func TestExampleManifests(t *testing.T) {
	long.SkipIfShort(t)

	files, err := filepath.Glob("../examples/testnet-*.toml")
	if err != nil || len(files) < 5 {
		t.Fatalf("%d examples, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			for _, mode := range []string{Process, Virtual, Sim} {
				if _, err := readManifest(t.Context(), file, mode); err != nil && !(errors.Is(err, errNoLinks) && mode == Process) {
					t.Errorf("mode %s: %v", mode, err)
				}
			}
			r, err := Run(t.Context(), file, Sim, silent())
			require.NoError(t, err)
			passed(t, r)
		})
	}
}

func TestEqualSeedsGiveEqualSimulations(t *testing.T) {
	faults := `faults = ["kill:north@1:open+1", "lossy:south@1:commit+1", "pause:east@2:deal+1"]` + "\n"
	file := write(t, faults+study4+"[links]\nlatency = \"30ms\"\nloss = 0.01\n", nil)
	first, err := Run(t.Context(), file, Sim, silent())
	require.NoError(t, err)
	again, err := Run(t.Context(), file, Sim, silent())
	require.NoError(t, err)
	if !slices.Equal(again.Timeline, first.Timeline) {
		t.Errorf("the timeline is %v, want %v", again.Timeline, first.Timeline)
	}
}

// passed checks what every good testnet must show.
func passed(t *testing.T, r *Report) {
	t.Helper()
	want := 3
	if slices.ContainsFunc(r.Timeline, func(h Happening) bool { return h.What == Strike }) {
		want++
	}
	if len(r.Checks) != want {
		t.Fatalf("checks: %+v", r.Checks)
	}
	for _, check := range r.Checks {
		if !check.OK {
			t.Errorf("%+v", check)
		}
	}
	if !slices.IsSortedFunc(r.Timeline, func(a, b Happening) int { return int(1e6 * (a.Seconds - b.Seconds)) }) {
		t.Error("the timeline goes back in time")
	}
	for _, back := range r.Recoveries {
		if back.Seconds > 20 {
			t.Errorf("%+v: more than 20 s", back)
		}
	}
}

func TestModesAgree(t *testing.T) {
	long.SkipIfShort(t)

	file := write(t, study4+untested, nil)
	var weights [][]float64
	for _, mode := range []string{Virtual, Sim} {
		r, err := Run(t.Context(), file, mode, silent())
		require.NoError(t, err)
		passed(t, r)
		weights = append(weights, r.Weights)
	}
	r, err := run(t, DemoOptions{Seed: 0, Rounds: 2, Faults: []string{"duplicate:1@1:deal+1"}, TestFraction: noTestRows})
	exact(t, r, err)
	for _, other := range weights {
		if !slices.Equal(other, r.Weights) {
			t.Fatalf("%v in process, %v", r.Weights, weights)
		}
	}
}

// The costs of all phases add up to those of the rounds. If there were dropouts, the report also has the accuracy without them.
func TestPhasesAddUp(t *testing.T) {
	long.SkipIfShort(t)

	r, err := Run(t.Context(), write(t, "faults = [\"kill:north@1:commit+1\"]\n"+study4, nil), Virtual, silent())
	require.NoError(t, err)
	all := 0.0
	seconds := 0.0
	whole := int64(0)
	bytes := int64(0)
	for _, round := range r.results() {
		all += round.Seconds
		whole += (round.BytesGossip + round.BytesStream) / int64(len(r.Hospitals))
	}
	for _, p := range r.Phases {
		seconds += p.Seconds
		bytes += p.Bytes
	}
	if len(r.Phases) < 8 || bytes < whole*9/10 || bytes > whole*12/10 || seconds > all || seconds < all/2 {
		t.Errorf("%d bytes and %.2f s in phases %+v, %d and %.2f in rounds", bytes, seconds, r.Phases, whole, all)
	}
	if r.Accuracy.Whole == nil || *r.Accuracy.Whole != *r.Accuracy.Pooled {
		t.Errorf("accuracy %+v", r.Accuracy)
	}
}

// A quorum that does not return ends the run in every mode.
func TestQuorumLostInTestnets(t *testing.T) {
	long.SkipIfShort(t)

	manifest := "quorum_wait = \"1s\"\nfaults = [\"kill:north@1:open\", \"pause:south@1:deal\"]\n" + study4
	for _, mode := range []string{Virtual, Sim} {
		r, err := Run(t.Context(), write(t, manifest, nil), mode, silent())
		var quorum *QuorumError
		if !errors.As(err, &quorum) || quorum.Round != 1 || !slices.Equal(quorum.Missing, []string{"north", "south"}) {
			t.Fatalf("mode %s: %v", mode, err)
		}
		if r == nil || len(r.Timeline) == 0 || len(r.Checks) != 0 || r.Standardise == nil {
			t.Errorf("mode %s: no partial report: %+v", mode, r)
		}
	}
}

// A simulation ends with its context, as the other modes do.
func TestInterruptEndsSimulation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	opt := silent()
	last := uint64(0)
	opt.Tell = func(e Event) {
		last = max(last, e.Round)
		if e.What == RoundDone && e.Round == 1 {
			cancel()
		}
	}
	manifest := strings.Replace(study4, "rounds = 2", "rounds = 30", 1)
	if _, err := Run(ctx, write(t, manifest, nil), Sim, opt); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	if last > 2 {
		t.Errorf("went on to round %d", last)
	}
}
