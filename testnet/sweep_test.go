package testnet

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/trainer/trainertest"
	"consilium/testnet/htmlreport"
	"consilium/testnet/input"
	"consilium/testnet/sweep"
)

// sweepInto runs the sweep of a manifest's file, or one shard of it.
func sweepInto(t *testing.T, dir, manifest string, shard ...int) *sweep.Report {
	t.Helper()
	opt := SweepOptions{Dir: dir}
	if shard != nil {
		opt.Shard = shard[0]
		opt.Shards = shard[1]
	}
	report, err := SweepFile(t.Context(), manifest, opt)
	require.NoError(t, err)
	return report
}

// column returns a column of one of a sweep's CSV files.
func column(t *testing.T, dir, file, name string) (values []float64) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, file))
	require.NoError(t, err)
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	require.NoError(t, err)

	at := slices.Index(rows[0], name)
	if at < 0 {
		t.Fatalf("%s has the columns %v, want %s among them", file, rows[0], name)
	}
	for _, row := range rows[1:] {
		value, err := strconv.ParseFloat(row[at], 64)
		require.NoError(t, err)
		values = append(values, value)
	}
	return values
}

func sameFiles(t *testing.T, a, b string, names ...string) {
	t.Helper()
	for _, name := range names {
		first, err := os.ReadFile(filepath.Join(a, name))
		require.NoError(t, err)
		second, err := os.ReadFile(filepath.Join(b, name))
		require.NoError(t, err)
		if !bytes.Equal(first, second) {
			t.Errorf("%s is\n%s\nwant\n%s", name, second, first)
		}
	}
}

const smallSweep = "hospitals = 4\naway = [0, 0.3]\nruns = 2\n[study]\ntask = \"synthetic\"\nrounds = 3\nseed = 1\n"

func TestShardsGiveTheFilesOfTheWholeSweep(t *testing.T) {
	long.SkipIfShort(t)

	manifest := write(t, smallSweep, nil)
	whole := t.TempDir()
	sweepInto(t, whole, manifest)

	parts := t.TempDir()
	if first := sweepInto(t, parts, manifest, 3, 3); first.Done != 1 || first.Planned != 4 {
		t.Errorf("one shard of three has done %d of %d runs, want 1 of 4", first.Done, first.Planned)
	}
	sweepInto(t, parts, manifest, 1, 3)
	sweepInto(t, parts, manifest, 2, 3)
	sameFiles(t, whole, parts, "runs.csv", "rounds.csv", "hospitals.csv", "quality.svg", "duration.svg", "absences.svg")

	// A saved run gives its own row again.
	again := t.TempDir()
	sweepInto(t, again, filepath.Join(whole, "runs", "away-0.3-seed-2.toml"))
	for _, name := range []string{"seconds", "mb_each", "loss"} {
		if got, want := column(t, again, "runs.csv", name), column(t, whole, "runs.csv", name)[3:]; !slices.Equal(got, want) {
			t.Errorf("the saved run has %s %v, want %v", name, got, want)
		}
	}
}

func TestOnlyRunsWithTheSameInputsAreReused(t *testing.T) {
	manifest := write(t, "trace = \"away.csv\"\n"+smallSweep, map[string]string{"away.csv": "hospital,from,to\neast,1,2\n"})
	dir := t.TempDir()
	expect := func(when string, want int) {
		t.Helper()
		if got := sweepInto(t, dir, manifest).Reused; got != want {
			t.Errorf("%s, %d runs were reused, want %d", when, got, want)
		}
	}

	expect("at first", 0)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "runs", "away-0-seed-1.json"), []byte("{"), 0o600))
	expect("with one damaged", 3)
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(manifest), "away.csv"), []byte("hospital,from,to\neast,1,3\n"), 0o600))
	expect("with another trace", 0)
}

func TestQuestionsArePlannedWithoutDropouts(t *testing.T) {
	text := sweepInto(t, "", write(t, "away = 0.2\nruns = 1\n[study.analysis]\nages = \"t.test(age ~ sex)\"\n", nil)).Text()
	if !strings.Contains(text, "all of which are needed in every round") || !strings.Contains(text, "0 (simulated)       59.0 %") {
		t.Errorf("want all hospitals needed, and no quorum for 1 − 0.8⁴ of the time, in:\n%s", text)
	}
}

