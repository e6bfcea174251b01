package sweep

import (
	"math"
	"slices"
	"testing"
	"time"

	"gonum.org/v1/gonum/stat"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
	"consilium/protocol/scheme"
	"consilium/testnet/cohort"
	"consilium/testnet/rig"
)

func onNodes(t *testing.T, f *Federation) *Run {
	t.Helper()
	if f.Study.Scheme == protocol.SchemePaillier {
		public, shares, err := rig.DealKey(rig.TestKeyBits, false, 0, scheme.Holders(f.Thresholds), scheme.HolderThreshold(f.Thresholds))
		require.NoError(t, err)
		f.Key, err = rig.NewKey(public, shares, true)
		require.NoError(t, err)
	}

	run, err := RunNodes(t.Context(), f)
	require.NoError(t, err)
	if !run.Finished {
		t.Fatalf("seed %d has not finished on nodes: %s", f.Seed, run.Why)
	}
	return run
}

func (f *Federation) steps(step time.Duration) *Federation {
	for i := range f.Hospitals {
		f.Hospitals[i].Step = step
	}
	return f
}

// agrees runs a federation in the simulator and on nodes, and reports whether the durations differ by at most 15 % and the mean sizes of
// the sums by at most 0.3.
func agrees(t *testing.T, f *Federation) bool {
	t.Helper()
	simulated := finished(t, f)
	real := onNodes(t, f)
	ratio := seconds(simulated) / seconds(real)
	t.Logf("seed %2d, %-8s n = %d: %4.0f s against %4.0f s on nodes (%.3f), %.2f in a sum against %.2f, paused %.2f against %.2f", f.Seed,
		f.Study.Scheme, len(f.Hospitals), seconds(simulated), seconds(real), ratio, simulated.InSum(), real.InSum(), simulated.Paused(), real.Paused())
	return math.Abs(ratio-1) <= 0.15 && math.Abs(simulated.InSum()-real.InSum()) <= 0.3
}

// Hospitals leave and return in the middle of a step here, where the order of messages cannot change the outcome.
func TestSimulatorAndNodesAgreeOnAPauseAndAStraggler(t *testing.T) {
	long.SkipIfShort(t)
	for _, name := range schemes {
		if !agrees(t, synthetic(t, 4, 1, withScheme(name, 4)).steps(10*time.Second).trace(t, "north,5,1h\nsouth,15,75\n")) {
			t.Errorf("%s: they disagree on a pause", name)
		}
	}

	f := synthetic(t, 4, 1, "rounds = 8\n[deadlines]\ntraining = 200")
	f.Hospitals[3].Step = 25 * time.Second
	if !agrees(t, f) {
		t.Error("they disagree on a straggler")
	}
}

// A hospital that leaves a moment sooner or later can cost a whole outage, so single schedules may differ.
func TestSimulatorAndNodesAgreeOnDrawnSchedules(t *testing.T) {
	long.SkipUnlessLong(t)

	schedules := long.Size(0, 10, 24)
	differing := 0
	for i := range schedules {
		f := synthetic(t, 4+i%4, uint64(i+1), withScheme(schemes[i%3], 8)).steps(30*time.Second).away(0.25, 5*time.Minute)
		if i%5 == 4 {
			f.Hospitals[0].Step = 6 * time.Minute
		}
		if !agrees(t, f) {
			differing++
		}
	}
	if differing > schedules/10 {
		t.Errorf("%d of %d schedules differ, want at most one in ten", differing, schedules)
	}
}

// sumRecorder keeps the latest sum of a training.
type sumRecorder struct {
	Learner
	sum []float64
}

type recordedWork struct {
	rounds.StudyWork
	recorder *sumRecorder
}

func (r *sumRecorder) Work(p protocol.Party) rounds.StudyWork {
	if p == 0 {
		return recordedWork{r.Learner.Work(0), r}
	}
	return r.Learner.Work(p)
}

func (w recordedWork) Apply(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error) {
	if step, _, _ := w.Next(state); step.Trains > 0 {
		w.recorder.sum = nil
		for _, x := range sum[10 : len(sum)-10] { // without the counts, which are far larger
			w.recorder.sum = append(w.recorder.sum, float64(x))
		}
	}
	return w.StudyWork.Apply(state, sum, included)
}

