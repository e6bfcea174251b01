//go:build !purego

package hashes

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"

	"golang.org/x/sys/cpu"
)

const block = sha256.BlockSize

// minMessages returns from how many messages the lanes are faster. Processors with IFMA also have SHA instructions, which crypto/sha256
// uses, and the earlier ones with AVX-512 have neither.
func minMessages() int {
	if cpu.X86.HasAVX512IFMA {
		return Lanes / 2
	}
	return 3
}

// sumInLanes is Sum256 with AVX-512. It returns false if the processor lacks that, or if the messages are too few or too short.
func sumInLanes(sums *[Lanes][sha256.Size]byte, prefix []byte, messages [][]byte) bool {
	if !cpu.X86.HasAVX512F || !cpu.X86.HasAVX512BW || len(messages) < minMessages() || len(prefix) > block || len(messages[0]) < block {
		return false
	}

	// The first block begins with the prefix, and the last one or two end with the padding. Those between are read where they lie.
	length := len(messages[0])
	begin := block - len(prefix)
	end := length - (length-begin)%block
	lastBlocks := (length - end + 1 + 8 + block - 1) / block

	var edges [Lanes][3 * block]byte
	var first, middle, last [Lanes]*byte
	for lane := range Lanes {
		message := messages[lane%len(messages)][:length:length] // spare lanes repeat a message
		edge := edges[lane][:(1+lastBlocks)*block]
		copy(edge[copy(edge, prefix):], message[:begin])
		edge[block+copy(edge[block:], message[end:])] = 0x80
		binary.BigEndian.PutUint64(edge[len(edge)-8:], 8*uint64(len(prefix)+length))
		first[lane], middle[lane], last[lane] = &edge[0], &message[min(begin, length-1)], &edge[block]
	}

	state := constants.initial
	compress(&state, &first, 1, &constants)
	if end > begin {
		compress(&state, &middle, (end-begin)/block, &constants)
	}
	compress(&state, &last, lastBlocks, &constants)

	for lane := range messages {
		for i := range state {
			binary.BigEndian.PutUint32(sums[lane][4*i:], state[i][lane])
		}
	}
	return true
}

// table holds what the assembly reads, which relies on the order of the fields.
type table struct {
	lowHalves  [Lanes]uint32 // indices that interleave the low halves of two registers
	highHalves [Lanes]uint32 // likewise, with the registers exchanged
	byteSwap   [4 * Lanes]byte
	rounds     [64]uint32
	initial    [8][Lanes]uint32
}

var constants = newTable()

// newTable derives the constants of SHA-256 as FIPS 180-4 defines them: the fractional parts of the roots of the first primes.
func newTable() (t table) {
	var primes []int
	for n := 2; len(primes) < len(t.rounds); n++ {
		if !slices.ContainsFunc(primes, func(p int) bool { return n%p == 0 }) {
			primes = append(primes, n)
		}
	}
	fraction := func(x float64) uint32 { return uint32(uint64(x * (1 << 32))) }
	for i, p := range primes {
		t.rounds[i] = fraction(math.Cbrt(float64(p)))
	}

	for lane := range uint32(Lanes) {
		for i := range t.initial {
			t.initial[i][lane] = fraction(math.Sqrt(float64(primes[i])))
		}
		t.lowHalves[lane] = lane/2 + lane%2*Lanes
		t.highHalves[lane] = Lanes/2 + lane/2 + (1-lane%2)*Lanes
	}
	for i := range t.byteSwap {
		t.byteSwap[i] = byte(i%16 ^ 3)
	}
	return t
}

// compress adds count blocks, at least one, of each lane's message to the state. It checks no bounds.
//
//go:noescape
func compress(state *[8][Lanes]uint32, messages *[Lanes]*byte, count int, constants *table)
