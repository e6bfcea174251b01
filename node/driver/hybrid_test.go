package driver

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

func TestOnlyLongSumsAreHybrid(t *testing.T) {
	study := plan{Scheme: protocol.SchemePaillier}.description()
	for _, study.Hybrid = range []bool{false, true} {
		for length, isLong := range map[int]bool{1: false, protocol.MinHybridLength - 1: false, protocol.MinHybridLength: true} {
			d := study.Round(protocol.Thresholds{Parties: 4, Dropouts: 1}, Step{Length: length, Limit: 1}, 0).Description
			if want := study.Hybrid && isLong; d.Hybrid != want {
				t.Errorf("with the switch %v, a sum of %d values is hybrid: %v, want %v", study.Hybrid, length, d.Hybrid, want)
			}
		}
	}
}

// hybridCase is a federation that sums long vectors under hybrid encryption.
type hybridCase struct {
	thresholds protocol.Thresholds
	colluders  int
	keyBits    int // 0: 512
	work       numbers
}

// hybridFederation checks each round that its hospitals begin, and each sum that they reach.
type hybridFederation struct {
	*federation
	keys []*scheme.PaillierKey
	sums sync.Map // the hospitals in each round's sum
}

// run runs a test of the case in virtual time.
func (c hybridCase) run(t *testing.T, test func(t *testing.T, f *hybridFederation)) {
	t.Helper()
	public, shares, err := testkey.Deal(max(c.keyBits, 512), scheme.Holders(c.thresholds), scheme.HolderThreshold(c.thresholds))
	require.NoError(t, err)
	common, err := scheme.NewPaillierKey(public, nil)
	require.NoError(t, err)

	synctest.Test(t, func(t *testing.T) {
		study := plan{Scheme: protocol.SchemePaillier, Tick: 100 * time.Millisecond, Deadlines: defaultDeadlines}
		f := &hybridFederation{federation: newFederationWith(t, c.thresholds, study)}
		defer f.Simulate().Close()
		f.study.Hybrid = true
		if c.colluders > 0 {
			f.study.Thresholds = strictQuorum(c.colluders)
		}
		f.wait = 10 * time.Minute

		for i := range f.work {
			w := c.work
			w.party, w.rounds, w.length = i+1, max(w.rounds, 1), max(w.length, protocol.MinHybridLength)
			f.work[i] = w

			key := *common
			if i < len(shares) {
				key.Share = shares[i]
			}
			f.keys = append(f.keys, &key)
		}
		test(t, f)
	})
}

func (f *hybridFederation) config(i int) setup {
	cfg := f.federation.config(i)
	cfg.Paillier = f.keys[i]
	cfg.Hooks.Round = func(round *protocol.Config, s protocol.Scheme) protocol.Scheme {
		if !round.Description.Hybrid {
			f.t.Errorf("round %d is plain", round.Description.Round)
		}
		return s
	}
	cfg.Progress = func(p Progress) {
		if r := p.Finished; r != nil && r.Unopened == "" {
			f.sums.Store(r.Round, len(r.Included))
			if !slices.Equal(r.Sum, f.plainSum(r.Included)) {
				f.t.Errorf("hospital %d has a wrong sum of %v in round %d", i+1, r.Included, r.Round)
			}
		}
	}
	return cfg
}

func (f *hybridFederation) plainSum(included []protocol.Party) protocol.Vector {
	sum := make(protocol.Vector, f.work[0].(numbers).length)
	for _, p := range included {
		update, _ := f.work[p-1].Update(Attempt{}) // numbers cannot fail
		for i, x := range update {
			sum[i] += x
		}
	}
	return sum
}

func (f *hybridFederation) once(ctx context.Context, i int) ([]byte, error) {
	return f.run(ctx, f.config(i), i)
}

// expectSumOf checks how many hospitals are in the sum of round 0.
func (f *hybridFederation) expectSumOf(want int) {
	f.t.Helper()
	if got, _ := f.sums.Load(uint64(0)); got != want {
		f.t.Errorf("the sum has %v hospitals, want %d", got, want)
	}
}

var (
	threeHospitals = protocol.Thresholds{Parties: 3, Dropouts: 1}
	fourHospitals  = protocol.Thresholds{Parties: 4, Dropouts: 1}
)