// privateNetwork returns five hospitals that train some 5,000 weights by DP-SGD, with far more noise than signal.
func privateNetwork(t *testing.T, seed uint64) (*Federation, *sumRecorder) {
	f := synthetic(t, 5, seed, "").steps(10 * time.Second)
	c, err := cohort.FromTask(t.Context(), "synthetic", "", 5, 1)
	require.NoError(t, err)
	f.Study, err = study.Parse([]byte(`name = "private"
dictionary = "dictionary.toml"
privacy = {epsilon = 0.5}
analysis = {net = "nnet(disease ~ age + chol + thalach, hidden = 1000, rounds = 3)"}
`), func(string) ([]byte, error) { return c.DictionaryText() })
	require.NoError(t, err)
	_, err = f.Study.Settle(f.Thresholds)
	require.NoError(t, err)

	network, err := f.Study.WithSampling(f.Study.Questions(), f.Thresholds)
	require.NoError(t, err)
	var works []rounds.StudyWork
	for i, rows := range c.Tables {
		works = append(works, rounds.PrivateNetwork{Network: network.For(i+1, [32]byte{}), Rows: rows})
	}
	recorder := &sumRecorder{Learner: NewQuestions(works)}
	f.Learner = recorder
	return f.trace(t, "north,15,1h\n"), recorder
}

func init() { trainertest.Serve() }

// privateProgram is privateNetwork for a program that answers as consilium.fit does. Only its first weight has a gradient.
func privateProgram(t *testing.T, seed uint64) (*Federation, *sumRecorder) {
	f := synthetic(t, 5, seed, "").steps(10 * time.Second)
	c, err := cohort.FromTask(t.Context(), "synthetic", "", 5, 1)
	require.NoError(t, err)
	config := func(p protocol.Party) trainer.Config {
		cfg := trainer.Config{Number: int(max(p, 1)), Command: trainertest.Command(), Folder: t.TempDir()}
		rows := c.Tables[cfg.Number-1]
		cfg.SetTable(rows, []string{"age"}, make([]bool, rows.Rows))
		return cfg
	}

	packed := &trainer.Bundle{}
	settings := map[string]any{"clips": true, "values": 5000, "withoutMetrics": true}
	require.NoError(t, trainer.Inspect(t.Context(), config(1), packed, trainer.Start{Settings: settings}))
	f.Study, err = study.Parse([]byte(`name = "private"
dictionary = "dictionary.toml"
rounds = 3
privacy = {epsilon = 0.5}
program = {file = "program.toml", settings = {clips = true, values = 5000, withoutMetrics = true}}
`), func(name string) ([]byte, error) {
		if name == "program.toml" {
			return packed.Encode(), nil
		}
		return c.DictionaryText()
	})
	require.NoError(t, err)
	_, err = f.Study.Settle(f.Thresholds)
	require.NoError(t, err)
	plan, err := f.Study.ExternalPlan(f.Thresholds)
	require.NoError(t, err)

	program := &Program{Plan: plan, Config: config, Output: func(protocol.Party) string { return "" }}
	t.Cleanup(program.closeTrainers)
	recorder := &sumRecorder{Learner: program.Open(t.Context())}
	f.Learner = recorder
	return f.trace(t, "north,15,1h\n"), recorder
}

func TestSimulatedNoiseIsThatOfNodes(t *testing.T) {
	long.SkipIfShort(t)
	t.Run("nnet", func(t *testing.T) { compareNoise(t, privateNetwork) })
	t.Run("fit", func(t *testing.T) { compareNoise(t, privateProgram) })
}

func compareNoise(t *testing.T, federation func(*testing.T, uint64) (*Federation, *sumRecorder)) {
	f, recorded := federation(t, 1)
	seeded := finished(t, f)
	variance := stat.Variance(recorded.sum, nil)
	if !slices.ContainsFunc(seeded.Rounds, func(r Round) bool { return r.Repeated }) {
		t.Fatalf("the rounds are %+v, want a dropout that lowers the minimum set", seeded.Rounds)
	}
	if other, _ := federation(t, 2); finished(t, f).State != seeded.State || finished(t, other).State == seeded.State {
		t.Error("the simulated noise does not follow from the seed")
	}

	// The ratio has a standard error of 0.03, and one hospital's noise more or less would change it by a quarter.
	real := onNodes(t, f)
	ratio := variance / stat.Variance(recorded.sum, nil)
	near(t, "the ratio of the variances", ratio, 1, 0.15)
	t.Logf("the variance of %d values is %.3f times that on nodes", len(recorded.sum), ratio)
	if real.State == seeded.State {
		t.Error("real nodes have drawn the seeded noise")
	}

	// The federation now has the nodes' keys.
	if finished(t, f).State != real.State {
		t.Error("with the keys of the nodes, the simulator ends in another state than they do")
	}
}

func BenchmarkHundredHospitals(b *testing.B) {
	for b.Loop() {
		_, err := Simulate(b.Context(), synthetic(b, 100, 1, "rounds = 30").away(0.1, 5*time.Minute))
		require.NoError(b, err)
	}
}
