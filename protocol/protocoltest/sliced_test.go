package protocoltest

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/protocol"
)

// slicedOptions returns options with as many slices as hospitals, each of one or two AES blocks.
func slicedOptions(n, f, c int, seed uint64) Options {
	opt := maskedOptions(n, f, c, seed)
	opt.Sliced = func(int, int64) bool { return true }
	opt.Values = 16*n/(opt.Modulus/8) - int(seed%3)
	return opt
}

// A hospital fetches only its slices from each of the others, and only the parts of the sum that it has not added up itself.
func TestSlicedTraffic(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 7)
	for seed := range uint64(20) {
		for _, c := range []struct{ n, f, c int }{{8, 0, 1}, {8, 1, 1}, {12, 1, 2}} {
			if !takes() {
				continue
			}
			opt := slicedOptions(c.n, c.f, c.c, seed)
			res := mustComplete(t, opt)
			vector := int64(opt.Values * opt.Modulus / 8)
			if most := int64(c.n-1) * int64(c.f+c.c+1) * (vector + 15); res.Fetched > most {
				t.Errorf("seed %d, %+v: %d bytes of masked updates were fetched, at most %d are needed", seed, c, res.Fetched, most)
			}
		}
	}
}

// Liars attest slices that they do not hold, and serve no hospital. In a committee with only one honest hospital, they keep their
// own posts from it, so that their word stands against its silence. They also add up wrongly.
func TestSlicedFalseHolders(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 31)
	for seed := range uint64(40) {
		for _, c := range []struct{ n, f, c int }{{4, 1, 0}, {7, 2, 0}, {8, 2, 0}, {8, 1, 1}, {9, 1, 2}} {
			if !takes() {
				continue
			}
			opt := slicedOptions(c.n, c.f, c.c, seed)
			var liars protocol.Set
			for i := range c.f { // neighbours, so that they are in the same committees
				p := 1 + (int(seed)+i)%c.n
				liars.Add(protocol.Party(p))
				opt.Faults = append(opt.Faults, lieOf(WrongOpen, p, protocol.Combine))
			}
			victim := protocol.Party(1 + (int(seed)+c.f)%c.n)
			theirs := (int(seed) + c.n - 1) % c.n // the slice whose order the liars begin, in round 1
			opt.FalseHolders = seed%2 == 0
			opt.Withhold = func(_, owner, from protocol.Party, chunk int) bool {
				if seed%3 == 0 {
					return !liars.Has(owner) || chunk == theirs
				}
				return !liars.Has(owner) || from == victim
			}
			res := mustStand(t, opt)
			if !protocol.AllOf(c.n).Minus(liars).Within(res.Included[0]) {
				t.Errorf("seed %d, %+v: an honest hospital is left out: %v without %v", seed, c, res.Included, liars)
			}
			if t.Failed() {
				return
			}
		}
	}
}

// A hospital that posts a wrong sum of a slice is named, with evidence that a third party can verify. The sum is right, even if f
// of them agree on a wrong one.
func TestSlicedWrongSumsAreNamed(t *testing.T) {
	takes := long.Some(t, 5)
	for seed := range uint64(20) {
		if !takes() {
			continue
		}
		opt := slicedOptions(7, 2, 0, seed)
		opt.Faults = []Fault{lieOf(WrongOpen, 1+int(seed)%7, protocol.Combine), lieOf(WrongOpen, 1+int(seed+1)%7, protocol.Combine)}
		kinds := map[protocol.EvidenceKind]protocol.Set{}
		opt.Evidence = func(e protocol.Evidence) {
			set := kinds[e.Kind]
			set.Add(e.Liar)
			kinds[e.Kind] = set
		}
		res := mustStand(t, opt)
		if kinds[protocol.WrongSum].Len() != 2 || len(kinds) > 2 {
			t.Errorf("seed %d: named %v for %v", seed, res.Named, kinds)
		}
		if t.Failed() {
			return
		}
	}
}