// In each federation the last hospital is offline.
func TestHybridSumsAreExact(t *testing.T) {
	long.SkipIfShort(t)

	for name, c := range map[string]hybridCase{
		"wide values in several chunks": {thresholds: fourHospitals, work: numbers{length: 70_000}},
		"words that wrap":               {thresholds: fourHospitals, work: numbers{limit: math.MaxInt32, wraps: true}},
		"a Byzantine member tolerated":  {thresholds: protocol.Thresholds{Parties: 7, Liars: 1, Dropouts: 1}},
		"two colluders":                 {thresholds: protocol.Thresholds{Parties: 6, Dropouts: 2}, colluders: 2},
		"members without a key share":   {thresholds: protocol.Thresholds{Parties: 18, Dropouts: 7}},
		"3072 bits":                     {thresholds: fourHospitals, keyBits: 3072},
	} {
		t.Run(name, func(t *testing.T) {
			if c.thresholds.Parties > 16 {
				long.SkipUnlessLong(t)
			}
			c.run(t, func(t *testing.T, f *hybridFederation) {
				f.Homes = f.Homes[:len(f.Homes)-1]
				f.runAll(f.once)
				f.expectSumOf(len(f.Homes))
			})
		})
	}
}

// Among three every update is needed, so the restarted hospital has to serve the very ciphertexts to which it committed.
func TestAHybridRoundSurvivesARestartInEachPhase(t *testing.T) {
	long.SkipIfShort(t)

	for _, phase := range []protocol.Phase{
		protocol.Describe, protocol.Commit, protocol.Deal, protocol.Attest, protocol.Agree, protocol.Open, protocol.Combine,
	} {
		t.Run(phase.String(), func(t *testing.T) {
			hybridCase{thresholds: threeHospitals, work: numbers{length: 30_000}}.run(t, func(t *testing.T, f *hybridFederation) {
				f.runAll(func(ctx context.Context, i int) ([]byte, error) {
					if i == 1 {
						cfg := f.config(i)
						cfg.Hooks.BeforePhase = crashAt(0, phase)
						if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
							return nil, fmt.Errorf("it did not crash: %v", err)
						}
					}
					return f.once(ctx, i)
				})
				f.expectSumOf(3)
			})
		})
	}
}

// A second deal in the round would be evidence against the restored home.
func TestARestoredHomeRejoinsHybridRounds(t *testing.T) {
	long.SkipIfShort(t)

	for _, phase := range nodetest.Sample(t, protocol.Attest, protocol.Open, protocol.Deal) {
		hybridCase{thresholds: fourHospitals, work: numbers{rounds: 3}}.run(t, func(t *testing.T, f *hybridFederation) {
			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				if i == 1 {
					if err := loseDisk(ctx, f.federation, f.config(i), i, 1, phase); err != nil {
						return nil, err
					}
				}
				return f.once(ctx, i)
			})

			for _, home := range f.Homes {
				if evidence, _ := filepath.Glob(filepath.Join(home, "evidence", "*")); evidence != nil {
					t.Errorf("after a restore in phase %s there is evidence: %v", phase, evidence)
				}
			}
		})
	}
}

// probedScheme calls probe while it encrypts and while it decrypts.
type probedScheme struct {
	protocol.Scheme
	probe func(what string)
}

func (s probedScheme) Deal(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	s.probe("encrypts")
	return s.Scheme.Deal(update, seed)
}

func (s probedScheme) Combine(set protocol.Certified, openings []protocol.Post) (protocol.Vector, error) {
	s.probe("decrypts")
	return s.Scheme.Combine(set, openings)
}

func TestTheDriverAnswersWhileItEncryptsAndDecrypts(t *testing.T) {
	long.SkipIfShort(t)

	hybridCase{thresholds: threeHospitals}.run(t, func(t *testing.T, f *hybridFederation) {
		var n *Node
		var answered atomic.Int32
		probe := func(what string) {
			reply := make(chan protocol.Query, 1)
			select {
			case n.queries <- reply:
				answered.Add(1)
			case <-time.After(5 * time.Second):
				t.Errorf("the driver stands still while the hospital %s", what)
			}
		}

		f.runAll(func(ctx context.Context, i int) (_ []byte, err error) {
			if i > 0 {
				return f.once(ctx, i)
			}
			cfg := f.config(i)
			cfg.Hooks.Round = func(_ *protocol.Config, s protocol.Scheme) protocol.Scheme { return probedScheme{s, probe} }
			if n, err = f.start(cfg, i); err != nil {
				return nil, err
			}
			defer n.hospital.Close()
			return n.Run(ctx)
		})

		if got := answered.Load(); got < 2 {
			t.Errorf("the driver has answered %d probes, want one for each direction", got)
		}
	})
}
