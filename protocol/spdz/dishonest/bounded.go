package dishonest

import (
	"crypto/subtle"

	"consilium/protocol/spdz"
	"consilium/protocol/transfer"
	"consilium/sharing/wide"
)

// A value that must be in range, such as a truncation mask, is input twice: as a field element with its MAC, and as the choice bits
// of OTs (transfer.Bits). The owner opens a random linear combination of its values with a tag of each kind, which proves that both
// inputs are equal. Choice bits are bits whatever a malicious party does, so it can neither input a value that is too long nor one
// that depends on another party's input.
//
// A bit costs 32 bytes in both directions together, and a mask 5 kB with its tags. A range proof digit by digit would cost 9 kB,
// and thousands of products per digit (QuickSilver: Yang, Sarkar, Weng, Wang, CCS 2021).

// hidingBits is the bit length of the random value that ends a party's list.
const hidingBits = wide.Bits

// boundedInput is the state of dealBounded. counts is indexed by party, and value i of every party has widths[i] bits.
type boundedInput struct {
	counts   []int
	widths   []int
	own      []*transfer.Bits    // this party's, by verifier
	keys     []*transfer.BitKeys // for the other parties' bits, by prover
	list     []*authenticated
	openings [][]byte // this party's, by verifier
}

// bits returns the total bit length of a party's values, including the random one that masks them.
func (b *boundedInput) bits(party int) int {
	total := hidingBits
	for _, width := range b.widths[:b.counts[party]] {
		total += width
	}
	return total
}

// dealBounded shares integers of the given bit widths from every party, in eight rounds. It returns this party's shares, indexed by
// owner.
func (p *party) dealBounded(numbers []wide.Element, counts, widths []int) ([]spdz.Shares, error) {
	b := &boundedInput{
		counts:   counts,
		widths:   widths,
		own:      make([]*transfer.Bits, p.n+1),
		keys:     make([]*transfer.BitKeys, p.n+1),
		openings: make([][]byte, p.n+1),
	}

	if err := p.tagBits(b, numbers); err != nil {
		return nil, err
	}
	if err := p.toss(); err != nil {
		return nil, err
	}
	if err := p.proveTags(b.list); err != nil {
		return nil, err
	}
	if err := p.proveBits(b); err != nil {
		return nil, err
	}

	out := make([]spdz.Shares, p.n+1)
	for j := 1; j <= p.n; j++ {
		if counts[j] > 0 {
			out[j] = p.sharesOf(b.list[j], 0, counts[j])
		}
	}
	return out, nil
}

// tagBits authenticates the values and their bits. The OTs for the bits travel in the same messages as the MACs.
func (p *party) tagBits(b *boundedInput, numbers []wide.Element) error {
	p.sessions++
	// As the verifier of each party's bits, this party first receives in a set of OTs with random choices, from which transfer.Bits
	// extends.
	choices := make([][]transfer.Key, p.n+1)
	for j := range choices {
		choices[j] = []transfer.Key{p.randomKey()}
	}
	chosen, pairs, err := p.chooseBits(choices, transfer.FactorTransfers)
	if err != nil {
		return err
	}

	list, to := p.authenticateOwn(numbers, b.counts)
	b.list = list
	if o := list[p.self]; o != nil {
		bits := b.packBits(numbers, o.value[len(numbers)])
		_ = p.forEachPeer(func(j int, _ *peer) error {
			var message []byte
			b.own[j], message = transfer.NewBits(pairs[j], p.session("bits", j, p.self), bits, b.bits(p.self), p.randomKey())
			to[j] = append(message, to[j]...)
			return nil
		})
	}

	from, err := p.exchange(to)
	if err != nil {
		return err
	}

	answers := make([][]byte, p.n+1)
	err = p.forEachPeer(func(j int, _ *peer) error {
		if list[j] == nil {
			return nil
		}
		size := transfer.ChoiceSize(b.bits(j))
		if len(from[j]) < size {
			return cheat(j, "sent no bits", nil)
		}

		b.keys[j], answers[j],
			err = transfer.NewBitKeys(choices[j][0], chosen[j], p.session("bits", p.self, j), from[j][:size], b.bits(j),
			p.expander.Element())
		from[j] = from[j][size:]
		if err != nil {
			return cheat(j, "sent wrong bits", err)
		}
		return nil
	})
	if err != nil {
		return err
	}

	if err := p.authenticateOthers(list, from); err != nil {
		return err
	}
	return p.answerBits(b, answers)
}

