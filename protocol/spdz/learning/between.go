package learning

import (
	"bytes"
	"errors"
	"slices"

	"consilium/model"
	"consilium/protocol/interactive"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/dishonest"
)

// If two hospitals train, either may deviate, and numbers are multiplied by oblivious transfer. Only rounded means and SDs,
// numbers of rows, the results of range checks, and the weights open. No joint metrics do, since they would show the other's. If
// one hospital loses its shares they cannot be recovered, so an interrupted training restarts.

// The sigmoid between two hospitals has degree 5 on [−8, 8], and is off by at most 0.07. Each product of a prediction takes some
// 15 kB.
const (
	lowDegree     = 5
	shortInterval = 8
)

// MostBegunBetweenTwo limits how often two hospitals begin a study. Each time, one of them could use other rows, and compare the
// weights.
const MostBegunBetweenTwo = 3

// ErrBegunTooOften ends a study for good.
var ErrBegunTooOften = errors.New("the training between these two hospitals has begun three times and did not end: make a new study " +
	"when both can stay")

// BetweenTwo reports whether two hospitals train.
func (p *Plan) BetweenTwo() bool { return p.Parties == 2 }

// checkBetweenTwo refuses settings that two hospitals cannot use. Its errors are for people.
func (s *Settings) checkBetweenTwo(t *model.Task) error {
	switch {
	case len(t.Model.Hidden) > 0 && t.Model.Activation == "relu":
		return errors.New(`activation "relu" takes comparisons, which need three hospitals: use "sigmoid", "tanh" or "polynomial"`)
	case s.Guard == GuardClip:
		return errors.New(`guard = "clip" takes comparisons, which need three hospitals: use "halve" or "stop"`)
	case s.Reveal == RevealPredictions:
		return errors.New(`reveal = "predictions" takes comparisons, which need three hospitals: between two the weights open`)
	case s.Passive:
		return errors.New("passive = true trusts a majority, and two hospitals have none: leave it out")
	case s.Batch > 0:
		return errors.New("batch reveals after each step whether the numbers were in range, and so something about a few patients " +
			"at a time: leave it out")
	case s.Threshold > 1 || s.Least > 1:
		return errors.New("threshold and least are for more hospitals: leave them out")
	}
	return nil
}

// engineOfTwo begins a computation in which either party may deviate.
var engineOfTwo = func(c *interactive.Channel, cfg spdz.Config) (*spdz.Engine, error) {
	return dishonest.New(c, dishonest.Config{Config: cfg, Random: bytes.NewReader(cfg.Seed[:])})
}

// agreeToBegin tells the other hospital how often this one has begun.
func (r *run) agreeToBegin() error {
	begun, err := r.engine.Announce(r.Begun)
	if err != nil || slices.Max(begun) < MostBegunBetweenTwo {
		return err
	}
	return errors.Join(ErrBegunTooOften, r.engine.Meet()) // no hospital leaves before both know
}

// scaleOfTwo opens the sum of round 0 (see model.Program.UpdateOfTwo).
func (r *run) scaleOfTwo() error {
	update, err := r.Program.UpdateOfTwo(r.Train)
	if err != nil {
		return err
	}
	return r.add(r.Program.Unlimited(), update)
}

// Forecast returns what the training will cost two hospitals: what each sends, and how often messages wait for others. rows
// counts those of both. Their values do not change the cost.
func (p *Plan) Forecast(rows int) (spdz.Cost, error) {
	z := model.Standardiser{}
	for _, r := range p.Program.Plan().Task.Ranges() {
		z.Mean, z.SD = append(z.Mean, r[0]), append(z.SD, r[1]-r[0])
	}
	fraction, err := p.fraction(z, rows)
	if err != nil {
		return spdz.Cost{}, err
	}
	first := p.Training // and every other pass is like it
	first.Epochs = 1
	cost, err := dishonest.Forecast(p.Parties, p.Config(), func(e *spdz.Engine) error {
		e.SetFraction(fraction)
		at, err := p.constants(e, z, make([]float64, rows*first.Inputs), make([]float64, rows))
		if err != nil {
			return err
		}
		_, err = first.Train(e, at.X, at.Y, at.Weights)
		return err
	})
	return spdz.Cost{Bytes: cost.Bytes * int64(p.Training.Epochs), Rounds: cost.Rounds * p.Training.Epochs}, err
}
