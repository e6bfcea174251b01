package rounds

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/nodetest"
	"consilium/node/study"
	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// falsifier contributes what no sum of honest updates has in it. It notes what it
// added, and the sum that it saw.
type falsifier struct {
	protocol.Scheme
	d     protocol.Description
	added *protocol.Vector
	sum   *protocol.Vector
}

func (s falsifier) Deal(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	if paillier, ok := s.Scheme.(*scheme.Paillier); ok {
		return scheme.SpoiledDeal(paillier, update, seed)
	}
	*s.added = protocol.FalseUpdate(update, s.d)
	return s.Scheme.Deal(*s.added, seed)
}

func (s falsifier) Mask(joined protocol.Certified, update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	return s.Scheme.Mask(joined, protocol.FalseUpdate(update, s.d), seed)
}

func (s falsifier) Combine(set protocol.Certified, openings []protocol.Post) (protocol.Vector, error) {
	sum, err := s.Scheme.Combine(set, openings)
	*s.sum = slices.Clone(sum)
	return sum, err
}

// falsify is the hook of a hospital that contributes a false update in one round.
func falsify(round uint64) func(*protocol.Config, protocol.Scheme) protocol.Scheme {
	return func(cfg *protocol.Config, scheme protocol.Scheme) protocol.Scheme {
		if cfg.Description.Round != round {
			return scheme
		}
		return falsifier{scheme, cfg.Description, new(protocol.Vector), new(protocol.Vector)}
	}
}

// allEnd runs every hospital, and demands that the study ends before its end in this
// round, at all of them alike, and that nobody begins another.
func (f *federation) allEnd(round uint64, life func(ctx context.Context, cfg setup, i int) ([]byte, error)) *node.AbortedError {
	f.t.Helper()
	ends := make([]*node.AbortedError, len(f.Homes))
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		cfg.Linger = 10 * time.Second
		cfg.Logger = slog.New(slog.DiscardHandler)
		cfg.Hooks.BeforeRound = func(_ context.Context, begun uint64) error {
			if begun > round {
				f.t.Errorf("hospital %d begins round %d", i+1, begun)
			}
			return nil
		}
		state, err := life(ctx, cfg, i)
		if ends[i] = new(node.AbortedError); !errors.As(err, &ends[i]) {
			f.t.Errorf("hospital %d: the study did not end before its end: %v", i+1, err)
		}
		return state, nil
	})
	for i, end := range ends {
		if end.Round != round || !slices.Equal(end.Included, ends[0].Included) || end.FalseUpdate != ends[0].FalseUpdate {
			f.t.Errorf("hospital %d says: %v; hospital 1: %v", i+1, end, ends[0])
		}
		if keys, _ := filepath.Glob(filepath.Join(f.Homes[i], "studies", "*", "round-*.key")); len(keys) > 0 {
			f.t.Errorf("hospital %d keeps %v", i+1, keys)
		}
	}
	return ends[0]
}

// testKeys returns each hospital's share of a published key, or nil for a scheme that needs none. With 0 bits it is a dealt
// key of 2048 bits, and otherwise one that its holders have made together.
func testKeys(t *testing.T, name string, bits int, thresholds protocol.Thresholds) []*scheme.PaillierKey {
	t.Helper()
	keys := make([]*scheme.PaillierKey, thresholds.Parties)
	if name != protocol.SchemePaillier {
		return keys
	}

	share := testkey.Joint
	if bits == 0 {
		share = testkey.Deal
		bits = 2048
	}
	public, shares, err := share(bits, scheme.Holders(thresholds), scheme.HolderThreshold(thresholds))
	require.NoError(t, err)
	for i := range keys {
		keys[i], err = scheme.NewPaillierKey(public, shares[i])
		require.NoError(t, err)
	}
	return keys
}

// A false update ends the study at all hospitals, by a sentence that says whose
// updates were in the sum; also at one that crashes when it is about to say what it
// saw, and comes back. Started again, all say the same and begin nothing.
func TestFalseUpdateEndsTheStudy(t *testing.T) {
	long.SkipIfShort(t)

	type round struct {
		scheme string
		liars  int
		round  uint64
	}
	for _, c := range nodetest.Sample(t,
		round{protocol.SchemeMasked, 1, 2}, round{protocol.SchemeMasked, 0, 0}, round{protocol.SchemeShamir, 0, 2},
		round{protocol.SchemePaillier, 0, 1}, round{protocol.SchemePaillier, 1, 3},
	) {
		t.Run(c.scheme+", f = "+string(rune('0'+c.liars)), func(t *testing.T) {
			f := newFederationOf(t, 4, c.liars, study.Study{
				Rounds:       2,
				TestFraction: new(study.DefaultTestFraction),
				Scheme:       c.scheme,
				Trainer:      "fedsgd",
			})
			keys := testKeys(t, c.scheme, 0, f.Roster.Thresholds())
			first := f.allEnd(c.round, func(ctx context.Context, cfg setup, i int) ([]byte, error) {
				cfg.Paillier = keys[i]
				switch i {
				case 1:
					crashing := cfg
					crashing.Hooks.BeforePhase = crashAt(c.round, protocol.Combine)
					if state, err := f.run(ctx, crashing, i); !errors.Is(err, errCrash) {
						return state, err
					}
				case 3:
					cfg.Hooks.Round = falsify(c.round)
				}
				return f.run(ctx, cfg, i)
			})
			if text := first.Error(); !first.FalseUpdate || !strings.Contains(text, "h4") || !strings.Contains(text, "talk to each other") {
				t.Errorf("it says: %s", text)
			}
			again := f.allEnd(c.round, func(ctx context.Context, cfg setup, i int) ([]byte, error) {
				cfg.Paillier = keys[i]
				return f.run(ctx, cfg, i)
			})
			if again.Error() != first.Error() {
				t.Errorf("after a restart it says: %v; before: %v", again, first)
			}
		})
	}
}

