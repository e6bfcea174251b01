package dishonest

import (
	"fmt"
	"math/bits"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
	"consilium/protocol/transfer"
	"consilium/sharing/wide"
)

// A party's share of Δ and its random values come from its own seed, and from nothing that the other party sees or sends.
func TestAPartysSecretsDependOnItsOwnSeedAlone(t *testing.T) {
	secretsOfFirst := func(seeds ...int) (delta, drawn []byte) {
		reseed := func(p *party) { p.expander = wide.NewExpander(secrecy.Seed(seeds[p.self-1]), 0) }
		report := runWith(2, Config{}, interactivetest.Options{}, reseed, func(p *party, _ *spdz.Engine) error {
			s, err := p.Draw(2)
			if p.self == 1 {
				delta = wide.Append(nil, []wide.Element{p.delta})
				drawn = wide.Append(nil, s.Value)
			}
			return err
		})
		require.NoError(t, report.Err())
		return delta, drawn
	}

	var pool secrecy.Pool
	for _, own := range []int{3, 4} {
		delta, drawn := secretsOfFirst(own, 1)
		pool.Add(t, fmt.Sprint("the share of Δ from seed ", own), delta)
		pool.Add(t, fmt.Sprint("the random values from seed ", own), drawn)

		if otherDelta, otherDrawn := secretsOfFirst(own, 2); string(otherDelta) != string(delta) || string(otherDrawn) != string(drawn) {
			t.Error("the secrets of party 1 change with the seed of party 2")
		}
	}
}

// Party 1 adds up the shares that both parties send. They open zeros, so the sums are the pads.
func TestAValueForOnePartyIsPaddedForTheOther(t *testing.T) {
	const count = 7 // no other message has that many elements
	sums := make([]wide.Element, count)
	tamper := func(_, _, _ int, body []byte) ([]byte, bool) {
		if shares := make([]wide.Element, count); wide.Decode(shares, body) == nil {
			wide.AddTo(sums, shares)
		}
		return body, true
	}

	run(t, 2, interactivetest.Options{Tamper: tamper}, func(p *party, _ *spdz.Engine) error {
		_, err := p.OpenTo(2, newShares(count))
		return err
	})
	new(secrecy.Pool).Add(t, "what party 1 sees", wide.Append(nil, sums))
}

// Each party's summand must hide a value by itself, since all the others may collude.
func TestEveryPartysPreprocessingIsFreshAndFull(t *testing.T) {
	const shift = 16
	drawn := map[string][]byte{}
	longest := make([]int, 3)
	run(t, 2, interactivetest.Options{}, func(p *party, _ *spdz.Engine) error {
		triples, err := p.makeTriples(slices.Repeat([]shape{{rows: 2, inner: 2, cols: 1}}, 2))
		if err != nil {
			return err
		}
		if err := p.makeMasks(slices.Repeat([]int{shift}, 12)); err != nil {
			return err
		}

		var own []wide.Element
		for _, triple := range triples {
			own = slices.Concat(own, triple.a.Value, triple.b.Value)
		}
		for _, m := range p.stock.masks[shift] {
			own = append(own, m.whole.Value[0])
			longest[p.self] = max(longest[p.self], 64+bits.Len64(m.whole.Value[0].Hi))
		}
		drawn[fmt.Sprint("the triples and masks of party ", p.self)] = wide.Append(nil, own)
		drawn[fmt.Sprint("the coin of party ", p.self)] = slices.Clone(p.coin.own[:])
		drawn[fmt.Sprint("the keys that hide the choices of party ", p.self)] = transfer.AppendKeys(nil, p.randomKey(), p.randomKey())
		return nil
	})

	var pool secrecy.Pool
	for name, values := range drawn {
		pool.Add(t, name, values)
	}
	// Two summands and a value must fit the field.
	if want := wide.Bits - 2; min(longest[1], longest[2]) < want {
		t.Errorf("the longest summands of masks have %v bits, want %d", longest[1:], want)
	}
}
