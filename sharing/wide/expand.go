package wide

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
)

// SeedSize is the length of a seed in bytes: an AES-256 key.
const SeedSize = 32

// Expander is a pseudorandom generator: AES-256 in counter mode (NIST SP 800-38A). A seed and stream give the same output on every
// platform, and no keystream is used twice.
type Expander struct {
	keystream cipher.Stream
	buffer    [4096]byte
	used      int
}

// NewExpander returns the generator of one of a seed's 2⁶⁴ independent streams.
func NewExpander(seed [SeedSize]byte, stream uint64) *Expander {
	x := new(Expander)
	x.Reset(seed, stream)
	return x
}

// Reset restarts the generator with another seed and stream, reusing its buffer.
func (x *Expander) Reset(seed [SeedSize]byte, stream uint64) {
	block, err := aes.NewCipher(seed[:])
	if err != nil {
		panic("wide: " + err.Error()) // the key length is fixed by the type
	}

	var iv [aes.BlockSize]byte
	binary.BigEndian.PutUint64(iv[:], stream)
	x.keystream = cipher.NewCTR(block, iv[:])
	x.used = len(x.buffer)
}

func (x *Expander) refill() {
	clear(x.buffer[:])
	x.keystream.XORKeyStream(x.buffer[:], x.buffer[:])
	x.used = 0
}

// Element returns a random element. Its only bias is that zero has probability 2⁻¹²⁶ instead of 2⁻¹²⁷.
func (x *Expander) Element() Element { return x.Below(Bits) }

// Below returns a uniform integer below 2ⁿ, for 1 ≤ n ≤ 127.
func (x *Expander) Below(n int) Element {
	if x.used == len(x.buffer) {
		x.refill()
	}

	lo := binary.LittleEndian.Uint64(x.buffer[x.used:])
	hi := binary.LittleEndian.Uint64(x.buffer[x.used+8:])
	x.used += 16
	if n <= 64 {
		return Element{Lo: lo >> (64 - n)}
	}
	return reduce(lo, hi>>(128-n))
}

// Fill sets every entry of dst to a random element.
func (x *Expander) Fill(dst []Element) {
	for i := range dst {
		dst[i] = x.Element()
	}
}

// Words fills dst with random bits.
func (x *Expander) Words(dst []uint64) {
	for i := range dst {
		if x.used == len(x.buffer) {
			x.refill()
		}
		dst[i] = binary.LittleEndian.Uint64(x.buffer[x.used:])
		x.used += 8
	}

	x.used += x.used & 8 // realign, since Below reads 16 bytes at a time
}

// Bytes fills p with random bytes.
func (x *Expander) Bytes(p []byte) {
	clear(p)
	x.used = len(x.buffer)
	// p takes fresh keystream, and the rest of the buffer is discarded.
	x.keystream.XORKeyStream(p, p)
}
