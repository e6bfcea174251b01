package sharing

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
)

// SeedSize is the length of a seed in bytes: an AES-256 key.
const SeedSize = 32

// Expander is a pseudorandom generator of uniform field elements. It runs AES-256 in counter mode (NIST SP 800-38A), takes 61 bits
// of every 8 bytes, and rejects the value p. A seed and stream give the same elements on every platform.
type Expander struct {
	keystream cipher.Stream
	buffer    *keystreamBuffer // behind a pointer, so that Expander stays comparable
}

// keystreamBuffer grows with the requests, since a large federation expands many seeds to a few elements each.
type keystreamBuffer struct {
	bytes []byte
	used  int
}

// keystreamSize is the largest number of keystream bytes generated at a time: enough to amortise the call, and small enough for the
// first-level cache.
const keystreamSize = 4096

// zeros is XORed with a keystream to get the keystream itself.
var zeros [keystreamSize]byte

// NewExpander returns the generator of one of a seed's 2⁶⁴ independent streams, each of which has 2⁶⁴ blocks of 16 bytes.
func NewExpander(seed [SeedSize]byte, stream uint64) *Expander {
	block, err := aes.NewCipher(seed[:])
	if err != nil {
		panic("sharing: " + err.Error()) // the key length is fixed by the type
	}

	var iv [aes.BlockSize]byte
	binary.BigEndian.PutUint64(iv[:], stream)
	return &Expander{keystream: cipher.NewCTR(block, iv[:]), buffer: &keystreamBuffer{}}
}

// Read fills p with the stream's bytes. Use either Read or Fill on a stream, not both.
func (x *Expander) Read(p []byte) (int, error) {
	clear(p)
	x.keystream.XORKeyStream(p, p)
	return len(p), nil
}

// Fill sets every entry of dst to a uniform element.
func (x *Expander) Fill(dst []Element) {
	b := x.buffer
	for len(dst) > 0 {
		if b.used == len(b.bytes) {
			if size := min(8*len(dst), keystreamSize); size > len(b.bytes) {
				b.bytes = make([]byte, size)
			}
			x.keystream.XORKeyStream(b.bytes, zeros[:len(b.bytes)])
			b.used = 0
		}

		made, used := unpack(dst, b.bytes[b.used:])
		dst = dst[made:]
		b.used += used
	}
}

// unpack fills dst from keystream by rejection sampling, and returns the numbers of elements made and bytes used. Only the value p
// is rejected, once in 2⁶¹ draws, so the first pass assumes that it does not occur and the second runs only if it did.
func unpack(dst []Element, keystream []byte) (made, used int) {
	dst = dst[:min(len(dst), len(keystream)/8)]
	overflow, rest, bytes := uint64(0), dst, keystream
	for ; len(rest) >= 4 && len(bytes) >= 32; rest, bytes = rest[4:], bytes[32:] {
		a := binary.LittleEndian.Uint64(bytes) & Prime
		b := binary.LittleEndian.Uint64(bytes[8:]) & Prime
		c := binary.LittleEndian.Uint64(bytes[16:]) & Prime
		d := binary.LittleEndian.Uint64(bytes[24:]) & Prime
		rest[0], rest[1], rest[2], rest[3] = Element(a), Element(b), Element(c), Element(d)
		overflow |= (a + 1) | (b + 1) | (c + 1) | (d + 1) // bit 61 is set only if a value was p
	}
	for i := range rest {
		v := binary.LittleEndian.Uint64(bytes[8*i:]) & Prime
		rest[i] = Element(v)
		overflow |= v + 1
	}

	if overflow <= Prime {
		return len(dst), 8 * len(dst)
	}

	for ; used < 8*len(dst); used += 8 {
		if v := binary.LittleEndian.Uint64(keystream[used:]) & Prime; v != Prime {
			dst[made] = Element(v)
			made++
		}
	}
	return made, used
}
