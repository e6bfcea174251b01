package protocoltest

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/protocol"
)

// These runs hung until the protocol heeded second answers, and complaints that a liar sends to some hospitals only.
func TestShamirLiarsThatHung(t *testing.T) {
	for _, c := range []struct {
		f      int
		values int
		seed   uint64
		faults []Fault
	}{
		{1, 6000, 13, []Fault{lieOf(Equivocate, 2, protocol.Describe)}},
		{1, 6000, 13, []Fault{lieOf(Equivocate, 2, protocol.Deal)}},
		{1, 6000, 14, []Fault{lieOf(Equivocate, 3, protocol.Check)}},
		{2, 3, 21, []Fault{lieOf(Equivocate, 11, protocol.Agree), lieOf(Equivocate, 2, protocol.Commit)}},
	} {
		opt := shamirLiars(c.f, 0, c.seed)
		opt.Values = c.values
		opt.Faults = c.faults
		mustStand(t, opt)
	}
}

// A liar complains about a dealer to the others, but not to the dealer. That keeps the dealer out of no sum: the others ask it,
// and wait for its answer. In these runs they once did not.
func TestAComplaintThatItsDealerDoesNotHear(t *testing.T) {
	long.SkipIfShort(t)

	check := func(seed uint64) {
		opt := options(6, 1, 0, seed)
		opt.Scheme = protocol.SchemeShamir
		opt.Modulus = 64
		opt.Values = 8
		opt.Faults = []Fault{lieOf(Equivocate, 2, protocol.Describe)}
		if res := mustRun(t, opt); !res.Completed || res.LeftOut {
			t.Errorf("seed %d: %+v", seed, res)
		}
	}
	for _, seed := range []uint64{2745, 3441, 3480, 3944} {
		check(seed)
	}
	for seed := range long.Search(t, 40) {
		check(seed)
	}
}

// A round that cannot agree on a set ends without a result at any hospital, and its step is retried. Here one of three hospitals
// is gone before it dealt, for good or until a later round. When all are present, a deadline that passes too early ends no round
// that has a set to agree on.
func TestStalledRounds(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 11)
	for seed := range uint64(20) {
		if !takes() {
			continue
		}
		opt := options(3, 0, 1, seed)
		opt.Coarse = true
		opt.Stall = 100
		opt.Faults = dropping(3, 1, protocol.Commit, seed)
		res := mustRun(t, opt)
		if res.Completed || res.Hung || res.Split || len(res.Included) > 0 || res.Unopened == 0 {
			t.Errorf("seed %d: %+v", seed, res)
		}
		for i := range opt.Faults {
			opt.Faults[i].For = 2
		}
		opt.Rounds = 2
		if res = mustRun(t, opt); !res.Completed || res.Split || res.Wrong || len(res.Included) < 2 || res.Unopened == 0 {
			t.Errorf("seed %d, and back: %+v", seed, res)
		}
		for _, stall := range []uint32{1, 20, 60} {
			opt = shamirLiars(1, 0, seed)
			opt.Stall = stall
			opt.RandomFaults = 0.2
			opt.Faults = []Fault{lieOf(Equivocate, 2, shamirPhases[seed%8])}
			if res := mustRun(t, opt); res.Hung || res.Split || res.Wrong || res.Slandered || res.Unproved {
				t.Errorf("seed %d, deadline %d: %+v", seed, stall, res)
			}
		}
	}
}
