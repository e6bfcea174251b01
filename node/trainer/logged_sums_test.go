package trainer

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"consilium/internal/base/panics"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/protocol"
)

// Apply040 applies a sum by package replay040. That imports this package, so logged_sums_040_test.go sets it from outside.
var Apply040 func(p *Plan, state []byte, sum []int64) ([]byte, error)

// loggedTraining is a training as a release has summed it.
type loggedTraining struct {
	Length int    // of the first state under 0.4.0, which has only zeros
	First  []byte // the first state under 0.5.0
	Rounds []loggedRound
}

type loggedRound struct {
	Sum      protocol.Vector
	Checksum uint32 // of the next state
}

// loggedPlans returns the plans of testdata/sums-RELEASE.json.gz. Each file was written with its release, and is never written again.
func loggedPlans(t *testing.T) map[string]*Plan {
	weight := func(name string, shape ...int) Tensor {
		return Tensor{Name: name, DType: "F32", Shape: shape, Kind: kindWeight}
	}
	mixed := []Tensor{
		weight("w", 3), {Name: "ranged", DType: "F32", Shape: []int{1}, Kind: kindWeight, Range: 0.01},
		{Name: "variance", DType: "F32", Shape: []int{2}, Kind: kindStatistic}, {Name: "batches", DType: "I64", Kind: kindStatistic},
	}
	loss := []string{"loss"}
	leastLoss := curve.Rule{Metric: "loss", Least: true}

	plans := map[string]*Plan{
		"private": privatePlan(t, func(p *Plan) {
			p.Optimiser = Adam
			p.Rate = 0.01
			p.Rule = leastLoss
			p.Clip = 0
		}),
	}
	for name, p := range map[string]Plan{
		"averaged": {Bundle: &Bundle{Tensors: mixed, Metrics: loss}, Settings: Settings{NormKey: autoNorm}, Rule: leastLoss},
		"FedAdam":  {Bundle: &Bundle{Tensors: mixed}, Settings: Settings{Optimiser: Adam}},
		"gradients": {
			Bundle:   &Bundle{Method: methodFit, Tensors: mixed, Metrics: loss},
			Settings: Settings{Warmup: 2, Schedule: scheduleCosine, Decay: 0.1},
		},
		"local steps": {Bundle: &Bundle{Method: methodFit, Tensors: mixed}, Settings: Settings{LocalSteps: 3, Decay: 0.1}},
		"8 bits":      {Bundle: &Bundle{Method: methodFit, Tensors: []Tensor{weight("b", 2), weight("w", 4096)}}, Settings: Settings{Bits: 8}},
		"low rank": {
			Bundle:   &Bundle{Method: methodFit, Tensors: []Tensor{weight("w", 50, 40), weight("b", 2)}, Matrices: []string{"w"}},
			Settings: Settings{Rank: 4},
		},
		"two outcomes": {
			Bundle: &Bundle{Tensors: mixed[:1], Metrics: []string{"loss", "auc_1", "auc_2"}, Scores: true},
			Rule:   curve.Rule{Metric: "auc_2"},
		},
		"classes, with patience": {
			Bundle: &Bundle{Tensors: mixed[:1], Metrics: []string{"loss", "accuracy"}, Classes: 3},
			Rule:   curve.Rule{Metric: "loss", Patience: 2},
		},
	} {
		p.Study = "logged"
		p.Seed = 7
		p.Parties = 4
		p.Rounds = 5
		p.Smallest = 10
		p.SmallestSet = 3
		plan, err := NewPlan(p)
		require.NoError(t, err)
		plans[name] = plan
	}
	return plans
}

// inventedSum returns the sum of a round. The fourth hospital misses the count, step 1, step 4 and one later round of evaluation 3.
func inventedSum(t *testing.T, p *Plan, encoded []byte) (sum protocol.Vector) {
	s, err := p.decodeState(encoded)
	require.NoError(t, err)

	hospitals := 4
	e := s.pendingEvaluation()
	if e == nil && (s.step() <= 1 || s.step() == 4) || e != nil && e.Round == 2 && e.Phase == 1 {
		hospitals = 3
	}
	if contributors, exact := p.Contributors(encoded); exact && len(contributors) > hospitals {
		return nil
	}

	for number := 1; number <= hospitals; number++ {
		v, err := p.encode(s, inventedUpdate(p, s, number))
		require.NoError(t, err)
		if sum == nil && v != nil {
			sum = make(protocol.Vector, len(v))
		}
		for i, word := range v {
			sum[i] = int64(int32(sum[i] + word))
		}
	}
	return sum
}

