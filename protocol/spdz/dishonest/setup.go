package dishonest

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"

	"consilium/protocol/transfer"
	"consilium/sharing/wide"
)

// This file holds what New sets up once: the session identifier, the base OTs, the pairwise seeds and the MAC key. It also holds two
// services that every later step uses, OT extension with all peers (choose) and coin tossing (toss).

const nonceSize = 32

// setUp agrees on the session identifier, runs the base OTs of every pair of parties, and draws this party's share of Δ.
func (p *party) setUp() error {
	var nonce [nonceSize]byte
	p.expander.Bytes(nonce[:])
	commitment := p.commitCoin()
	body := append(nonce[:], commitment[:]...)
	received, err := p.channel.Broadcast(body)
	if err != nil {
		return err
	}
	// Broadcast sends each other party two messages: the body, and a hash as its echo.
	p.bytes += int64((p.n - 1) * (len(body) + sha256.Size))
	p.messages += int64(2 * (p.n - 1))

	for j := 1; j <= p.n; j++ {
		if len(received[j]) != len(body) {
			return cheat(j, "did not begin as agreed", nil)
		}
		copy(p.coin.committed[j][:], received[j][nonceSize:])
	}
	p.run = hashOf("begin", received[1:]...)
	p.coin.seed = p.run

	if err := p.runBaseOTs(); err != nil {
		return err
	}
	if err := p.agreeOnZeroSeeds(); err != nil {
		return err
	}
	return p.drawDelta()
}

// session returns a unique identifier for a two-party subprotocol in which from is the OT sender.
func (p *party) session(purpose string, from, to int) []byte {
	sum := hashOf(purpose, p.run[:], []byte{byte(from), byte(to)}, binary.BigEndian.AppendUint64(nil, p.sessions))
	return sum[:]
}

// runBaseOTs runs the base OTs with every other party, in both directions at once.
func (p *party) runBaseOTs() error {
	if p.fakeBaseOTs != nil {
		for j := 1; j <= p.n; j++ {
			if j != p.self {
				p.peers[j] = &peer{}
				p.peers[j].chooser, p.peers[j].offerer = p.fakeBaseOTs(p, j)
			}
		}
		return nil
	}

	offers := make([]*transfer.BaseOffer, p.n+1)
	choices := make([]*transfer.BaseChoice, p.n+1)
	to := make([][]byte, p.n+1)
	for j := 1; j <= p.n; j++ {
		if j != p.self {
			offers[j] = transfer.NewBaseOffer(p.expander, p.session("base", p.self, j))
			choices[j] = transfer.NewBaseChoice(p.expander, p.session("base", j, p.self))
			to[j] = append(append([]byte(nil), offers[j].Message()...), choices[j].Message()...)
		}
	}

	from, err := p.exchange(to)
	if err != nil {
		return err
	}

	for j := 1; j <= p.n; j++ {
		if j == p.self {
			continue
		}
		if len(from[j]) != transfer.BaseOfferSize+transfer.BaseChoiceSize {
			return cheat(j, "sent no base transfers", nil)
		}

		q := &peer{}
		if q.offerer, err = choices[j].Offerer(from[j][:transfer.BaseOfferSize]); err != nil {
			return cheat(j, "sent no base transfers", err)
		}
		if q.chooser, err = offers[j].Chooser(from[j][transfer.BaseOfferSize:]); err != nil {
			return cheat(j, "sent no base transfers", err)
		}
		p.peers[j] = q
	}
	return nil
}

// drawDelta draws this party's share of Δ and fixes it as the factor for all other parties' values (MASCOT, Π_COPEe, Initialize).
func (p *party) drawDelta() error {
	p.delta = p.coefficient(p.expander)
	factors := make([][]wide.Element, p.n+1)
	for j := range factors {
		factors[j] = []wide.Element{p.delta}
	}
	keys, pairs, err := p.choose(factors, 1)
	if err != nil {
		return err
	}

	to := make([][]byte, p.n+1)
	_ = p.forEachPeer(func(j int, q *peer) error {
		q.numbers, to[j] = transfer.NewNumbers(pairs[j], nil)
		return nil
	})
	from, err := p.exchange(to)
	if err != nil {
		return err
	}

	return p.forEachPeer(func(j int, q *peer) error {
		if q.key, err = transfer.NewFactor(p.delta, keys[j], from[j]); err != nil {
			return cheat(j, "sent no keys for Δ", err)
		}
		return nil
	})
}

