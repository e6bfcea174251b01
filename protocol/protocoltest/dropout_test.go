package protocoltest

import (
	"fmt"
	"testing"

	"consilium/internal/test/long"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

var shamirPhases, _ = scheme.Phases(protocol.SchemeShamir)

func TestEqualSeedsEqualTraces(t *testing.T) {
	run := func(seed uint64) Result {
		opt := options(4, 0, 1, seed)
		opt.Rounds = 2
		opt.RandomFaults = 0.5
		return mustRun(t, opt)
	}
	for seed := range uint64(20) {
		a, b := run(seed), run(seed)
		if fmt.Sprint(a) != fmt.Sprint(b) {
			t.Fatalf("seed %d gave two runs:\n%+v\n%+v", seed, a, b)
		}
	}
	if run(1).Trace == run(2).Trace {
		t.Fatal("two seeds gave one trace")
	}
}

func TestLiesAreRefused(t *testing.T) {
	opt := options(4, 0, 1, 1)
	opt.Faults = []Fault{{Kind: Equivocate, Name: "1", Party: 1, Round: 1, Phase: protocol.Deal}}
	if _, err := Run(opt); err == nil {
		t.Fatal("a lie was simulated against an agreement that stands crashes only")
	}
}

// dropping returns faults that kill count hospitals in a phase of round 1. The seed chooses the hospitals.
func dropping(n, count int, phase protocol.Phase, seed uint64) []Fault {
	var faults []Fault
	for _, i := range newRandom(seed, 77).Perm(n)[:count] {
		faults = append(faults, Fault{
			Kind:  Kill,
			Name:  fmt.Sprint(i + 1),
			Party: protocol.Party(i + 1),
			Round: 1,
			Phase: phase,
		})
	}
	return faults
}

// With this seed a quorum had prevoted when all hospitals restarted. The value on which others were locked was never proposed
// again, and the round hung.
func TestValidValueSurvivesRestarts(t *testing.T) {
	opt := options(4, 0, 1, 15)
	opt.RandomFaults = 0.5
	opt.RestartAfter = 605
	opt.CrashAt = map[protocol.Party]int{1: 37, 2: 38, 3: 39, 4: 40}
	if res := mustRun(t, opt); res.Hung || res.Wrong || res.Split {
		t.Fatalf("%+v", res)
	}
}

// Two of four hospitals finish a round, and all crash before the other two learn of it. Only the disks of the first two still
// have the round. The others finish it from these.
func TestWhatWasPostedOutlivesTheRound(t *testing.T) {
	takes := long.Some(t, 7)
	for crash := 36; crash <= 40; crash++ {
		for seed := range uint64(30) {
			if !takes() {
				continue
			}
			opt := options(4, 0, 1, seed)
			opt.Rounds = 2
			opt.RestartAfter = 605
			opt.CrashAt = map[protocol.Party]int{1: crash, 2: crash, 3: crash + int(seed%3), 4: crash + int(seed%5)}
			opt.RandomFaults = 0.3
			if res := mustRun(t, opt); res.Hung || res.Wrong || res.Split {
				t.Fatalf("crash at %d, seed %d: %+v", crash, seed, res)
			}
		}
	}
}

// A round needs all five hospitals, and one dies at every point at which it saves something, so also while its content is being
// fetched. The round is completed or repeated, and never waits for the deadline stall.
func TestImpatientRoundDoesNotWaitForTheDead(t *testing.T) {
	long.SkipIfShort(t)

	const n, stall = 5, 1000 // ticks
	takes := long.Some(t, 3)
	for seed := range long.Seeds(t, 1, 2) {
		for at := 1; at <= savePoints(n); at++ {
			if !takes() {
				continue
			}
			for name, opt := range map[string]Options{
				"shamir":    options(n, 0, 2, seed+uint64(at)),
				"masked":    maskedOptions(n, 0, 2, seed+uint64(at)),
				"copies":    slicedOptions(n, 0, 2, seed+uint64(at)),
				"add first": addFirstOptions(n, seed+uint64(at)),
			} {
				opt.Values = 5000
				opt.Coarse = true
				opt.Stall = stall
				opt.impatient = true
				opt.CrashAt = map[protocol.Party]int{protocol.Party(1 + opt.Seed%n): at}
				opt.RestartAfter = -1

				if res := mustComplete(t, opt); res.Unopened > 1 || res.Virtual >= stall*tickEvery {
					t.Errorf("%s, seed %d, crash %v: %d retries in %d ms", name, opt.Seed, opt.CrashAt, res.Unopened, res.Virtual)
				}
			}
		}
	}
}
