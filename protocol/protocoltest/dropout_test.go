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
		opt.Rounds, opt.RandomFaults = 2, 0.5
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
	opt.RandomFaults, opt.RestartAfter = 0.5, 605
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
			opt.Rounds, opt.RestartAfter = 2, 605
			opt.CrashAt = map[protocol.Party]int{1: crash, 2: crash, 3: crash + int(seed%3), 4: crash + int(seed%5)}
			opt.RandomFaults = 0.3
			if res := mustRun(t, opt); res.Hung || res.Wrong || res.Split {
				t.Fatalf("crash at %d, seed %d: %+v", crash, seed, res)
			}
		}
	}
}
