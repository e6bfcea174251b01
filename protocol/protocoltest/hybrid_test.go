package protocoltest

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// withHybridKeys gives a run real hybrid encryption, under a key of 512 bits.
func withHybridKeys(t *testing.T, opt Options) Options {
	t.Helper()
	keys, err := TestKeys(512, opt.Thresholds)
	require.NoError(t, err)
	opt.Scheme = protocol.SchemePaillier
	opt.Hybrid = true
	opt.Key = func(self protocol.Party) *scheme.PaillierKey { return keys[self] }
	return opt
}

// Every fault in every phase ends as it does under plain Paillier.
func TestHybridMatrix(t *testing.T) {
	long.SkipIfShort(t)

	cells, err := Matrix{}.Cells([]string{protocol.SchemePaillier}, Kinds())
	require.NoError(t, err)
	takes := long.Some(t, 47)
	for i, c := range cells {
		if !takes() && c.Kind != FalseUpdate {
			continue
		}

		opt := Matrix{}.Options(c, uint64(i))
		opt.Wraps = i%3 == 0 && c.Kind != FalseUpdate
		opt = withHybridKeys(t, opt)
		got := mustRun(t, opt)
		opt.Hybrid = false
		plain := mustRun(t, opt)

		if got.Wrong || got.Split || got.Hung || got.Slandered || got.Unproved || got.Copied || c.Lie() && got.LeftOut {
			t.Errorf("%+v breaks an invariant: %+v", c, got)
		}

		// Whether other lies come to light depends on the timing, and a hybrid deal is too large to travel in its message.
		provable := c.Kind == WrongShare || c.Kind == WrongOpen || c.Kind == BadProof
		if got.Completed != plain.Completed || got.Aborted != plain.Aborted || provable && !slices.Equal(got.Named, plain.Named) {
			t.Errorf("%+v: got %+v, and with plain Paillier %+v", c, got, plain)
		}
	}
}

// A hospital restarts after each record of its log in turn, and must derive the same deal and the same opening again.
func TestHybridRestartAtEveryRecord(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 17)
	for record := 1; record <= 34; record++ {
		if !takes() {
			continue
		}

		opt := withHybridKeys(t, options(4, 0, 0, uint64(record))) // with c = 0 the round waits for the restart
		opt.CrashAt = map[protocol.Party]int{3: record}
		opt.RestartAfter = 50
		res := mustRun(t, opt)
		if !res.Completed || res.Wrong || res.Split || len(res.Named) > 0 || res.Included[0] != protocol.AllOf(4) {
			t.Errorf("a restart after record %d: %+v", record, res)
		}
	}
}

// abstaining is one round of values up to a limit, in which a hospital has no update.
type abstaining struct {
	values int
	limit  int64
	helper protocol.Party
}

func (abstaining) Last() uint64                { return 0 }
func (abstaining) Over(round uint64) bool      { return round > 0 }
func (a abstaining) Shape(uint64) (int, int64) { return a.values, a.limit }

func (a abstaining) Update(p protocol.Party, _ uint64) (protocol.Vector, error) {
	if p == a.helper {
		return nil, nil
	}
	update := make(protocol.Vector, a.values)
	for i := range update {
		update[i] = []int64{a.limit, -a.limit, a.limit / int64(p)}[i%3]
	}
	return update, nil
}

func TestHybridFederations(t *testing.T) {
	long.SkipIfShort(t)

	for name, c := range map[string]struct {
		thresholds protocol.Thresholds
		limit      int64
		slow       bool
	}{
		"wide words":                    {protocol.Thresholds{Parties: 4}, 1 << 57, false},
		"a strict quorum for colluders": {protocol.Thresholds{Parties: 6, Dropouts: 1}.WithStrictQuorum(2), 1 << 20, true},
		"more members than holders":     {protocol.Thresholds{Parties: 18, Dropouts: 7}, math.MaxInt32 / 18, true},
	} {
		t.Run(name, func(t *testing.T) {
			if c.slow {
				long.SkipUnlessLong(t)
			}

			opt := withHybridKeys(t, Options{Thresholds: c.thresholds, Seed: 1, Work: abstaining{protocol.MinHybridLength, c.limit, 2}})
			res := mustRun(t, opt)
			want := protocol.AllOf(c.thresholds.Parties).Minus(protocol.NewSet(2))
			if !res.Completed || res.Wrong || res.Split || len(res.Included) != 1 || res.Included[0] != want {
				t.Errorf("got %+v, want the sum of %v", res, want)
			}
		})
	}
}

func TestStandInHasTheSizesOfHybridDeals(t *testing.T) {
	long.SkipIfShort(t)

	thresholds := protocol.Thresholds{Parties: 5}
	keys, err := TestKeys(standInBits, thresholds)
	require.NoError(t, err)
	for _, length := range []uint64{1, 100_000, 20_000_000} {
		for _, limit := range []uint64{1, math.MaxInt32 / 5, math.MaxInt32, 1 << 50} {
			d := protocol.Description{
				Scheme:     protocol.SchemePaillier,
				Hybrid:     true,
				Key:        keys[1].Digest(),
				Thresholds: thresholds,
				Length:     length,
				Limit:      limit,
			}
			genuine, err := honestScheme(1, d, keys[1])
			require.NoError(t, err)
			fake, err := honestScheme(1, d, nil)
			require.NoError(t, err)

			sizes := func(s protocol.Scheme) string { return fmt.Sprint(s.Shape(1), s.PartSize()) }
			if sizes(fake) != sizes(genuine) {
				t.Errorf("%d values up to ±%d: the stand-in has %s, want %s", length, limit, sizes(fake), sizes(genuine))
			}
		}
	}
}

// The updates are too long to fit the room of the key, and short ones stay plain.
func TestHybridStandIn(t *testing.T) {
	long.SkipIfShort(t)

	run := func(hybrid bool, values int, limit int64) Result {
		opt := options(4, 0, 1, 1)
		opt.Scheme = protocol.SchemePaillier
		opt.Hybrid = hybrid
		opt.Work = abstaining{values, limit, 0}
		res := mustRun(t, opt)
		if !res.Completed || res.Wrong || res.Split {
			t.Fatalf("%d values up to ±%d: %+v", values, limit, res)
		}
		return res
	}

	for _, limit := range []int64{math.MaxInt32 / 4, 1 << 57} {
		if hybrid, plain := run(true, 30_000, limit).Bytes, run(false, 30_000, limit).Bytes; hybrid >= plain {
			t.Errorf("values up to ±%d: %d bytes were posted, want fewer than the %d of plain Paillier", limit, hybrid, plain)
		}
	}
	if run(true, protocol.MinHybridLength-1, 1).Trace != run(false, protocol.MinHybridLength-1, 1).Trace {
		t.Error("a short update did not stay plain")
	}
}
