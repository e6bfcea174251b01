package protocoltest

import (
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// addFirstOptions returns sliced rounds that add before they open, with the most dropouts tolerated.
func addFirstOptions(n int, seed uint64) Options {
	opt := slicedOptions(n, 0, protocol.MostDropouts(n, 0), seed)
	opt.AddFirst = true
	opt.Coarse = true
	return opt
}

// onceFetched returns the bytes of masked updates that travel if each slice goes to one adder only.
func onceFetched(opt Options) int64 {
	return int64(opt.Thresholds.Parties-1) * int64(opt.Values*opt.Modulus/8+15)
}

func TestAddFirstNeedsNoCopies(t *testing.T) {
	for seed, n := range []int{3, 4, 4, 7, 10} {
		opt := addFirstOptions(n, uint64(seed))
		if res := mustComplete(t, opt); res.Fetched > onceFetched(opt) || res.Included[0].Len() != n {
			t.Errorf("%d hospitals fetched %d bytes, at most %d, for the sum of %v", n, res.Fetched, onceFetched(opt), res.Included)
		}
	}
}

// Hospitals that were offline from the start are no adders, so their absence costs no copies.
func TestAddFirstAmongThoseWhoJoined(t *testing.T) {
	opt := addFirstOptions(7, 1)
	for _, p := range []protocol.Party{2, 3, 4} {
		opt.Faults = append(opt.Faults, Fault{Kind: Kill, Party: p, Round: 1, Phase: protocol.Describe})
	}
	if res := mustComplete(t, opt); res.Fetched > onceFetched(opt) {
		t.Errorf("%d bytes of updates were fetched", res.Fetched)
	}
}

// Three hospitals of twelve die in the middle of a round, together or one after another. The survivors add again, and fetch
// no slice of an update twice except those of the dead adders.
func TestAddFirstAddsAgainAfterDropouts(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 23)
	for seed := range uint64(90) {
		if !takes() {
			continue
		}
		const n = 12
		opt := addFirstOptions(n, seed)
		opt.CrashAt = map[protocol.Party]int{}
		opt.RestartAfter = -1
		for i := range 3 { // a hospital has saved about 5n records when it masks, and n more with each step of an attempt
			opt.CrashAt[protocol.Party(1+(int(seed)+5*i)%n)] = 5*n + int(seed/3) + i*n*int(seed%3)
		}
		if res := mustComplete(t, opt); res.LeftOut || res.Unopened > 0 || res.Fetched > onceFetched(opt)*5/4 {
			t.Errorf("seed %d, crashes %v: fetched %d bytes, and %d without dropouts: %+v", seed, opt.CrashAt, res.Fetched, onceFetched(opt), res)
		}
	}
}

// One hospital dies for good before it masks, and another restarts at every save point of the attempt that follows.
func TestAddFirstSurvivesRestartsInALaterAttempt(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 11)
	for at := 20; at <= savePoints(5); at++ {
		for seed := range uint64(4) {
			if !takes() {
				continue
			}
			opt := addFirstOptions(5, seed+uint64(4*at))
			opt.Faults = []Fault{{Kind: Kill, Party: 5, Round: 1, Phase: protocol.Mask}}
			opt.CrashAt = map[protocol.Party]int{protocol.Party(1 + seed): at}
			opt.RestartAfter = []int64{50, 900}[at%2]
			if seed == 3 {
				opt.Blackout = protocol.AllOf(4)
			}
			res := mustComplete(t, opt)
			if t.Failed() {
				t.Fatalf("crash %v: %+v", opt.CrashAt, res)
			}
		}
	}
}

// A hospital deviates from the phase mask on, while a dropout makes the others add again.
func TestLaterAttemptWithstandsADeviatingHospital(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 17)
	for seed := range uint64(150) {
		if takes() {
			opt := addFirstOptions(5+int(seed%3), seed)
			opt.Faults = []Fault{
				lieOf([]string{Malformed, Malformed, LeaveOut}[seed/3%3], 1+int(seed%4), protocol.Mask),
				{Kind: Kill, Party: 5, Round: 1, Phase: protocol.Mask},
			}
			mustStand(t, opt)
		}
	}
}

// savePoints exceeds the records that a hospital saves in an undisturbed round.
func savePoints(n int) int { return 14*n + 8 }

// c hospitals die for good, at every point at which one of them saves something: before and after they mask, add, attest the masked
// sum, vote and open. The others open one set and finish with its sum.
func TestAddFirstSurvivesDropoutsAtEveryStep(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 11)
	for _, n := range []int{4, 5, 7} {
		for at := 1; at <= savePoints(n); at++ {
			for seed := uint64(at); seed < uint64(at+6); seed++ {
				if !takes() {
					continue
				}
				opt := addFirstOptions(n, seed)
				opt.CrashAt = map[protocol.Party]int{}
				opt.RestartAfter = -1
				for i := range opt.Thresholds.Dropouts {
					opt.CrashAt[protocol.Party(1+(int(seed)+i*(1+int(seed%2)))%n)] = at + i*int(seed%3)
				}
				res := mustComplete(t, opt)
				if t.Failed() {
					t.Fatalf("crashes %v: %+v", opt.CrashAt, res)
				}
			}
		}
	}
}

