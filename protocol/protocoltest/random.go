package protocoltest

import (
	"encoding/binary"
	"math/rand/v2"
)

// random is the only source of chance in a run.
type random struct{ *rand.Rand }

// newRandom returns one of the independent streams of a seed. The numbers that callers pass as stream only keep the streams apart.
func newRandom(seed uint64, stream uint64) *random {
	var key [32]byte
	binary.LittleEndian.PutUint64(key[:], seed)
	binary.LittleEndian.PutUint64(key[8:], stream)
	return &random{rand.New(rand.NewChaCha8(key))}
}

// Read fills b.
func (r *random) Read(b []byte) (int, error) {
	for i := 0; i < len(b); i += 8 {
		var word [8]byte
		binary.LittleEndian.PutUint64(word[:], r.Uint64())
		copy(b[i:], word[:])
	}
	return len(b), nil
}

// chance returns true with probability p.
func (r *random) chance(p float64) bool { return p > 0 && r.Float64() < p }

// between returns a uniform number in [low, high].
func (r *random) between(low, high int64) int64 { return low + r.Int64N(high-low+1) }
