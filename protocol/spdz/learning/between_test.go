package learning

import (
	"errors"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/sharing/wide"

	"consilium/internal/test/require"
	"consilium/model"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/dealertest"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
)

// withDealer lets two hospitals compute with a trusted dealer, which takes less time.
func withDealer(t *testing.T) {
	before := newTwoPartyEngine
	newTwoPartyEngine = func(c *interactive.Channel, _ spdz.Config) (*spdz.Engine, error) {
		return dealertest.New(c, [32]byte{1})
	}
	t.Cleanup(func() { newTwoPartyEngine = before })
}

// ofTwo returns two hospitals whose model has one hidden layer or none. Their steps are short. So no number comes near the end of
// its range, where rounding would decide whether the rate is halved.
func ofTwo(t *testing.T, activation string) *cohort {
	c := newCohort(t, 2, 5)
	plan := c.program.Plan()
	task := *plan.Task
	if activation != "" {
		task.Model = model.ModelSettings{Kind: "mlp", Hidden: []int{3}, Activation: activation}
	}
	plan.Task = &task
	plan.Rate = 0.5
	var err error
	c.program, err = model.NewProgram(plan)
	require.NoError(c.t, err)
	return c
}

// TestBetweenTwo checks that two hospitals end with the model of the same training in the clear.
func TestBetweenTwo(t *testing.T) {
	withDealer(t)
	for _, activation := range []string{"", "sigmoid", "tanh", "polynomial"} {
		c := ofTwo(t, activation)
		p := c.plan(2, Settings{})
		results, report := c.run(p, []int{0, 1}, nil, interactivetest.Options{Seed: 1})
		require.NoError(t, report.Err())
		if results[0].State.Hash() != results[1].State.Hash() || results[0].State.Metrics != nil {
			t.Errorf("%q: %+v", activation, results[0].State)
		}
		c.checkWeights(p, results[0])
	}
}

// Settings that need comparisons, or three hospitals, are refused by name.
func TestWhatTwoCannotDo(t *testing.T) {
	c := ofTwo(t, "")
	for what, s := range map[string]Settings{
		`guard = "clip"`: {Guard: GuardClip}, "batch": {Batch: 12}, `reveal = "predictions"`: {Reveal: RevealPredictions},
		"passive": {Passive: true}, "threshold": {Threshold: 2}, "least": {Least: 2},
	} {
		if _, err := NewPlan(c.program, 2, s); err == nil || !strings.Contains(err.Error(), what) {
			t.Errorf("%s: %v", what, err)
		}
	}
	_, err := NewPlan(ofTwo(t, "relu").program, 2, Settings{})
	if want := `"relu" takes comparisons`; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// A hospital may begin a study again and again, each time with other rows. The other one counts, and stops it.
func TestTwoBeginThreeTimes(t *testing.T) {
	withDealer(t)
	c := ofTwo(t, "")
	p := c.plan(2, Settings{})
	var programs []interactive.Program
	for i, s := range c.splits {
		study := &Study{Plan: p, Train: s.Train, Begun: i * MostBegunBetweenTwo}
		programs = append(programs, func(ch *interactive.Channel) error { _, err := study.Run(ch); return err })
	}
	for party, err := range interactivetest.Run(interactivetest.Options{}, programs...).Errors[1:] {
		if !errors.Is(err, ErrBegunTooOften) {
			t.Errorf("hospital %d ends with %v", party+1, err)
		}
	}
}

// TestNothingElseOpensBetweenTwo adds up the shares of all messages of a training. Every hidden number is a random element, or
// has as many bits. The others are rounded means and spreads, weights, and zeros for promises that were kept.
func TestNothingElseOpensBetweenTwo(t *testing.T) {
	withDealer(t)
	for _, activation := range []string{"", "polynomial"} {
		c := ofTwo(t, activation)
		p := c.plan(2, Settings{})
		var told [3][][]byte
		results, report := c.run(p, []int{0, 1}, nil, interactivetest.Options{
			Tamper: func(from, _, _ int, body []byte) ([]byte, bool) {
				told[from] = append(told[from], body)
				return body, true
			},
		})
		require.NoError(t, report.Err())
		opened := 0
		zeros := 0
		for i, body := range told[1] {
			sum := make([]wide.Element, len(body)/wide.Size)
			other := make([]wide.Element, len(body)/wide.Size)
			if wide.Decode(sum, body) != nil || wide.Decode(other, told[2][i]) != nil {
				continue // no shares
			}
			wide.AddTo(sum, other)
			for _, v := range sum[:len(sum)/2] { // behind them are their MACs
				if v.IsZero() {
					zeros++
				} else if math.Abs(v.Float()) < 1<<70 {
					opened++
				}
			}
		}
		scales := 1 + 2*p.Training.Inputs
		kept := p.Training.Epochs * (2*(1+len(p.Training.Hidden)) + 1)
		step, _ := p.Program.Next(p.Program.Start())
		if opened != scales+p.Training.Size() || zeros != step.Length-scales+kept {
			t.Errorf("%q: %d numbers and %d zeros opened; %d means and spreads, %d weights and %d promises should have", activation,
				opened, zeros, scales, p.Training.Size(), kept)
		}
		for _, w := range results[0].State.Weights {
			if w == 0 {
				t.Error("a weight is zero, and counts as none")
			}
		}
	}
}

// TestForecast compares the forecast before a training with its cost, also where only few fraction bits fit.
func TestForecast(t *testing.T) {
	long.SkipIfShort(t)

	for _, units := range [][]int{nil, {12, 8}} {
		c := ofTwo(t, "")
		plan := c.program.Plan()
		task := *plan.Task
		if units != nil {
			task.Model = model.ModelSettings{Kind: "mlp", Hidden: units, Activation: "sigmoid"}
		}
		plan.Task = &task
		plan.Rounds = 1
		program, err := model.NewProgram(plan)
		require.NoError(t, err)
		p, err := NewPlan(program, 2, Settings{})
		require.NoError(t, err)
		said, err := p.Forecast(c.splits[0].Train.Rows() + c.splits[1].Train.Rows())
		require.NoError(t, err)
		if units != nil { // it would take seconds; a test of package dishonest has some
			continue
		}
		results, report := c.run(p, []int{0, 1}, nil, interactivetest.Options{})
		require.NoError(t, report.Err())
		if took := results[0].Cost; !(math.Abs(float64(said.Bytes)/float64(took.Bytes)-1) <= 0.15) { // the rest is for sharing the rows
			t.Errorf("%v units: %+v was said, and it took %+v", units, said, took)
		}
	}
}
