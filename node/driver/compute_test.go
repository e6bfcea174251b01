package driver

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// slowPaillier needs 15 s to encrypt, which is longer than the deadline commit, and a minute for a partial decryption.
type slowPaillier struct {
	*scheme.Paillier
	abandoned *atomic.Int32
}

func (s slowPaillier) Deal(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	<-time.After(15 * time.Second)
	return s.Paillier.Deal(update, seed)
}

func (s slowPaillier) Open(set protocol.Certified, seed protocol.Seed) (protocol.Body, error) {
	select {
	case <-time.After(time.Minute):
	case <-set.Context.Done():
	}

	body, err := s.Paillier.Open(set, seed)
	if errors.Is(err, context.Canceled) {
		s.abandoned.Add(1)
	}
	return body, err
}

// With all four online the slow hospital's partial decryptions are abandoned. With three they are needed, and awaited.
func TestAHospitalThatComputesSlowlyIsInEverySum(t *testing.T) {
	long.SkipIfShort(t)

	keys := paillierKeys(t, 4)
	study := plan{Rounds: 1, Scheme: protocol.SchemePaillier, Tick: 100 * time.Millisecond, Deadlines: defaultDeadlines}
	for online, want := range map[int]int32{4: 2, 3: 0} {
		virtually(t, 4, study, func(t *testing.T, f *federation) {
			var abandoned atomic.Int32
			f.Homes = f.Homes[:online]
			f.wait = 10 * time.Minute
			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := f.config(i)
				cfg.Paillier = keys[i]
				cfg.Progress = func(p Progress) {
					if p.Finished != nil && len(p.Finished.Included) != online {
						t.Errorf("round %d sums %v, want %d hospitals", p.Round, p.Finished.Included, online)
					}
				}
				if i == 0 {
					cfg.Hooks.Round = func(_ *protocol.Config, s protocol.Scheme) protocol.Scheme {
						return slowPaillier{s.(*scheme.Paillier), &abandoned}
					}
				}
				return f.run(ctx, cfg, i)
			})

			if got := abandoned.Load(); got != want {
				t.Errorf("among %d, %d partial decryptions were abandoned, want %d", online, got, want)
			}
		})
	}
}

// largePaillier takes as long as a large model does: 20 s for a partial decryption, and combines for the rest.
type largePaillier struct {
	*scheme.Paillier
	combines time.Duration
}

func (s largePaillier) Open(set protocol.Certified, seed protocol.Seed) (protocol.Body, error) {
	<-time.After(20 * time.Second)
	return s.Paillier.Open(set, seed)
}

func (s largePaillier) Combine(set protocol.Certified, openings []protocol.Post) (protocol.Vector, error) {
	<-time.After(s.combines)
	return s.Paillier.Combine(set, openings)
}

// Hospital 1 enters each round 15 s after the others, and the deadline commit is 10 s.
func TestAHospitalThatCombinesSlowlyIsInTheNextSum(t *testing.T) {
	long.SkipIfShort(t)

	keys := paillierKeys(t, 4)
	study := plan{Rounds: 1, Scheme: protocol.SchemePaillier, Tick: 100 * time.Millisecond, Deadlines: defaultDeadlines}
	virtually(t, 4, study, func(t *testing.T, f *federation) {
		f.wait = 10 * time.Minute
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Paillier = keys[i]
			cfg.Linger = time.Minute
			cfg.Hooks.Round = func(_ *protocol.Config, s protocol.Scheme) protocol.Scheme {
				return largePaillier{s.(*scheme.Paillier), []time.Duration{15 * time.Second, 0, 0, 0}[i]}
			}
			cfg.Progress = func(p Progress) {
				if p.Finished != nil && len(p.Finished.Included) != 4 {
					t.Errorf("round %d sums %v, want all four", p.Round, p.Finished.Included)
				}
			}
			return f.run(ctx, cfg, i)
		})
	})
}
