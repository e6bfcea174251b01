package spdz

import (
	"encoding/binary"
	"fmt"

	"consilium/sharing/wide"
)

// bitShare is this party's replicated share of a list of 64-bit words (Ito, Saito, Nishizeki 1987). The secret is the XOR of one
// summand per PRSS set (pseudorandom secret sharing; see subset), which all members of the set know. XOR and operations with public
// values are local. An AND costs one round and one bit from every sender.
type bitShare [][]uint64 // indexed like Engine.ownSets

func (e *Engine) newBitShare(words int) bitShare {
	b := make(bitShare, len(e.ownSets))
	for i := range b {
		b[i] = make([]uint64, words)
	}
	return b
}

// xor returns a⊕b.
func (e *Engine) xor(a, b bitShare) bitShare {
	r := e.newBitShare(len(a[0]))
	for k := range r {
		for i := range r[k] {
			r[k][i] = a[k][i] ^ b[k][i]
		}
	}
	return r
}

// xorPublic returns a⊕p for a public p. Only the summand of the first set changes.
func (e *Engine) xorPublic(a bitShare, p []uint64) bitShare {
	r := e.newBitShare(len(p))
	for k := range r {
		copy(r[k], a[k])
		if e.ownSets[k].index == 0 {
			for i := range p {
				r[k][i] ^= p[i]
			}
		}
	}
	return r
}

// andPublic returns a∧p for a public p.
func (e *Engine) andPublic(a bitShare, p []uint64) bitShare {
	r := e.newBitShare(len(p))
	for k := range r {
		for i := range p {
			r[k][i] = a[k][i] & p[i]
		}
	}
	return r
}

// part returns a view of the words [from, to).
func (b bitShare) part(from, to int) bitShare {
	r := make(bitShare, len(b))
	for k := range b {
		r[k] = b[k][from:to]
	}
	return r
}

// concatBits returns the concatenation of lists of words, as a copy.
func concatBits(list ...bitShare) bitShare {
	r := make(bitShare, len(list[0]))
	for _, b := range list {
		for k := range b {
			r[k] = append(r[k], b[k]...)
		}
	}
	return r
}

// and returns a∧b, in one round. Each cross term a_A∧b_B is computed by one party that belongs to both sets. The XOR of all cross
// terms is masked with a random sharing and opened to the first set, which adds it to its summand.
func (e *Engine) and(a, b bitShare) (bitShare, error) {
	words := len(a[0])
	result := e.newBitShare(words)
	message := make([]uint64, words)
	for _, pair := range e.crossTerms {
		x, y := a[pair[0]], b[pair[1]]
		for i := range message {
			message[i] ^= x[i] & y[i]
		}
	}

	for k, set := range e.ownSets {
		set.bits.Words(result[k])
		if set.designated {
			xorWords(message, result[k])
		}
	}

	opened, err := e.openBits(message, e.sets[0].members)
	if err != nil {
		return nil, fmt.Errorf("and of bits: %w", err)
	}

	for k, set := range e.ownSets {
		if set.index == 0 {
			xorWords(result[k], opened)
		}
	}
	return result, nil
}

func xorWords(a, b []uint64) {
	for i := range a {
		a[i] ^= b[i]
	}
}

// findCrossTerms lists the pairs of sets whose cross term this party computes, because it is their first common member.
func (e *Engine) findCrossTerms() {
	for k, a := range e.ownSets {
		for l, b := range e.ownSets {
			first := 1
			for !a.has(first) || !b.has(first) {
				first++
			}
			if first == e.self {
				e.crossTerms = append(e.crossTerms, [2]int{k, l})
			}
		}
	}
}

// openBits reveals the XOR of the senders' messages to the given parties. The others get nil.
func (e *Engine) openBits(message []uint64, to []int) ([]uint64, error) {
	// Each pair of senders XORs in the same random words, which cancel in the total and hide the single messages.
	if e.isSender() {
		for _, j := range e.senders {
			if j != e.self {
				zeros := make([]uint64, len(message))
				e.pairs[j].zeroBits.Words(zeros)
				xorWords(message, zeros)
			}
		}
	} else {
		clear(message)
	}

	receives := false
	for _, j := range to {
		if j == e.self {
			receives = true
		} else if e.isSender() {
			e.send(j, appendWords(message))
		}
	}
	if !receives {
		return nil, nil
	}

	for _, j := range e.senders {
		if j == e.self {
			continue
		}
		body, err := e.channel.Receive(j)
		if err != nil {
			return nil, err
		}
		if len(body) != 8*len(message) {
			return nil, &CheatError{Party: j, What: "sent another number of bits"}
		}
		for i := range message {
			message[i] ^= binary.LittleEndian.Uint64(body[8*i:])
		}
	}
	return message, nil
}

func appendWords(words []uint64) []byte {
	body := make([]byte, 0, 8*len(words))
	for _, w := range words {
		body = binary.LittleEndian.AppendUint64(body, w)
	}
	return body
}

// firstParties returns 1…count.
func firstParties(count int) []int {
	list := make([]int, count)
	for i := range list {
		list[i] = i + 1
	}
	return list
}

// bitSlice transposes the low width bits of numbers into bit planes. Word w of plane p, at index p·words + w, holds bit p of the
// numbers 64w to 64w+63.
func bitSlice(dst []uint64, numbers []wide.Element, width int) {
	words := (len(numbers) + 63) / 64
	for i, v := range numbers {
		at := i / 64
		bit := uint(i % 64)
		for p := range width {
			dst[p*words+at] |= bitOf(v, p) << bit
		}
	}
}