// answerBits exchanges the verifiers' answers, from which each prover obtains the tags of its bits.
func (p *party) answerBits(b *boundedInput, answers [][]byte) error {
	received, err := p.exchange(answers)
	if err != nil || b.list[p.self] == nil {
		return err
	}
	return p.forEachPeer(func(j int, _ *peer) error {
		if err := b.own[j].Answer(received[j]); err != nil {
			return cheat(j, "sent no numbers for bits", err)
		}
		return nil
	})
}

// packBits returns the bits of the values and of their mask, least significant first, 128 to a key.
func (b *boundedInput) packBits(numbers []wide.Element, hiding wide.Element) []transfer.Key {
	var bits []transfer.Key
	at := 0
	widths := append(b.widths[:len(numbers):len(numbers)], hidingBits)
	for i, v := range append(numbers[:len(numbers):len(numbers)], hiding) {
		for k := range widths[i] {
			if at%128 == 0 {
				bits = append(bits, transfer.Key{})
			}
			bit := bitOf(v, k)
			last := &bits[len(bits)-1]
			if at%128 < 64 {
				last.Lo |= bit << (at % 64)
			} else {
				last.Hi |= bit << (at % 64)
			}
			at++
		}
	}
	return bits
}

func bitOf(v wide.Element, i int) uint64 {
	if i < 64 {
		return v.Lo >> i & 1
	}
	return v.Hi >> (i - 64) & 1
}

// combineBits recomposes a party's values from the tags or keys of their bits, and returns the linear combination with the
// coefficients of proveTags.
func (p *party) combineBits(b *boundedInput, of int, bits []wide.Element) wide.Element {
	coins := p.coins("tags", []byte{byte(of)})
	var sum wide.Element
	for i := range b.counts[of] + 1 {
		width := hidingBits
		factor := p.coefficient(coins)
		if i == b.counts[of] {
			factor = wide.FromInt(1)
		} else {
			width = b.widths[i]
		}

		// Σ 2ᵏ·bits[k], by Horner's rule.
		var number wide.Element
		for k := width - 1; k >= 0; k-- {
			number = wide.Add(wide.Add(number, number), bits[k])
		}
		sum = wide.Add(sum, wide.Mul(factor, number))
		bits = bits[width:]
	}
	return sum
}

// proveBits proves that the combination opened by proveTags also matches the bits. The prover commits to its tag, the verifier
// reveals its randomness so that the prover can check its messages, and only then does the prover open the tag (see transfer.Bits).
func (p *party) proveBits(b *boundedInput) error {
	to := make([][]byte, p.n+1)
	if b.list[p.self] != nil {
		_ = p.forEachPeer(func(j int, _ *peer) error {
			var nonce [nonceSize]byte
			p.expander.Bytes(nonce[:])
			b.openings[j] = append(nonce[:], wide.Append(nil, []wide.Element{p.combineBits(b, p.self, b.own[j].Tags)})...)
			commitment := p.commitTag(p.self, j, b.openings[j])
			to[j] = commitment[:]
			return nil
		})
	}
	commitments, err := p.exchange(to)
	if err != nil {
		return err
	}

	to = make([][]byte, p.n+1)
	for j, k := range b.keys {
		if k != nil {
			to[j] = k.Show()
		}
	}
	revealed, err := p.exchange(to)
	if err != nil {
		return err
	}

	if b.list[p.self] != nil {
		err = p.forEachPeer(func(j int, _ *peer) error {
			if err := b.own[j].Check(revealed[j]); err != nil {
				return cheat(j, "asked for bits", err)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}

	opened, err := p.exchange(b.openings)
	if err != nil {
		return err
	}
	return p.verifyBits(b, commitments, opened)
}

func (p *party) commitTag(from, to int, opening []byte) digest {
	return hashOf("tag of bits", p.coin.seed[:], []byte{byte(from), byte(to)}, opening)
}

// verifyBits checks each prover's opened tag against its commitment and against this party's keys.
func (p *party) verifyBits(b *boundedInput, commitments, opened [][]byte) error {
	for j, k := range b.keys {
		if k == nil {
			continue
		}
		var tag [1]wide.Element
		commitment := p.commitTag(j, p.self, opened[j])
		if subtle.ConstantTimeCompare(commitment[:], commitments[j]) != 1 || len(opened[j]) != nonceSize+wide.Size ||
			wide.Decode(tag[:], opened[j][nonceSize:]) != nil {
			return cheat(j, "did not show what it had committed to", nil)
		}

		// Each bit has tag = key + δ·bit. By linearity the same holds for the opened combination, if it is made of these bits.
		if tag[0] != wide.Add(p.combineBits(b, j, k.Keys), wide.Mul(k.Delta, b.list[j].opened)) {
			return cheat(j, "dealt numbers out of range", nil)
		}
	}
	return nil
}
