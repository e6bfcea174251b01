package secrecy

import (
	"encoding/binary"
	"math"
	"math/big"
	"math/bits"
	"testing"
)

const (
	// wordSize is the number of bytes that independent values have in common only with negligible probability.
	wordSize = 8

	// maxUnaligned is the length up to which Add compares a value at every offset. Longer ones are vectors of words.
	maxUnaligned = 1024

	// slack is how many leading bits of a uniform number may be zero.
	slack = 32
)

// Pool collects values that should be random and independent of each other. The zero value is empty.
type Pool struct {
	names []string
	words map[uint64]int // the aligned words of all values, with an index into names
}

// Add adds a value of at least eight bytes. It fails the test if the value has a word of zeros, repeats a word of its own, or has one
// of an earlier value.
func (p *Pool) Add(t testing.TB, name string, value []byte) {
	t.Helper()
	if len(value) < wordSize {
		t.Fatalf("%s has only %d bytes", name, len(value))
	}
	if p.words == nil {
		p.names = []string{"a string of zeros"}
		p.words = map[uint64]int{0: 0}
	}

	stride := 1
	if len(value) > maxUnaligned {
		stride = wordSize
	}
	p.names = append(p.names, name)
	for at := 0; at+wordSize <= len(value); at += stride {
		word := binary.LittleEndian.Uint64(value[at:])
		if earlier, seen := p.words[word]; seen {
			t.Fatalf("%s is not fresh: at byte %d it repeats %s", name, at, p.names[earlier])
		}
		if at%wordSize == 0 {
			p.words[word] = len(p.names) - 1
		}
	}
}

// AddNumber adds a number that should be uniform below 2^length or a larger bound. It also fails the test if the number is too short,
// or if its bits are not balanced.
func (p *Pool) AddNumber(t testing.TB, name string, x *big.Int, length int) {
	t.Helper()
	if x.Sign() < 0 || x.BitLen() < length-slack {
		t.Fatalf("%s has %d bits and the sign %d, want a positive number of %d bits", name, x.BitLen(), x.Sign(), length)
	}

	ones := 0
	for _, word := range x.Bits() {
		ones += bits.OnesCount(uint(word))
	}
	// The number of ones has the standard deviation √n/2.
	if n := float64(x.BitLen()); !(math.Abs(float64(ones)-n/2) <= 7*math.Sqrt(n)/2) {
		t.Fatalf("%s has %d ones among %d bits, want about half", name, ones, x.BitLen())
	}
	p.Add(t, name, x.Bytes())
}

// CheckHidden fails the test if a public message has a word of any value in the pool, at any offset.
func (p *Pool) CheckHidden(t testing.TB, name string, message []byte) {
	t.Helper()
	for at := 0; at+wordSize <= len(message); at++ {
		if value := p.words[binary.LittleEndian.Uint64(message[at:])]; value > 0 {
			t.Fatalf("%s reveals %s at byte %d", name, p.names[value], at)
		}
	}
}
