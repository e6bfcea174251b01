package protocoltest

import (
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

func paillierOptions(t *testing.T, n int, seed uint64) Options {
	t.Helper()
	opt := options(n, 0, protocol.MostDropouts(n, 0), seed)
	keys, err := TestKeys(512, opt.Thresholds)
	require.NoError(t, err)
	opt.Scheme = protocol.SchemePaillier
	opt.Coarse = true
	opt.Key = func(self protocol.Party) *scheme.PaillierKey { return keys[self] }
	return opt
}

// Rounds on ciphertexts survive the same dropouts as rounds on shares.
func TestPaillierDropoutsInEveryPhase(t *testing.T) {
	long.SkipIfShort(t)

	for _, n := range []int{3, 4, 5} {
		for _, phase := range shamirPhases {
			dropOut(t, paillierOptions(t, n, uint64(phase)), phase)
		}
	}
}

func TestPaillierRandomFaults(t *testing.T) {
	takes := long.Some(t, 5)
	for seed := range uint64(30) {
		if !takes() {
			continue
		}
		opt := paillierOptions(t, 4, seed)
		opt.RandomFaults = 0.3
		if res := mustRun(t, opt); res.Wrong || res.Split || res.Hung || len(res.Named) > 0 {
			t.Fatalf("seed %d: %+v", seed, res)
		}
	}
}

// At most 16 hospitals hold keys. The number of contributors has no limit.
func TestPaillierContributorsWithoutShares(t *testing.T) {
	long.SkipIfShort(t)

	opt := paillierOptions(t, 18, 1)
	if _, err := scheme.New(18, protocol.Description{
		Scheme:     protocol.SchemePaillier,
		Length:     1,
		Limit:      1,
		Thresholds: opt.Thresholds,
		Key:        opt.Key(18).Digest(),
	}, opt.Key(18)); err == nil {
		t.Fatal("18 hospitals with 16 key holders do not stand 8 dropouts: all 8 may be holders")
	}
	opt.Thresholds.Dropouts = 7
	opt.Faults = dropping(18, 7, protocol.Open, 1)
	res := mustRun(t, opt)
	if !res.Completed || res.Wrong || res.Split || !slices.Contains(res.Included, protocol.AllOf(18)) {
		t.Fatalf("%+v", res)
	}
}