func inventedUpdate(p *Plan, s state, number int) *update {
	round := s.modelRound()
	if e := s.pendingEvaluation(); e != nil {
		round = e.Round
	}
	random := rand.New(rand.NewPCG(uint64(round), uint64(number)))

	u := &update{
		hospital: number, examples: int64(100 * number), testExamples: 90, isGradient: p.SumsGradients(), denominator: new(1 + random.Float64()),
		values: make([]byte, len(s.model)), roundingSeed: []byte{byte(number)}, memory: &errorMemory{},
	}
	for i := range p.Size() {
		putFloat(u.values, i, random.NormFloat64()/8)
	}
	for range p.Metrics {
		u.metrics = append(u.metrics, 1/float64(round+1)+random.Float64()/100)
	}
	for range 90 * p.outcomes() {
		score := random.NormFloat64()
		if p.Scores {
			u.scores = append(u.scores, score)
			u.labels = append(u.labels, float64(int(random.Float64()+1/(1+math.Exp(-score)))))
		} else if p.Classes > 0 {
			u.scores = append(u.scores, float64(random.IntN(2)))
			u.labels = append(u.labels, float64(random.IntN(3)))
		}
	}
	return u
}

func readLoggedTrainings(t *testing.T, release string) (all map[string]loggedTraining) {
	f, err := os.Open("testdata/sums-" + release + ".json.gz")
	require.NoError(t, err)
	defer f.Close()

	r, err := gzip.NewReader(f)
	require.NoError(t, err)
	require.NoError(t, json.NewDecoder(r).Decode(&all))
	return all
}

// replayLogged returns every state of a logged training.
func replayLogged(t *testing.T, p *Plan, logged loggedTraining) [][]byte {
	if len(logged.Rounds) == 0 {
		t.Fatal("the training is not in the file")
	}

	states := [][]byte{make([]byte, logged.Length)}
	for i, round := range logged.Rounds {
		next, err := Apply040(p, states[i], round.Sum)
		if err != nil || crc32.ChecksumIEEE(next) != round.Checksum {
			t.Fatalf("round %d leads to another state than under release 0.4.0 (%v): see package replay040", i, err)
		}
		states = append(states, next)
	}
	return states
}

func TestSumsOfRelease040LeadToTheSameStates(t *testing.T) {
	logged := readLoggedTrainings(t, "0.4.0")
	for name, p := range loggedPlans(t) {
		t.Run(name, func(t *testing.T) {
			states := replayLogged(t, p, logged[name])
			if _, err := Apply040(p, states[0], append(logged[name].Rounds[0].Sum, 0)); err == nil {
				t.Error("a sum of another length is applied")
			}
		})
	}
}

// Release 0.5.0 has logged sums of computation 4. A release that applies sums differently raises that number, keeps the old arithmetic
// for these sums, and calls it here.
func TestSumsOfRelease050LeadToTheSameStates(t *testing.T) { checkReplay(t, "0.5.0", loggedPlans(t)) }

func TestSumsOfRelease0190LeadToTheSameStates(t *testing.T) {
	checkReplay(t, "0.19.0", sharedLevelPlans(t))
}

// sharedLevelPlans are those of release 0.19.0's file. In its sums the first tensor raises the level twice, and the second is in turn
// without a gradient, faint and ordinary.
func sharedLevelPlans(t *testing.T) map[string]*Plan {
	plans := map[string]*Plan{}
	for name, c := range map[string]struct {
		size     int
		settings Settings
	}{"Adam": {minPlainSize / 2, torchAdam}, "momentum": {minPlainSize / 2, Settings{Optimiser: Momentum}}, "small": {5, torchAdam}} {
		b := &Bundle{Method: methodFit, Tensors: []Tensor{{Name: "w", DType: "F32", Shape: []int{c.size}}, {Name: "v", DType: "F32", Shape: []int{c.size}}}}
		b.options.WidensRange, b.options.RefinesFaint = true, true

		var err error
		plans[name], err = NewPlan(Plan{Bundle: b, Settings: c.settings, Study: "logged", Parties: 4, Rounds: 6, Smallest: 10})
		require.NoError(t, err)
	}
	return plans
}