func TestHospitalsHaveTheirOwnAbsences(t *testing.T) {
	dir := t.TempDir()
	sweepInto(t, dir, write(t, `runs = 1
step = "1m"
start = "2027-01-08T23:58"
[study]
task = "synthetic"
rounds = 4
[[hospital]]
name = "weekend"
away = "sat,sun"
[[hospital]]
name = "traced"
trace = "away.csv"
[[hospital]]
name = "random"
away = 0.5
outage = "1s"
[[hospital]]
name = "slow"
step = "2m"
[[hospital]]
name = "always"
`, map[string]string{"away.csv": "From;To\n09.01.2027 00:00;09.01.2027 00:01\n"}))

	duration := column(t, dir, "runs.csv", "seconds")[0]
	if !(duration > 8*60 && duration < 10*60) {
		t.Errorf("the run takes %v s, want four steps of the slow hospital and little more", duration)
	}
	offline := column(t, dir, "hospitals.csv", "offline")
	for i, want := range []float64{1 - 120/duration, 60 / duration, 0.5, 0, 0} {
		if tolerance := map[bool]float64{true: 0.1, false: 1e-9}[i == 2]; !(math.Abs(offline[i]-want) <= tolerance) {
			t.Errorf("hospital %d is offline for a share of %v, want %v", i+1, offline[i], want)
		}
	}
}

// replays sweeps a manifest of one run with seed 1, and lets real nodes replay it. It returns the sweep's folder.
func replays(t *testing.T, manifest string, others map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	sweepInto(t, dir, write(t, "away = 0.3\noutage = \"3s\"\nruns = 1\nhospitals = 5\n"+manifest, others))
	if inSum := column(t, dir, "runs.csv", "in_sum")[0]; !(inSum < 4.5) {
		t.Fatalf("a sum has %v hospitals on average, want absences that matter", inSum)
	}

	report, err := Run(t.Context(), filepath.Join(dir, "runs", "away-0.3-seed-1.toml"), Virtual, silent())
	require.NoError(t, err)
	if !slices.ContainsFunc(report.Checks, func(c htmlreport.Check) bool { return c.OK && strings.Contains(c.Name, "simulated run") }) {
		t.Errorf("the checks are %+v, want one that compares with the simulated run", report.Checks)
	}
	return dir
}

func TestRealNodesReplayARunOfATask(t *testing.T) {
	long.SkipIfShort(t)
	dir := replays(t, "model = \"mlp\"\n[study]\nrounds = 3\nseed = 1\n"+untested, nil)

	// With another set in one sum, the replay must notice.
	saved := filepath.Join(dir, "runs", "away-0.3-seed-1.toml")
	m, _, err := decodeManifest(saved)
	require.NoError(t, err)
	m.Replay.Sets[2] = "north south east west river"
	text, err := encodeManifest(m)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(saved, text, 0o600))
	if _, err := Run(t.Context(), saved, Virtual, silent()); err == nil || !strings.Contains(err.Error(), "has another state") {
		t.Errorf("a replay on other sets ends with %v, want another state", err)
	}

	again, err := SweepFile(t.Context(), saved, SweepOptions{Dir: t.TempDir()})
	require.NoError(t, err)
	if text := again.Text(); !strings.Contains(text, "other sets of hospitals than the saved run") {
		t.Errorf("simulated again, the run has no warning of its other sets:\n%s", text)
	}
}

func TestRealNodesReplayARunOfANetwork(t *testing.T) {
	long.SkipIfShort(t)
	dir := replays(t, fmt.Sprintf(`data = %q
[study]
seed = 1
[study.analysis]
net = "nnet(readmitted ~ age + bmi, hidden = 2, rounds = 3)"
`, guideTable(t)), nil)

	// The reported loss is the mean over all hospitals' test patients.
	var sum, patients float64
	tested := column(t, dir, "hospitals.csv", "tested")
	for i, loss := range column(t, dir, "hospitals.csv", "loss") {
		sum += loss * tested[i]
		patients += tested[i]
	}
	if got := column(t, dir, "runs.csv", "loss")[0]; slices.Contains(tested, 0) || !(math.Abs(got-sum/patients) < 1e-12) {
		t.Errorf("the loss is %v on %v test patients, want %v on some of each hospital", got, tested, sum/patients)
	}
}

func TestRealNodesReplayARunOfAProgramWithEightBits(t *testing.T) {
	long.SkipIfShort(t)
	command := strings.Join(convert(trainertest.Command(), words.Shell), " ")
	replays(t, fmt.Sprintf(`program = %q
[study]
rounds = 2
seed = 1
scheme = "masked"
[study.program]
bits = 8
settings = {values = 5000}
`, command), nil)
}

