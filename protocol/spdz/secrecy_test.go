package spdz

import (
	"bytes"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/sharing/wide"
)

// streamsOf returns the next bytes of every secret stream of a party.
func streamsOf(e *Engine) (all []byte) {
	streams := []*wide.Expander{e.private}
	for _, k := range e.ownSets {
		streams = append(streams, k.masks, k.uniform, k.bits, k.comparisons)
	}
	for _, pair := range e.pairs {
		if pair != nil {
			streams = append(streams, pair.zeros, pair.zeroBits)
		}
	}

	for _, x := range streams {
		all = wide.Append(all, []wide.Element{x.Element(), x.Element()})
	}
	return all
}

func TestEveryStreamIsItsOwnAndChangesWithThePartysSeed(t *testing.T) {
	secrecy.DependsOnSeed(t, "the streams of party 2", func(seed [32]byte) (streams []byte) {
		program := func(c *interactive.Channel) error {
			cfg := Config{Threshold: 1, Seed: secrecy.Seed(c.Self())}
			if c.Self() == 2 {
				cfg.Seed = seed
			}
			e, err := New(c, cfg)
			if err == nil && c.Self() == 2 {
				streams = streamsOf(e)
			}
			return err
		}
		require.NoError(t, interactivetest.Run(interactivetest.Options{}, program, program, program).Err())
		return streams
	})
}

// A seed that did not depend on the private contributions to it could be computed by outsiders. Changing one in transit must
// therefore leave two parties with different seeds.
func TestEverySeedDependsOnItsPrivateContributions(t *testing.T) {
	const contributions = 4 // the nonce, and one for the pair and each of two common sets
	for _, link := range [][2]int{{1, 2}, {2, 1}, {4, 3}} {
		for i := range contributions {
			var pool secrecy.Pool
			tamper := func(from, to, number int, body []byte) ([]byte, bool) {
				if link == [2]int{from, to} && number == 0 {
					pool.Add(t, "the contributions", body)
					body = bytes.Clone(body)
					body[(i+1)*wide.SeedSize-1] ^= 1
				}
				return body, true
			}
			report := runWith(4, Config{Threshold: 1}, interactivetest.Options{Tamper: tamper}, func(*Engine) error { return nil })
			if !errors.As(report.Errors[link[1]], new(*CheatError)) {
				t.Errorf("contribution %d from party %d to %d enters no seed: %v", i, link[0], link[1], report.Err())
			}
		}
	}
}

// All values are zero, so whatever a party sends would repeat or be zero unless it were freshly masked.
func TestAllThatAPartySendsIsMasked(t *testing.T) {
	const (
		count     = 64
		minLength = 256 // leaves out the messages of Check, whose results are zero before the first proof
	)
	for _, passive := range []bool{true, false} {
		var pool secrecy.Pool
		tamper := func(from, to, number int, body []byte) ([]byte, bool) {
			if from == 1 && to == 2 && len(body) >= minLength {
				pool.Add(t, fmt.Sprintf("passive = %v: message %d", passive, number), body)
			}
			return body, true
		}

		report := runWith(3, Config{Threshold: 1, Passive: passive}, interactivetest.Options{Tamper: tamper}, func(e *Engine) error {
			x, err := shared(e, count, 1, make([]float64, count), 1)
			if err != nil {
				return err
			}
			for range 2 {
				if _, err := e.Reduce(e.Hadamard(x, x), e.Hadamard(x, x).Keep(2*e.Fraction)); err != nil {
					return err
				}
				if _, err := e.openMasked(make([]wide.Element, count)); err != nil {
					return err
				}
				if _, err := e.openBits(make([]uint64, count), firstParties(e.n)); err != nil {
					return err
				}
			}
			return e.Check()
		})
		require.NoError(t, report.Err())
	}
}

// Each set's summand of a mask must hide a value by itself, since a coalition knows all but one.
func TestMasksAreLongerThanWhatTheyHide(t *testing.T) {
	masks := map[string][]wide.Element{}
	lengths := map[string]int{}
	run(t, 3, Config{Threshold: 1, Passive: true}, 1, func(e *Engine) error {
		comparison, err := e.makeMask(1, 8)
		if err != nil || e.self != 2 { // which is designated for one set
			return err
		}

		for name, shift := range map[string]uint{"a truncation": 16, "an exact product": 0} {
			masks[name] = make([]wide.Element, 64)
			e.drawMasks(masks[name], make([]wide.Element, 64), shift)
		}
		masks["a comparison"] = comparison.summands[0]
		lengths = map[string]int{"a truncation": e.magnitude + 60, "a comparison": e.magnitude + 60, "an exact product": wide.Bits}
		return nil
	})

	var pool secrecy.Pool
	for name, length := range lengths {
		pool.Add(t, "the masks of "+name, wide.Append(nil, masks[name]))
		if !slices.ContainsFunc(masks[name], func(r wide.Element) bool { return 64+bits.Len64(r.Hi) >= length }) {
			t.Errorf("no mask of %s has %d bits", name, length)
		}
	}
}

