package model

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
	"consilium/model/privacy"
)

// heartSplits returns the rows of heart's hospitals, each divided alone, and all test rows together.
func heartSplits(t *testing.T, dir string, seed uint64) (task *Task, splits []Split, test *Dataset) {
	t.Helper()
	task, _ = Embedded("heart")
	hospitals, err := task.Load(dir, 0, 1)
	require.NoError(t, err)
	var tests []*Dataset
	for _, h := range hospitals {
		train, test, err := h.Data.SplitAlone(0.34, seed)
		require.NoError(t, err)
		splits = append(splits, Split{train, test})
		tests = append(tests, test)
	}
	test, err = Pool(tests...)
	require.NoError(t, err)
	return task, splits, test
}

// Over 20 divisions of heart's rows, noise at ε = 1 costs less than two of 100 right answers.
func TestNoiseCostsLittle(t *testing.T) {
	long.SkipIfShort(t)

	const seeds = 20
	var exact, private, told float64
	for seed := range uint64(seeds) {
		task, splits, test := heartSplits(t, realdata.Of(t, "heart"), seed)
		accuracy := func(p *Program, s State, err error) float64 {
			require.NoError(t, err)
			m, err := p.Evaluate(s, test)
			require.NoError(t, err)
			return *m.Accuracy / seeds
		}
		p := newProgram(t, Plan{Task: task})
		s, err := Replay(p, splits, nil)
		exact += accuracy(p, s, err)
		p = newProgram(t, Plan{Task: task, Evaluate: true, Private: &Private{Epsilon: 1, Delta: 1e-5, Noises: 2}})
		s, err = Rehearse(p, splits, seed)
		private += accuracy(p, s, err)
		told += *s.Metrics.Accuracy / seeds
	}
	t.Logf("accuracy %.4f, with noise %.4f, as the hospitals are told %.4f", exact, private, told)
	if !(private >= exact-0.02) {
		t.Errorf("noise costs %.1f of 100 right answers", 100*(exact-private))
	}
	if !(math.Abs(told-private) <= 0.02) {
		t.Errorf("hospitals are told an accuracy of %.3f, and it is %.3f", told, private)
	}
}

// Any patient changes a hospital's vector by no more than the privacy budget counts.
func TestOnePatientIsBounded(t *testing.T) {
	task, splits, _ := heartSplits(t, realdata.InventedHeart(t), 1)
	for _, kind := range []ModelSettings{{Kind: "logistic"}, {Kind: "mlp", Hidden: []int{4}, Activation: "tanh"}} {
		task.Model = kind
		plan := Plan{Task: task, Rounds: 3, Evaluate: true, Private: &Private{Epsilon: 1, Delta: 1e-5, Noises: 2}}
		p := newProgram(t, plan)
		for s := p.Start(); ; {
			step, more := p.Next(s)
			if !more {
				break
			}
			rows := &splits[0].Train
			if step.Name == StepEvaluate {
				rows = &splits[0].Test
			}
			all, err := p.Update(s, splits[0].Train, splits[0].Test)
			require.NoError(t, err)
			full := *rows
			for patient := 0; patient < full.Rows(); patient += 17 {
				others := slices.Delete(slices.Collect(upTo(full.Rows())), patient, patient+1)
				*rows = full.Select(others)
				without, err := p.Update(s, splits[0].Train, splits[0].Test)
				require.NoError(t, err)
				var square float64
				for i := range all {
					square += (all[i] - without[i]) * (all[i] - without[i])
				}
				cost := square / (2 * 2 * privacy.Width * privacy.Width) // of two sure noises
				if share := map[string]float64{StepStandardise: scaleShare, StepTrain: (1 - scaleShare) / 3,
					StepEvaluate: 1}[step.Name]; !(cost <= plan.Private.Cost()*share) {
					t.Fatalf("%s: a patient costs %v in round %d, which is more than %v", kind.Kind, cost, s.Round,
						plan.Private.Cost()*share)
				}
			}
			*rows = full
			s, err = p.Apply(s, all)
			require.NoError(t, err)
		}
	}
}

func upTo(n int) func(yield func(int) bool) {
	return func(yield func(int) bool) {
		for i := 0; i < n && yield(i); i++ {
		}
	}
}