// choose runs the OTs for multiplying by factors[j] with each party j, which in turn has count factors. It returns the keys that
// this party obtains as receiver, and the pairs of keys that it holds as sender.
func (p *party) choose(factors [][]wide.Element, count int) (keys [][]transfer.Key, pairs [][][2]transfer.Key, err error) {
	choices := make([][]transfer.Key, p.n+1)
	for j, list := range factors {
		for _, f := range list {
			choices[j] = append(choices[j], transfer.FactorChoices(f))
		}
	}
	return p.chooseBits(choices, count*transfer.FactorTransfers)
}

// chooseBits runs count random OTs in each direction with every other party. choices holds this party's choice bits, 128 to a key.
func (p *party) chooseBits(choices [][]transfer.Key, count int) (keys [][]transfer.Key, pairs [][][2]transfer.Key, err error) {
	keys = make([][]transfer.Key, p.n+1)
	pairs = make([][][2]transfer.Key, p.n+1)
	to := make([][]byte, p.n+1)
	_ = p.forEachPeer(func(j int, q *peer) error {
		to[j], keys[j] = q.chooser.Choose(choices[j], count, p.randomKey())
		return nil
	})

	from, err := p.exchange(to)
	if err != nil {
		return nil, nil, err
	}

	err = p.forEachPeer(func(j int, q *peer) error {
		if pairs[j], err = q.offerer.Offer(from[j], count); err != nil {
			return cheat(j, "sent wrong transfers", err)
		}
		return nil
	})
	return keys, pairs, err
}

func (p *party) randomKey() transfer.Key {
	var b [transfer.KeySize]byte
	p.expander.Bytes(b[:])
	return transfer.Key{Lo: binary.LittleEndian.Uint64(b[:]), Hi: binary.LittleEndian.Uint64(b[8:])}
}

// coinToss is the state of the commit-and-reveal coin tossing that yields all challenges. Every party commits to its contribution
// to the next toss before any message that this toss will challenge.
type coinToss struct {
	own       digest   // this party's contribution to the next toss
	committed []digest // by party
	seed      digest
}

func (p *party) commitCoin() digest {
	p.expander.Bytes(p.coin.own[:])
	return hashOf("coin", []byte{byte(p.self)}, p.coin.own[:])
}

// toss opens the parties' contributions, derives a new seed from them, and commits to the next ones. The caller must ensure that
// all parties already hold whatever the seed will challenge.
func (p *party) toss() error {
	own := p.coin.own
	next := p.commitCoin()
	received, err := p.exchangeAll(append(own[:], next[:]...))
	if err != nil {
		return err
	}

	fields := [][]byte{p.coin.seed[:]}
	for j := 1; j <= p.n; j++ {
		if len(received[j]) != 2*sha256.Size {
			return cheat(j, "did not toss a coin", nil)
		}
		opening := received[j][:sha256.Size]
		commitment := hashOf("coin", []byte{byte(j)}, opening)
		if subtle.ConstantTimeCompare(commitment[:], p.coin.committed[j][:]) != 1 && j != p.self {
			return cheat(j, "tossed another coin than it had committed to", nil)
		}

		copy(p.coin.committed[j][:], received[j][sha256.Size:])
		p.absorb(received[j][sha256.Size:]) // the last commitment is never opened, so only the transcript checks it
		fields = append(fields, opening)
	}

	p.coin.seed = hashOf("toss", fields...)
	p.absorb(p.coin.seed[:])
	return nil
}

// coins returns a stream of challenges derived from the last toss.
func (p *party) coins(purpose string, fields ...[]byte) *wide.Expander {
	return wide.NewExpander(hashOf(purpose, append([][]byte{p.coin.seed[:]}, fields...)...), 0)
}

// coefficient draws a challenge, from a small range if a test asks for that.
func (p *party) coefficient(x *wide.Expander) wide.Element {
	if p.challenges > 0 {
		return wide.Element{Lo: x.Below(40).Lo % p.challenges}
	}
	return x.Element()
}

// agreeOnZeroSeeds agrees on a seed with every other party, for the sharings of zero in rerandomise.
func (p *party) agreeOnZeroSeeds() error {
	if p.n == 2 {
		return nil
	}

	p.zeros = make([]*wide.Expander, p.n+1)
	to := make([][]byte, p.n+1)
	for j := range to {
		to[j] = make([]byte, wide.SeedSize)
		p.expander.Bytes(to[j])
	}

	from, err := p.exchange(to)
	if err != nil {
		return err
	}

	return p.forEachPeer(func(j int, _ *peer) error {
		if len(from[j]) != wide.SeedSize {
			return cheat(j, "sent no seed", nil)
		}
		low, high := to[j], from[j]
		if j < p.self {
			low, high = high, low
		}
		p.zeros[j] = wide.NewExpander(hashOf("zero", p.run[:], low, high), 0)
		return nil
	})
}
