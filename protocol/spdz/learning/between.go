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

// Two hospitals have no honest majority, so they train with package dishonest. They reveal only rounded means and standard
// deviations, the numbers of rows, the results of the range checks, and the weights. Pooled metrics would expose the other
// hospital's, so there are none. Lost shares cannot be recovered, so an interrupted training restarts.

// Between two hospitals every product costs about 15 kB per prediction, so the sigmoid is a polynomial of degree 5 on [−8, 8]. Its
// error is at most 0.07.
const (
	twoPartyDegree   = 5
	twoPartyInterval = 8
)

// MostBegunBetweenTwo is the maximum number of attempts at a study between two hospitals. In each attempt one of them could use
// different rows and compare the resulting weights.
const MostBegunBetweenTwo = 3

// ErrBegunTooOften reports that a study has used up its attempts. It is permanent.
var ErrBegunTooOften = errors.New("the training between these two hospitals has begun three times and did not end: make a new study " +
	"when both can stay")

// BetweenTwo reports whether exactly two hospitals train.
func (p *Plan) BetweenTwo() bool { return p.Parties == 2 }

// checkBetweenTwo rejects settings that two hospitals cannot use. Its errors are shown to the study's author.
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

// newTwoPartyEngine starts a computation that is secure against either party. It is a variable so that tests can replace it.
var newTwoPartyEngine = func(c *interactive.Channel, cfg spdz.Config) (*spdz.Engine, error) {
	return dishonest.New(c, dishonest.Config{Config: cfg, Random: bytes.NewReader(cfg.Seed[:])})
}

// checkAttempts exchanges the numbers of earlier attempts, and fails if either hospital has reached the limit.
func (r *run) checkAttempts() error {
	begun, err := r.engine.Announce(r.Begun)
	if err != nil || slices.Max(begun) < MostBegunBetweenTwo {
		return err
	}
	return errors.Join(ErrBegunTooOften, r.engine.Meet()) // no hospital leaves before both know
}

// standardiseBetweenTwo reveals the aggregate of round 0, which gives the means and standard deviations (see
// model.Program.UpdateOfTwo).
func (r *run) standardiseBetweenTwo() error {
	update, err := r.Program.UpdateOfTwo(r.Train)
	if err != nil {
		return err
	}
	return r.aggregate(r.Program.Unlimited(), update)
}

// Forecast estimates the bytes that each of two hospitals sends, and the rounds that the training takes. rows is the number of rows
// of both; the cost does not depend on their values.
func (p *Plan) Forecast(rows int) (spdz.Cost, error) {
	// No data is at hand, so each feature's declared range stands in: its lower end as the mean, and its width as the standard
	// deviation.
	z := model.Standardiser{}
	for _, r := range p.Program.Plan().Task.Ranges() {
		z.Mean = append(z.Mean, r[0])
		z.SD = append(z.SD, r[1]-r[0])
	}
	fraction, err := p.fraction(z, rows)
	if err != nil {
		return spdz.Cost{}, err
	}

	first := p.Training // all epochs cost the same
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