func TestRealNodesReplayARunOfFit(t *testing.T) {
	python := long.Torch(t)

	const program = `import consilium
from torch import nn

consilium.fit(nn.Linear(2, 1), inputs=["age", "bmi"], outcome="readmitted")
`
	dir := replays(t, fmt.Sprintf("program = %q\ndata = %q\n[study]\nrounds = 8\nseed = 1\n", words.Shell(python)+" train.py", guideTable(t)),
		map[string]string{"train.py": program})

	figure, err := os.ReadFile(filepath.Join(dir, "quality.svg"))
	require.NoError(t, err)
	for _, baseline := range []string{"pooled training", "best one alone"} {
		if !bytes.Contains(figure, []byte(baseline)) {
			t.Errorf("the figure lacks %s", baseline)
		}
	}
}

func TestTheBaselinesOfAProgramIgnoreItsCompression(t *testing.T) {
	long.SkipUnlessLong(t)
	python := long.Torch(t)

	baselinesWith := func(keys string) string {
		manifest := fmt.Sprintf("away = 0\nruns = 1\nprogram = %q\ndata = %q\n[study]\nrounds = 3\nseed = 1\nscheme = 'masked'\n%s",
			words.Shell(python)+" train.py", guideTable(t), keys)
		dir := t.TempDir()
		sweepInto(t, dir, write(t, manifest, map[string]string{"train.py": wideFit}))

		saved, err := os.ReadFile(filepath.Join(dir, "runs", "baselines-seed-1.json"))
		require.NoError(t, err)
		_, figures, _ := strings.Cut(string(saved), `"pooled"`)
		return figures
	}
	if got, want := baselinesWith("program.bits = 8"), baselinesWith(""); got != want || !strings.Contains(got, "loss") {
		t.Errorf("with 8 bits the baselines are %s, want %s", got, want)
	}
}

// wideFit has a layer that is large enough to be compressed.
const wideFit = `import consilium
from torch import nn

model = nn.Sequential(nn.Linear(2, 80), nn.Tanh(), nn.Linear(80, 80), nn.Tanh(), nn.Linear(80, 1))
consilium.fit(model, inputs=["age", "bmi"], outcome="readmitted")
`

func TestABadSweepNamesItsLine(t *testing.T) {
	const study = "\n[study]\ntask = \"synthetic\"\n"
	const members = study + "[[hospital]]\nname = \"a\"\n[[hospital]]\nname = \"b\"\n[[hospital]]\nname = \"c\"\n"
	for manifest, want := range map[string]string{
		"runs = 1\naway = [0, 1]" + study:                          `line 2: away: "1" is not a fraction`,
		"start = 2027-01-08" + study:                               "put it in quotation marks",
		"away = nan" + study:                                       `line 1: away: "NaN" is not a fraction`,
		"away = \"0,1,0,3\"" + study:                               `line 1: away: "1" is not a fraction`,
		"away = \"sat,son\"" + study:                               `line 1: away: pattern "sat,son"`,
		"away = 0.1\noutage = \"2\"" + study:                       `line 2: outage: "2" is not a duration`,
		"away = 0.1\nruns = -1" + study:                            "line 2: runs: -1 is out of range",
		"trace = \"bad.csv\"" + study:                              "bad.csv: line 3, column to",
		members + "away = \"18:00-25:00\"":                         "line 8: hospital c: away: pattern",
		members + "bandwidth = \"fast\"":                           `line 8: hospital c: bandwidth "fast"`,
		"away = 0.1\nfaults = [\"false-update:1@1:deal\"]" + study: "line 2: fault false-update",
	} {
		file := write(t, manifest, map[string]string{"bad.csv": "hospital,from,to\neast,1,2\neast,3,soon\n"})
		_, err := SweepFile(t.Context(), file, SweepOptions{})
		if input := (*input.Error)(nil); !errors.As(err, &input) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an input error with %q", manifest, err, want)
		}
	}

	if _, err := Run(t.Context(), write(t, "away = 0.1"+study, nil), Virtual, silent()); err == nil || !strings.Contains(err.Error(), "--mode sim") {
		t.Errorf("real nodes with absences in time: got %v, want advice to simulate", err)
	}
}

func TestASweepRepeatsTheWarningsOnItsProgram(t *testing.T) {
	long.SkipIfShort(t)

	command := strings.Join(convert(trainertest.Command(), words.Shell), " ")
	manifest := fmt.Sprintf("away = 0\nruns = 1\nprogram = %q\n[study]\nrounds = 1\n[study.program]\nlocal_steps = 2\nsettings = {rows = 2}\n", command)
	if text := sweepInto(t, "", write(t, manifest, nil)).Text(); !strings.Contains(text, "With local_steps = 2, the model can be much worse") {
		t.Errorf("the report lacks the warning on local steps:\n%s", text)
	}
}