// An AND gate opens its cross terms under a fresh sharing, which becomes that of the result. Without it, zero summands would stay zero.
// The stock of random bits is taken in uneven parts, and beyond its end.
func TestSharedBitsAreFreshInEveryGateAndConversion(t *testing.T) {
	summands := make([][]bitShare, 4) // by party
	run(t, 3, Config{Threshold: 1, Passive: true}, 1, func(e *Engine) error {
		if err := e.Prepare(0, 0, 4*64); err != nil {
			return err
		}

		for _, words := range []int{1, 2, 1, 1, 2} {
			product, err := e.and(e.newBitShare(words), e.newBitShare(words))
			if err != nil {
				return err
			}
			coins, err := e.takeDaBits(words)
			if err != nil {
				return err
			}
			summands[e.self] = append(summands[e.self], product, coins.bits)
		}
		return nil
	})

	for party, shares := range summands {
		var pool secrecy.Pool
		for i, share := range shares {
			kind := []string{"AND gate", "conversion"}[i%2]
			pool.Add(t, fmt.Sprintf("party %d's share in %s %d", party, kind, i/2), appendWords(slices.Concat(share...)))
		}
	}
}

// The zero test opens a random multiple of its value, and a conversion opens a bit under a random one.
func TestZeroTestsAndConversionsAreMasked(t *testing.T) {
	const count = 256
	var multiples, flips []wide.Element
	run(t, 3, Config{Threshold: 1, Passive: true}, 1, func(e *Engine) error {
		ones, err := e.Integers(slices.Repeat([]Shape{{count, 1}}, e.n+1), slices.Repeat([]int64{1}, count))
		if err != nil {
			return err
		}
		product, err := e.zeroOrRandom(ones[1:3])
		if err != nil {
			return err
		}
		coins, err := e.makeDaBits(count / 64)
		if err != nil {
			return err
		}

		if multiples, err = e.openElements(product); err != nil {
			return err
		}
		flips, err = e.openElements(coins.numbers)
		return err
	})

	new(secrecy.Pool).Add(t, "what the zero test opens", wide.Append(nil, multiples))
	if ones := len(slices.DeleteFunc(flips, wide.Element.IsZero)); ones < count/4 || ones > 3*count/4 {
		t.Errorf("%d of %d random bits are set, want about half", ones, count)
	}
}

// Party 3 has seen other messages than the rest, so the pending check must fail before any share is sent.
func TestNothingIsRevealedBeforeTheCheck(t *testing.T) {
	const count = 11
	for name, reveal := range map[string]func(e *Engine, x *Secret) error{
		"Open":   func(e *Engine, x *Secret) error { _, err := e.Open(x); return err },
		"OpenTo": func(e *Engine, x *Secret) error { _, err := e.OpenTo(3, x); return err },
		"Zero":   func(e *Engine, x *Secret) error { _, err := e.Zero([]*Secret{x}); return err },
		"Sum":    func(e *Engine, _ *Secret) error { _, err := e.Sum(make([]int64, count)); return err },
	} {
		report := runWith(3, Config{Threshold: 1}, interactivetest.Options{}, func(e *Engine) error {
			list, err := e.Integers(slices.Repeat([]Shape{{count, 1}}, e.n+1), make([]int64, count))
			if err != nil {
				return err
			}
			if e.self == 3 {
				e.checker.view[0] ^= 1
			}
			return reveal(e, list[1])
		})

		for party, err := range report.Errors[1:] {
			if err == nil {
				t.Errorf("%s succeeds at party %d", name, party+1)
			}
		}
	}
}

// The blinding of a product's opening and the masks of its proof must be secret, and fresh for each opening and each view.
func TestBlindingsProofMasksAndChallengesAreFresh(t *testing.T) {
	var pool secrecy.Pool
	for seed := range uint64(2) {
		drawn := map[string][]wide.Element{}
		run(t, 3, Config{Threshold: 1}, seed, func(e *Engine) error {
			coins, err := e.tossChallenge()
			if err != nil || e.self != 2 {
				return err
			}
			drawn["a challenge"] = []wide.Element{coins.Element()}

			// Both runs get the same public view, so that only the secret seeds tell them apart.
			for i, c := range []struct {
				view     transcript
				openings uint64
			}{{transcript{}, 0}, {transcript{}, 1}, {transcript{31: 1}, 0}} {
				e.checker.view = c.view
				e.checker.openings = c.openings
				o := e.newOpening(nil, make([]wide.Element, 2))
				if e.checker.openings == c.openings {
					return errors.New("the next opening would have the same blinding")
				}
				drawn[fmt.Sprint("blinding ", i)] = slices.Concat(o.zeroSharing(1), o.rangeBlinder(), o.proofBlinder(1), o.proofBlinder(3))
				drawn[fmt.Sprint("the masks of proof ", i)] = slices.Concat(e.proofMasks(2, 2, 4), e.proofMasks(2, 0, 4))
			}
			return nil
		})

		for name, elements := range drawn {
			pool.Add(t, fmt.Sprint(name, " of run ", seed), wide.Append(nil, elements))
		}
	}
}

func TestAProofsChallengesChangeWithAllThatItsTranscriptAbsorbs(t *testing.T) {
	challenges := func(before transcript, party int, message []byte) []byte {
		before.absorb(party, message)
		x, y := before.challengePair()
		return wide.Append(nil, []wide.Element{x, y})
	}
	secrecy.DependsOnSeed(t, "by earlier messages", func(before [32]byte) []byte { return challenges(before, 1, nil) })
	secrecy.DependsOnSeed(t, "by message", func(message [32]byte) []byte { return challenges(transcript{}, 1, message[:]) })
	new(secrecy.Pool).Add(t, "by sender", append(challenges(transcript{}, 1, nil), challenges(transcript{}, 2, nil)...))
}
