package dishonest

import (
	"slices"
	"testing"

	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// readsFrom lets three parties run a program, and reports whether one of them receives a number unhidden.
func readsFrom(t *testing.T, from, to int, secret int64, program func(p *party, e *spdz.Engine) error) bool {
	t.Helper()
	read := false
	o := interactivetest.Options{
		Tamper: func(sender, receiver, _ int, body []byte) ([]byte, bool) {
			var number [1]wide.Element
			if sender == from && receiver == to && len(body) == wide.Size && wide.Decode(number[:], body) == nil {
				read = read || number[0] == wide.FromInt(secret)
			}
			return body, true
		},
	}
	run(t, 3, o, program)
	return read
}

// A party's own number is its whole share. Among three parties, no other can read it from what opens, nor from what opens to
// another party.
func TestNobodyIsReadFromASum(t *testing.T) {
	own := []int64{0, 1000, 4711, 815}
	if readsFrom(t, 2, 1, own[2], func(p *party, e *spdz.Engine) error {
		sum, err := e.Sum([]int64{own[p.self]})
		if err == nil && !slices.Equal(sum, []int64{6526}) {
			t.Errorf("the sum is %d", sum)
		}
		return err
	}) {
		t.Error("party 1 reads the number of party 2 off the sum of three")
	}
	if readsFrom(t, 2, 3, own[2], func(p *party, _ *spdz.Engine) error {
		numbers := []wide.Element{wide.FromInt(own[2])}
		if p.self != 2 {
			numbers = nil
		}
		list, err := p.Input([]int{0, 0, 1, 0}, numbers, 20)
		if err == nil {
			_, err = p.OpenTo(1, list[2])
		}
		return err
	}) {
		t.Error("party 3 reads what is told to party 1")
	}
}

// The party that tosses last cannot choose the coin, because it cannot vary any part of its message.
func TestNobodyChoosesTheCoin(t *testing.T) {
	chosen := true
	runWith(2, Config{}, interactivetest.Options{}, nil, func(p *party, _ *spdz.Engine) error {
		if p.self == 1 {
			err := p.toss()
			chosen = p.coin.seed[0] == 0 && p.coin.seed[1] == 0
			return err
		}
		heard, err := p.channel.Receive(1)
		if err != nil {
			return err
		}
		own := p.coin.own
		before := p.coin.seed
		for range 1 << 18 { // other commitments to its next coin
			next := p.commitCoin()
			said := append(own[:len(own):len(own)], next[:]...)
			whole := hashOf("toss", before[:], heard, said)
			short := hashOf("toss", before[:], heard[:len(own)], own[:])
			if whole[0]|whole[1] == 0 || short[0]|short[1] == 0 {
				p.channel.Send(1, said)
				return nil
			}
		}
		next := p.commitCoin()
		p.channel.Send(1, append(own[:len(own):len(own)], next[:]...))
		return nil
	})
	if chosen {
		t.Error("party 2 has chosen 16 bits of it")
	}
}