// A hospital that comes when the others have ended the study, two rounds later, ends it
// as they did.
func TestLateHospitalLearnsOfTheEnd(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newFederation(t, 4, study.Study{Rounds: 4, Trainer: "fedsgd", Scheme: protocol.SchemeShamir})
	over := make(chan struct{})
	end := f.allEnd(2, func(ctx context.Context, cfg setup, i int) ([]byte, error) {
		switch i {
		case 0:
			cfg.Progress = func(p Progress) {
				if p.Ended != nil {
					close(over)
				}
			}
		case 2:
			select {
			case <-over:
			case <-ctx.Done():
			}
		case 3:
			cfg.Hooks.Round = falsify(2)
		}
		return f.run(ctx, cfg, i)
	})
	if !slices.Equal(end.Included, []string{"h1", "h2", "h4"}) {
		t.Errorf("it says: %v", end)
	}
}

// useless is work that can do nothing with its sum, though nobody was false.
type useless struct{ StudyWork }

func (useless) Apply([]byte, protocol.Vector, []protocol.Party) ([]byte, error) {
	return nil, model.ErrNoRows
}

// A sum that honest hospitals come to and that is of no use ends the study, too, by
// its own reason.
func TestHonestFailureEndsTheStudy(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 4, study.Study{})
	for i := range f.work {
		f.work[i] = useless{f.work[i]}
	}
	end := f.allEnd(0, f.run)
	if text := end.Error(); end.FalseUpdate || !strings.Contains(text, model.ErrNoRows.Error()) || strings.Contains(text, "talk") {
		t.Errorf("it says: %s", text)
	}
}

// watched notes the update that a hospital deals.
type watched struct {
	protocol.Scheme
	update *protocol.Vector
}

func (w watched) Deal(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	*w.update = slices.Clone(update)
	return w.Scheme.Deal(update, seed)
}

// One hospital of a federation as it is by default (n = 4, f = 0, shamir) spoils a
// round by a false update. If the next began at the same model it would lead that, and
// propose a set without its victim: the difference of the two sums is the victim's
// exact update. There is no next round.
func TestNobodyReadsAnUpdateOffTheNextSum(t *testing.T) {
	long.SkipIfShort(t)

	const liar, victim, spoils, leads = 4, 3, 2, 3 // hospital 4 leads round 3
	f := newFederation(t, 4, study.Study{Rounds: 4, Trainer: "fedsgd", Scheme: protocol.SchemeShamir})
	signer := identity.NewSigner(f.Identities[liar-1], f.Roster.Keys())
	d := protocol.Description{Federation: f.Roster.Federation, Epoch: f.Roster.Epoch, Thresholds: f.Roster.Thresholds()}
	var truth, added, sum, own protocol.Vector
	var next atomic.Pointer[protocol.Vector] // of the round after: whoever has the openings, which go to all, has this sum
	end := f.allEnd(spoils, func(ctx context.Context, cfg setup, i int) ([]byte, error) {
		cfg.Progress = func(p Progress) {
			if p.Finished != nil && p.Finished.Round == leads {
				next.Store(&p.Finished.Sum)
			}
		}
		cfg.Hooks.Round = func(c *protocol.Config, s protocol.Scheme) protocol.Scheme {
			switch at := c.Description.Round; {
			case i+1 == victim && at == spoils:
				return watched{s, &truth}
			case i+1 == liar && at == spoils:
				return falsifier{s, c.Description, &added, &sum}
			case i+1 == liar && at == leads:
				return watched{s, &own}
			}
			return s
		}
		if i+1 == liar {
			cfg.Hooks.Outgoing = func(data []byte) [][]byte {
				m, err := protocol.DecodeMessage(data)
				if err != nil || m.Round != leads || m.Slot.Phase != protocol.Agree {
					return [][]byte{data}
				}
				if m.Slot.Step != 0 {
					return nil
				}
				other, _ := protocol.Forge(m, d, signer, 3+4*(victim-1), protocol.Hash{}) // without the victim
				return [][]byte{other.Encode()}
			}
		}
		return f.run(ctx, cfg, i)
	})
	t.Log(end)
	if len(sum) == 0 || len(truth) == 0 {
		t.Fatal("the liar did not see the spoiled sum: the test shows nothing")
	}
	again := next.Load()
	if again == nil {
		return
	}
	read := make(protocol.Vector, len(truth))
	for i := range read {
		read[i] = (sum[i] - added[i]) - ((*again)[i] - own[i])
	}
	t.Errorf("a sum was opened after the spoiled one; hospital %d computes of hospital %d:\n%v, which is\n%v", liar, victim, read, truth)
}
