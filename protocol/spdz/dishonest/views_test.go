package dishonest

import (
	"bytes"
	"testing"

	"consilium/internal/test/long"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
	"consilium/protocol/transfer"
	"consilium/sharing/wide"
)

// view is what a coalition knows: the numbers that it received unhidden, and those that it could open, with its keys or as its
// part of a product.
type view struct {
	responses  []wide.Element
	opened     []wide.Element
	challenges []wide.Element
}

// hear notes the numbers of a message.
func (v *view) hear(body []byte) {
	for ; len(body) >= wide.Size; body = body[wide.Size:] {
		var e [1]wide.Element
		if wide.Decode(e[:], body[:wide.Size]) == nil {
			v.responses = append(v.responses, e[0])
		}
	}
}

// reads reports whether the coalition can compute a secret, or a secret times a challenge. It subtracts an opened number, or
// another response, from each response. The engine on Paillier was broken in this way (see the history before commit 7afbb54). A
// proof's mask was encrypted under the verifier's own key. This rule finds that flaw in what a verifier decrypts of
// paillier.AffineProof.
func (v *view) reads(secrets []wide.Element) bool {
	wanted := map[wide.Element]bool{}
	for _, s := range secrets {
		for _, c := range append(v.challenges, wide.FromInt(1)) {
			wanted[wide.Mul(c, s)] = true
			wanted[wide.Neg(wide.Mul(c, s))] = true
		}
	}
	for _, z := range v.responses {
		if wanted[z] {
			return true
		}
		for _, list := range [][]wide.Element{v.opened, v.responses} {
			for _, o := range list {
				if wanted[wide.Sub(z, o)] || wanted[wide.Add(z, o)] {
					return true
				}
			}
		}
	}
	return false
}

// n−1 parties combine all that they received and can open. They read nothing of the last party: none of its inputs, and no part
// of Δ or of a triple. If they also know what hides the last party's sums, they do read it. This shows that the attack works.
func TestViewsOfAllButOneHoldNothing(t *testing.T) {
	v := &view{}
	var secrets, hiding []wide.Element
	code := func(p *party, _ *spdz.Engine) error {
		p.tamper = func(numbers []wide.Element) {
			if p.self != 1 {
				v.opened = append(v.opened, numbers...)
				return
			}
			secrets = append(secrets, numbers[:len(numbers)-1]...)
			hiding = append(hiding, numbers[len(numbers)-1])
		}
		var large, small []wide.Element
		if p.self == 1 {
			large = []wide.Element{p.expander.Element()}
			small = []wide.Element{{Lo: 123456789}}
		}
		list, err := p.Input([]int{0, 1, 0, 0}, large, 0)
		if err != nil {
			return err
		}
		bounded, err := p.Input([]int{0, 1, 0, 0}, small, 30)
		if err != nil {
			return err
		}
		coins := p.coins("tags", []byte{1})
		v.challenges = append(v.challenges, coins.Element())
		terms := []spdz.Term{{A: list[1], B: bounded[1], Group: 1, PublicTimes: wide.FromInt(1)}}
		results, err := p.Reduce([]spdz.Sum{{Rows: 1, Cols: 1, Terms: terms, Shift: 8, Bits: 40}})
		if err != nil {
			return err
		}
		if p.self == 1 {
			secrets = append(secrets, p.delta)
			return nil
		}
		for _, s := range append(results, list[1], bounded[1]) {
			v.opened = append(append(v.opened, s.Value...), s.MAC...)
		}
		v.opened = append(v.opened, p.delta)
		return nil
	}
	run(t, 3, interactivetest.Options{
		Tamper: func(from, _, _ int, body []byte) ([]byte, bool) {
			if from == 1 && len(body) <= transfer.TreeSize {
				v.hear(body)
			}
			return body, true
		},
	}, code)
	if len(secrets) < 5 || len(v.responses) < 500 || len(v.opened) < 20 {
		t.Fatalf("%d secrets, %d responses and %d numbers opened only", len(secrets), len(v.responses), len(v.opened))
	}
	if v.reads(secrets) {
		t.Error("two of three read a number of the third")
	}
	v.opened = append(v.opened, hiding...)
	if !v.reads(secrets) {
		t.Error("with what hides them they read none either: the attack is wrong")
	}
}

// A party that makes triples with wrong sums for a tree reads a bit of the other's factor, and is caught every second time. The
// bit says nothing about the finished triple.
func TestABitOfAFactorIsNoneOfTheTriple(t *testing.T) {
	long.SkipIfShort(t)

	const runs = 120
	passed := 0
	same := 0
	for seed := range uint64(runs) {
		var b wide.Element
		const factor = transfer.TreeSize + transfer.ProductSize
		o := interactivetest.Options{
			Seed: seed,
			Tamper: func(from, _, _ int, body []byte) ([]byte, bool) {
				if from == 2 && len(body) == 3*factor {
					body = bytes.Clone(body)
					body[0] ^= 1 // the first sum of the first digit: read if bit 1 of b is 1
				}
				return body, true
			},
		}
		report := runWith(2, Config{}, o, nil, func(p *party, _ *spdz.Engine) error {
			err := p.stockTriples(map[shape]int{{1, 1, 1}: 1})
			if p.self == 1 && err == nil {
				b = p.stock.triples[shape{1, 1, 1}][0].b.Value[0]
			}
			return err
		})
		if report.Errors[1] == nil {
			passed++
			same += int(1 - bitOf(b, 1))
		}
	}
	expect(t, "wrong sums", passed, runs, 0.5)
	expect(t, "a bit that was read", same, passed, 0.5)
}