func TestASweepStatesItsEpsilon(t *testing.T) {
	const manifest = "away = 0\nruns = 1\n[study]\ntask = \"synthetic\"\nrounds = 1\nprivacy = {epsilon = 3}\n"
	if text := sweepInto(t, "", write(t, manifest, nil)).Text(); !strings.Contains(text, "ε = 3,") {
		t.Errorf("the report lacks ε:\n%s", text)
	}
}

func TestAProgramHasItsDeadlineAndItsCurveInBothModes(t *testing.T) {
	long.SkipIfShort(t)
	command := strings.Join(convert(trainertest.Command(), words.Shell), " ")
	for _, mode := range []string{Sim, Virtual} {
		dir := t.TempDir()
		run := func(step string) (*sweep.Report, error) {
			manifest := fmt.Sprintf("step = %q\nruns = 1\nprogram = %q\n[study]\nrounds = 2\ndeadlines = {training = 200}\n", step, command)
			return SweepFile(t.Context(), write(t, manifest, nil), SweepOptions{Dir: dir, Mode: mode})
		}

		_, err := run("15s")
		require.NoError(t, err)
		_, err = os.Stat(filepath.Join(dir, "quality-by-round.svg"))
		require.NoError(t, err)

		if report, err := run("25s"); err == nil || report == nil || !strings.Contains(report.Text(), "raise deadlines.training") {
			t.Errorf("mode %s: a step beyond the deadline ends with %v, want an error and a report that names the deadline", mode, err)
		}
	}
}

func TestSeedsReachANetwork(t *testing.T) {
	dir := t.TempDir()
	sweepInto(t, dir, write(t, fmt.Sprintf("runs = 2\ndata = %q\n[study.analysis]\nnet = \"nnet(readmitted ~ age, rounds = 2)\"\n", guideTable(t)), nil))
	if losses := column(t, dir, "runs.csv", "loss"); losses[0] == losses[1] {
		t.Errorf("two seeds give the losses %v, want different ones", losses)
	}
}

func TestFitIsSweptWithPrivacyAndWithARank(t *testing.T) {
	long.SkipUnlessLong(t)

	python := long.Torch(t)

	const program = `import consilium
from torch import nn

model = nn.Sequential(nn.Linear(2, 64), nn.Tanh(), nn.Linear(64, 64), nn.Tanh(), nn.Linear(64, 1))
consilium.fit(model, inputs=["age", "bmi"], outcome="readmitted")
`
	dictionary := filepath.Join(filepath.Dir(guideTable(t)), "dictionary.toml")
	for _, key := range []string{"privacy = {epsilon = 8}", "program = {rank = 4}"} {
		dir := t.TempDir()
		manifest := fmt.Sprintf("trace = \"away.csv\"\nstep = \"1m\"\nruns = 1\nprogram = %q\ndata = %q\n[study]\nrounds = 8\ndictionary = %q\n%s\n",
			words.Shell(python)+" train.py", guideTable(t), dictionary, key)
		for _, name := range []string{"a", "b", "c", "d"} {
			manifest += fmt.Sprintf("[[hospital]]\nname = %q\n", name)
		}
		sweepInto(t, dir, write(t, manifest, map[string]string{"train.py": program, "away.csv": "hospital,from,to\nb,150s,330s\n"}))

		inSum := column(t, dir, "runs.csv", "in_sum")[0]
		if loss := column(t, dir, "runs.csv", "loss")[0]; !(inSum > 3 && inSum < 4 && loss > 0 && loss < 1) {
			t.Errorf("%s: %v hospitals in a sum and a loss of %v, want a dropout and a loss below 1", key, inSum, loss)
		}
	}
}

func TestASweepNamesTheRowsThatAHospitalsOwnTraceReplaces(t *testing.T) {
	const manifest = `runs = 2
trace = "all.csv"
hospital = [{name = "a", trace = "a.csv"}, {name = "b", trace = "all.csv"}, {name = "c"}]
study = {task = "synthetic", rounds = 2}
`
	traces := map[string]string{"all.csv": "hospital,from,to\na,1,9\nb,1,9\n", "a.csv": "from,to\n1,2\n"}
	text := sweepInto(t, "", write(t, manifest, traces)).Text()
	if !strings.Contains(text, "rows for a in all.csv were ignored") || strings.Contains(text, "rows for b") {
		t.Errorf("want a warning about hospital a alone in:\n%s", text)
	}
}