// Adding or removing a patient moves no other one between training and test rows.
func TestSplitAloneMovesNobodyElse(t *testing.T) {
	task, _ := Embedded("synthetic")
	hospitals, err := task.Load("", 3, 3)
	require.NoError(t, err)
	d := hospitals[0].Data
	train, test, err := d.SplitAlone(0.34, 7)
	require.NoError(t, err)
	if share := float64(test.Rows()) / float64(d.Rows()); !(math.Abs(share-0.34) <= 5*math.Sqrt(0.34*0.66/float64(d.Rows()))) {
		t.Errorf("%.2f of the rows are test rows", share)
	}
	fewerTrain, fewerTest, err := d.Select(slices.Collect(upTo(d.Rows()-1))).SplitAlone(0.34, 7)
	require.NoError(t, err)
	if n := train.Rows() + test.Rows() - fewerTrain.Rows() - fewerTest.Rows(); n != 1 ||
		!slices.Equal(train.X[:len(fewerTrain.X)], fewerTrain.X) || !slices.Equal(test.X[:len(fewerTest.X)], fewerTest.X) {
		t.Error("without the last patient others are tested on")
	}
	if _, _, err := d.SplitAlone(1, 0); err == nil {
		t.Error("all rows are test rows")
	}
}

func TestPrivatePlansThatAreRefused(t *testing.T) {
	task, _ := Embedded("heart")
	number, _ := Embedded("diabetes442")
	good := Private{Epsilon: 1, Delta: 1e-5, Noises: 2}
	for _, c := range []struct {
		plan Plan
		why  string
	}{
		{Plan{Task: task, Trainer: "newton", Private: &good}, "products of all columns"},
		{Plan{Task: task, Trainer: "fedavg", Private: &good}, "is unbounded"},
		{Plan{Task: number, Private: &good}, "does not support differential privacy"},
		{Plan{Task: task, Private: &Private{0, 1e-5, 2}}, "epsilon = 0"},
		{Plan{Task: task, Private: &Private{math.NaN(), 1e-5, 2}}, "epsilon = NaN"},
		{Plan{Task: task, Private: &Private{1, 0.1, 2}}, "delta = 0.1"},
		{Plan{Task: task, Private: &Private{1, 1e-5, 0}}, "raise smallest_set"},
	} {
		if _, err := NewProgram(c.plan); err == nil || !strings.Contains(err.Error(), c.why) {
			t.Errorf("%v is no error about %q", err, c.why)
		}
	}
}

// This is a membership inference attack. The attacker knows every row, but not whether one patient is there. He also knows all noise
// but that of the hospitals that surely add theirs. The best possible test, by the ratio of the likelihoods of all that a study
// opens, is right no more often than the budget allows.
func TestMembershipIsHidden(t *testing.T) {
	long.SkipIfShort(t)

	task, splits, _ := heartSplits(t, realdata.InventedHeart(t), 1)
	noise := make([][]int64, 20_000)
	opened := newProgram(t, Plan{Task: task, Rounds: 1, Private: &Private{Epsilon: 1, Delta: 1e-5, Noises: 2}})
	for i := range noise {
		noise[i] = make([]int64, opened.noisy.scaleLength+opened.model.Size())
		for h := range 2 {
			privacy.AddNoise(noise[i], sha256.Sum256(fmt.Append(nil, i, h)))
		}
	}
	for epsilon, most := range map[float64]float64{1: 0.098, 3: 0.262, 8: 0.567} {
		p := newProgram(t, Plan{Task: task, Rounds: 1, Private: &Private{Epsilon: epsilon, Delta: 1e-5, Noises: 2}})
		counted, err := p.Apply(p.Start(), make([]float64, p.noisy.scaleLength))
		require.NoError(t, err)
		who := splits[0].Train
		difference := make([]int64, 0, len(noise[0]))
		for _, s := range []State{p.Start(), counted} {
			with, err := p.Update(s, who, nil)
			require.NoError(t, err)
			without, err := p.Update(s, who.Select(slices.Collect(upTo(who.Rows()-1))), nil)
			require.NoError(t, err)
			for i := range with {
				difference = append(difference, int64(with[i]-without[i]))
			}
		}
		if len(difference) != len(noise[0]) {
			t.Fatalf("%d numbers are opened, and %d have noise", len(difference), len(noise[0]))
		}
		if got := advantage(difference, noise); !(got <= most+0.02 && got >= most/2) {
			t.Errorf("ε = %v: an advantage of %.3f, promised at most %.3f", epsilon, got, most)
		}
		if got := advantage(difference, make([][]int64, 10)); got != 1 {
			t.Errorf("without noise the test finds the patient with an advantage of %v only", got)
		}
	}
}

// advantage returns how much more often the likelihood ratio finds a patient who is there than one who is not. difference is the
// patient's part in the sums.
func advantage(difference []int64, noise [][]int64) float64 {
	var square float64
	for _, d := range difference {
		square += float64(d) * float64(d)
	}
	found := [2]float64{}
	for i, hidden := range noise {
		there := i % 2
		along := float64(there) * square // of what is opened, less the others' part
		for j, x := range hidden {
			along += float64(x) * float64(difference[j])
		}
		if along > square/2 {
			found[there] += 2 / float64(len(noise))
		}
	}
	return found[1] - found[0]
}