func checkReplay(t *testing.T, release string, plans map[string]*Plan) {
	logged := readLoggedTrainings(t, release)
	for name, p := range plans {
		state := logged[name].First
		for i, round := range logged[name].Rounds {
			var err error
			state, err = p.Apply(state, round.Sum)
			if got := crc32.ChecksumIEEE(state); err != nil || got != round.Checksum {
				t.Fatalf("%s, round %d: the state has the checksum %08x, want %08x as under %s (%v)", name, i, got, round.Checksum, release, err)
			}
		}

		if step, _, err := p.Next(state); step != "" || err != nil {
			t.Errorf("%s: the last sum is followed by step %q, want the end (%v)", name, step, err)
		}
	}
}

// An upgrade may come after any round, also between those of an evaluation.
func TestATrainingContinuesFromEveryStateOfRelease040(t *testing.T) {
	logged := readLoggedTrainings(t, "0.4.0")
	for name, p := range loggedPlans(t) {
		t.Run(name, func(t *testing.T) {
			for i, state := range replayLogged(t, p, logged[name]) {
				for {
					step, _, err := p.Next(state)
					require.NoError(t, err)
					if step == "" {
						break
					}
					if p.Privacy != nil {
						state = privateRound(t, p, state, 1.5, 1, 2, 3, 4)
					} else {
						state, err = p.Apply(state, inventedSum(t, p, state))
						require.NoError(t, err)
					}
				}

				c, err := p.Course(state)
				require.NoError(t, err)
				if c.End != curve.Early && c.Round() != p.Rounds || len(c.Points) != c.Round()+1 || checkValues(p.Tensors, c.Best) != nil {
					t.Errorf("upgraded after %d rounds, it ends %q after %d of training, with %d points", i, c.End, c.Round(), len(c.Points))
				}
			}
		})
	}
}

// A step that was opened before an upgrade, and whose sum was lost, is spent. Only a private training may skip one.
func TestAPrivateTrainingOfRelease040SkipsAStep(t *testing.T) {
	plans := loggedPlans(t)
	logged := readLoggedTrainings(t, "0.4.0")
	if _, err := plans["FedAdam"].Apply(replayLogged(t, plans["FedAdam"], logged["FedAdam"])[1], nil); err == nil {
		t.Error("an exact training has skipped a step")
	}

	p := plans["private"]
	skips := 0
	for _, state := range replayLogged(t, p, logged["private"])[:len(logged["private"].Rounds)] {
		round := p.TrainingRound(state)
		next, err := p.Apply(state, nil)
		if (err == nil) != (round > 0) {
			t.Fatalf("skipping round %d: %v", round, err)
		}
		if round == 0 {
			continue
		}
		skips++

		before, _ := p.decodeState(state)
		after, _ := p.decodeState(next)
		if after.step() != round+1 || !bytes.Equal(after.model, before.model) || !bytes.Equal(after.moments, before.moments) {
			t.Errorf("skipping round %d leads to step %d, or changes the model or its moments", round, after.step())
		}
		for step, _, _ := p.Next(next); step != ""; step, _, _ = p.Next(next) {
			next = privateRound(t, p, next, 1.5, 1, 2, 3, 4)
		}
		c, err := p.Course(next)
		require.NoError(t, err)
		if len(c.Points) != p.Rounds+1 || c.Points[round].Hospitals != 0 {
			t.Errorf("round %d was skipped, and the curve is %+v", round, c.Points)
		}
	}
	if skips != p.Rounds {
		t.Errorf("%d of %d rounds were tried", skips, p.Rounds)
	}
}

// An entry is applied before its checksum can be compared, and its values are not checked.
func TestAForgedSumOfRelease040CausesNoPanic(t *testing.T) {
	logged := readLoggedTrainings(t, "0.4.0")
	for name, p := range loggedPlans(t) {
		for i, state := range replayLogged(t, p, logged[name])[:len(logged[name].Rounds)] {
			for _, word := range []int64{0, -1, math.MaxInt64, math.MinInt64} {
				sum := slices.Repeat(protocol.Vector{word}, len(logged[name].Rounds[i].Sum))
				if err := panics.Catch(func() error { _, _ = Apply040(p, state, sum); return nil }); err != nil {
					t.Errorf("%s, round %d, a sum of %d: %v", name, i, word, err)
				}
			}
		}
	}
}
