package poster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"consilium/model"
	"consilium/protocol/interactive"
	"consilium/protocol/spdz"
)

// weightLimit bounds a |weight| on shares.
const weightLimit = 16

// onShares trains on shares of three hospitals, each of which shares a third of the rows. The engine assumes that all follow the
// protocol.
func (x *explosions) onShares(ctx context.Context, p *computers, r *ExplosionRun) error {
	r.On = "shares"
	began := time.Now()
	n := parties
	run := &sharedTraining{explosions: x, run: r, began: began}
	reports, err := p.compute(ctx, "training "+r.Name, run.program)
	if err != nil && !errors.Is(err, errExploded) {
		return err
	}
	r.Seconds = time.Since(began).Seconds()
	for _, c := range reports[1:] {
		r.Rounds = max(r.Rounds, c.Rounds)
		r.BytesSent += c.BytesSent / int64(n)
	}
	r.Accuracy = r.network.accuracy(run.weights, x.test) // of the clipped network, where it is clipped
	r.Cause = r.cause()
	return nil
}

// errExploded ends a training that has exploded.
var errExploded = errors.New("the training has exploded")

// sharedTraining is one training on shares. The three parties run in this process, and record in it the weights that they open, which its
// fields call a look.
type sharedTraining struct {
	*explosions
	run *ExplosionRun

	began    time.Time
	mu       sync.Mutex
	reported time.Time
	looks    [parties + 1]int // how often each party has looked
	looked   int              // how often some party has
	weights  []float64        // at the last of these, and in the end
}

// program returns the program of a party.
func (s *sharedTraining) program(int) interactive.Program {
	return func(c *interactive.Channel) error {
		cfg := spdz.Config{Threshold: 1, Passive: true, Fraction: explosionFraction}
		if s.run.Activation == "taylor" {
			// Its coefficients in powers of x/5 are large, so the masks get fewer bits of statistical hiding, to leave them room.
			cfg.Hiding = 40
		}
		if _, err := rand.Read(cfg.Seed[:]); err != nil {
			return err
		}
		e, err := spdz.New(c, cfg)
		if err != nil {
			return err
		}
		features, labels, err := s.input(e)
		if err != nil {
			return err
		}
		t := s.training(e)
		start, err := t.Constant(e, model.MLP{Features: t.Inputs, Hidden: t.Hidden, Seed: s.opt.Seed}.Start())
		if err != nil {
			return err
		}
		out, err := t.Train(e, features, labels, start)
		if err != nil {
			return err
		}
		weights, err := out.Weights.Open(e)
		if err != nil {
			return err
		}
		s.halved(out.Halvings)
		return s.see(e.Self(), s.run.Iterations, weights)
	}
}

// training returns the settings on shares. To draw the course, it opens the weights wherever they are checked, and after every
// step without a guard. An experiment may do that, but no study may.
func (s *sharedTraining) training(e *spdz.Engine) spdz.Training {
	r := s.run
	a := spdz.Activation{Polynomial: r.network.activation.(model.Polynomial), Logistic: true, Clip: r.Guard == clipGuard}
	t := spdz.Training{
		Network: spdz.Network{
			Inputs:     s.train.X.Cols - 1,
			Hidden:     r.Hidden,
			Activation: a,
			Output:     a,
			Squared:    true,
		},
		Rate:   r.network.rate,
		L2:     r.Decay,
		Epochs: r.Iterations,
		Limit:  weightLimit,
		Guard:  spdz.Halve,
		Every:  checkEvery,
	}
	if r.Guard == noGuard {
		t.Guard = spdz.Unsafe
		t.Every = 1
	}
	t.Each = func(iteration int, w spdz.Weights) error {
		weights, err := w.Open(e)
		if err != nil {
			return err
		}
		return s.see(e.Self(), iteration, weights)
	}
	return t
}

func (s *sharedTraining) halved(times int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.run.Halvings = times
}

// see records the weights that a party has opened after an iteration, and returns errExploded if the training has diverged. The guard may
// roll a training back and repeat iterations, whose earlier points are then dropped.
func (s *sharedTraining) see(party, iteration int, weights []float64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.run
	// All parties open the same sequence of weights. The first to reach an opening records it, and the others are compared with it.
	s.looks[party]++
	if s.looks[party] == s.looked && !slices.Equal(weights, s.weights) {
		return fmt.Errorf("hospitals hold different weights after iteration %d", iteration)
	}
	if s.looks[party] > s.looked {
		s.looked = s.looks[party]
		s.weights = weights
		r.Trajectory = slices.DeleteFunc(r.Trajectory, func(p Point) bool { return p.Iteration >= iteration })
		z, loss := r.network.look(weights, s.train)
		r.MaxAbsSum = max(r.MaxAbsSum, min(z, math.MaxFloat64))
		r.MaxAbsZ = r.MaxAbsSum
		if r.Guard == clipGuard {
			r.MaxAbsZ = min(r.MaxAbsSum, *r.Interval)
		} else if z > *r.Interval && r.LeftAt == nil {
			r.LeftAt = &iteration
		}
		if !(z <= explodedBeyond) {
			r.ExplodedAt = &iteration
		}
		r.Trajectory = append(r.Trajectory, Point{Iteration: iteration, MaxZ: z, Loss: loss})
		if time.Since(s.reported) >= time.Second {
			s.reported = time.Now()
			left := time.Since(s.began) / time.Duration(iteration) * time.Duration(r.Iterations-iteration)
			s.opt.Tell(fmt.Sprintf("%s, on shares: iteration %d of %d, largest |weighted sum| %.3g, %.0f s left", r.Name, iteration,
				r.Iterations, z, left.Seconds()))
		}
	}
	if r.ExplodedAt != nil {
		return errExploded
	}
	return nil
}

// input shares each party's rows: features, and labels.
func (s *sharedTraining) input(e *spdz.Engine) (features, labels *spdz.Secret, err error) {
	n := e.Parties()
	rows := s.train.Rows()
	d := s.train.X.Cols - 1
	first := func(party int) int { return (party - 1) * rows / n }
	xs := make([]spdz.Shape, n+1)
	ys := make([]spdz.Shape, n+1)
	for party := 1; party <= n; party++ {
		own := first(party+1) - first(party)
		xs[party] = spdz.Shape{Rows: own, Cols: d}
		ys[party] = spdz.Shape{Rows: own, Cols: 1}
	}
	var own []float64
	// Each row is copied without its leading 1, which is the design's column for the bias.
	for i := first(e.Self()); i < first(e.Self()+1); i++ {
		own = append(own, s.train.X.Data[i*s.train.X.Stride+1:(i+1)*s.train.X.Stride]...)
	}
	x, err := e.Input(xs, own, 1)
	if err != nil {
		return nil, nil, err
	}
	y, err := e.Input(ys, s.train.Y[first(e.Self()):first(e.Self()+1)], 1)
	if err != nil {
		return nil, nil, err
	}
	return e.Stack(x[1:]...), e.Stack(y[1:]...), nil
}