// One hospital or all restart at every save point, and lose the masked updates that they had in memory.
func TestAddFirstSurvivesRestartsAtEveryStep(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 7)
	for at := 1; at <= savePoints(4); at++ {
		for seed := range uint64(8) {
			if !takes() {
				continue
			}
			opt := addFirstOptions(4, seed+uint64(8*at))
			opt.CrashAt = map[protocol.Party]int{protocol.Party(1 + seed%4): at}
			opt.RestartAfter = []int64{50, 900, 2500}[seed%3]
			if seed >= 4 {
				opt.Blackout = protocol.AllOf(4)
			}
			res := mustComplete(t, opt)
			if t.Failed() {
				t.Fatalf("crash %v: %+v", opt.CrashAt, res)
			}
		}
	}
}

// A wrong adder makes the round fall back to copies, which were in memory until then. One hospital or all restart at every save point.
func TestCopiesSurviveRestartsAfterAddingFirst(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 7)
	for at := 20; at <= savePoints(4)+20; at++ {
		for seed := range uint64(4) {
			if !takes() {
				continue
			}
			opt := addFirstOptions(4, seed+uint64(4*at))
			opt.wrongAdders.Add(protocol.Party(1 + at%4))
			opt.CrashAt = map[protocol.Party]int{protocol.Party(1 + seed): at}
			opt.RestartAfter = []int64{50, 900, 2500}[at%3]
			if seed%2 == 1 {
				opt.Blackout = protocol.AllOf(4)
			}
			res := mustComplete(t, opt)
			if t.Failed() {
				t.Fatalf("crash %v: %+v", opt.CrashAt, res)
			}
		}
	}
}

// The checksums expose a wrong slice of the masked sum. The round falls back to copies, and leaves nobody out.
func TestAddFirstDetectsAWrongAdder(t *testing.T) {
	for seed := range uint64(8) {
		opt := addFirstOptions(4+int(seed%2), seed)
		opt.wrongAdders.Add(protocol.Party(1 + seed%4))
		if res := mustComplete(t, opt); res.LeftOut || res.Fetched <= onceFetched(opt) {
			t.Errorf("seed %d: %+v", seed, res)
		}
	}
}

// A hospital posts corrupted and contradicting messages from the phase mask on, among them two roots for one slice.
func TestAddFirstWithstandsADeviatingHospital(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 9)
	for seed := range uint64(300) {
		if !takes() {
			continue
		}
		opt := addFirstOptions(4+int(seed%3), seed)
		opt.Faults = []Fault{lieOf([]string{Malformed, Malformed, LeaveOut}[seed/3%3], 1+int(seed%4), protocol.Mask)}
		mustStand(t, opt)
	}
}

// Delays let the masked sum and the fallback race each other. Only one of them may be opened.
func TestAddFirstRacesItsFallback(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 29)
	for seed := range uint64(400) {
		if !takes() {
			continue
		}
		opt := addFirstOptions(4+int(seed%4), seed)
		opt.Rounds = 2
		if seed/4%2 == 0 {
			opt.RandomFaults = 0.4
		} else {
			opt.Late = 0.2
			opt.LateBy = 2500
			opt.LatePhase = []protocol.Phase{protocol.Mask, protocol.Agree, protocol.Done}[seed%3]
		}
		mustComplete(t, opt)
	}
}

func TestAddFirstUnderEveryFault(t *testing.T) {
	long.SkipIfShort(t)

	m := Matrix{AddFirst: true}
	cells, err := m.Cells([]string{protocol.SchemeMasked}, Kinds())
	if err != nil {
		t.Fatal(err)
	}

	takes := long.Some(t, 37)
	for _, cell := range slices.DeleteFunc(cells, func(c Cell) bool { return m.Thresholds(c).Liars > 0 }) {
		for _, seed := range []uint64{8, 9, 10, 11, 12, 13, 14, 15, 56, 59, 125, 190} {
			if takes() {
				mustStand(t, m.Options(cell, seed))
			}
		}
	}
}

// Words at the limit overflow 32 bits, and every scheme returns the same sum modulo 2³².
func TestWordsWrapInEveryScheme(t *testing.T) {
	keys, err := TestKeys(512, protocol.Thresholds{Parties: 4, Dropouts: 1})
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier, "sliced"} {
		opt := options(4, 0, 1, 1)
		opt.Scheme = name
		switch name {
		case "sliced":
			opt = addFirstOptions(4, 2)
		case protocol.SchemePaillier:
			opt.Key = func(self protocol.Party) *scheme.PaillierKey { return keys[self] }
		}
		opt.Values = 40
		opt.Wraps = true
		mustComplete(t, opt)
	}
}
