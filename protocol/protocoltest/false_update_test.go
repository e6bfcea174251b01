package protocoltest

import (
	"fmt"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// mustEndSpoiled runs once. It demands that a false update ends the study at all hospitals alike, in the first round that has it
// in the sum.
func mustEndSpoiled(t *testing.T, opt Options) Result {
	t.Helper()
	res := mustRun(t, opt)
	if res.Aborted != SpoiledSum || res.Completed || res.Hung || res.Wrong || res.Split || res.Slandered || res.Unproved {
		t.Errorf("n %d, f %d, seed %d, %v: %+v", opt.Thresholds.Parties, opt.Thresholds.Liars, opt.Seed, opt.Faults, res)
	}
	return res
}

// A false update is one beyond what any hospital can add, or one that overflows its place in the plaintext. It ends the study
// with every scheme, whether liars are tolerated or not. The study ends alike everywhere, no hospital is named, and no later sum
// opens.
func TestFalseUpdateEndsTheStudy(t *testing.T) {
	takes := long.Some(t, 5)
	keys := make([][]*scheme.PaillierKey, 2)
	for liars := range keys {
		var err error
		keys[liars], err = TestKeys(512, protocol.Thresholds{Parties: 4, Liars: liars})
		require.NoError(t, err)
	}
	for name, base := range map[string]Options{
		"shamir": options(4, 0, 1, 0), "shamir, f = 1": shamirLiars(1, 0, 0),
		"masked": maskedOptions(4, 0, 1, 0), "masked, f = 1": maskedOptions(4, 1, 0, 0), "masked, 64 bits": maskedOptions(4, 1, 0, 1),
		"sliced":    slicedOptions(4, 1, 0, 0),
		"stand-ins": liarOptions(4, 1, 0, 0), "paillier": liarOptions(4, 0, 0, 0), "paillier, f = 1": liarOptions(4, 1, 0, 0),
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(12) {
				if !takes() {
					continue
				}
				opt := base
				opt.Seed = seed
				opt.Rounds = 3
				if name == "paillier" || name == "paillier, f = 1" {
					opt.Key = func(self protocol.Party) *scheme.PaillierKey { return keys[opt.Thresholds.Liars][self] }
					if seed > 3 {
						break
					}
				}
				opt.Withhold = func(_, _, _ protocol.Party, _ int) bool { return false } // or it would not be in the set
				lie := lieOf(FalseUpdate, 1+int(seed)%opt.Thresholds.Parties, protocol.Deal)
				lie.Round = 1 + seed%3
				opt.Faults = []Fault{lie}
				if res := mustEndSpoiled(t, opt); len(res.Named) > 0 || len(res.Included) != int(lie.Round) {
					t.Errorf("seed %d: %s, and it came to %+v", seed, lie, res)
				}
			}
		})
	}
}

// One hospital crashes after each record that it saves in the spoiled round. It restarts before or after the others have ended,
// and ends as they do.
func TestFalseUpdateAndARestart(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 19)
	for name, base := range map[string]Options{"shamir": options(4, 0, 1, 0), "masked": maskedOptions(4, 0, 1, 0),
		"masked, f = 1": maskedOptions(7, 1, 1, 0)} {
		for record := 1; record <= 60; record++ {
			for _, delay := range []int64{1, 3000} {
				if !takes() {
					continue
				}
				opt := base
				opt.Seed = uint64(record)
				opt.Rounds = 2
				opt.RestartAfter = delay
				opt.Faults = []Fault{lieOf(FalseUpdate, 2, protocol.Deal)}
				opt.CrashAt = map[protocol.Party]int{3: record}
				t.Run(fmt.Sprintf("%s/%d/%d", name, record, delay), func(t *testing.T) { mustEndSpoiled(t, opt) })
			}
		}
	}
}

// A liar that reports another outcome of a spoiled round changes nothing.
func TestLiesAboutSpoiledSums(t *testing.T) {
	takes := long.Some(t, 5)
	named := 0
	for seed := range uint64(30) {
		if !takes() {
			continue
		}
		opt := liarOptions(7, 2, 0, seed)
		opt.Rounds = 2
		opt.Faults = []Fault{lieOf(FalseUpdate, 1+int(seed)%7, protocol.Deal), lieOf(Equivocate, 1+int(seed+3)%7, protocol.Combine)}
		named += len(mustEndSpoiled(t, opt).Named)
	}
	t.Logf("%d named", named)
}
