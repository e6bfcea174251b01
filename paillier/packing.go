package paillier

import (
	"encoding/binary"
	"fmt"
	"math/big"
	"math/bits"

	"consilium/internal/base/fixedpoint"
)

// Packing packs many signed integers into one plaintext, each into its own lane (slot), so that adding ciphertexts adds all lanes.
// From the least significant end, a plaintext is
//
//	lane 0 | lane 1 | … | counter | zeros (the top 64 bits and any remainder)
//
// In a single contribution a lane holds the non-negative value + maxAbs, and the counter is 1. Lanes and counter are one bit wider
// than their largest honest sum.
//
// Every plaintext has its own counter of about ten bits, for two reasons. The bias must be subtracted once for each contribution to
// that particular ciphertext, and a sum that overflows the highest lane changes the counter above it.
//
// All addends of a sum, and whoever unpacks it, need the same Packing: the same arguments of [NewPacking] and, for floats, the same
// number of fractional bits. A plaintext does not record its layout, so a party with another maxAbs can shift every sum without
// causing an error.
type Packing struct {
	maxAbs        int64
	contributions int
	length        int
	width         int // bits per lane
	lanes         int // lanes per plaintext
	counter       int // bits of the counter
}

// headroomBits is the number of top bits of a plaintext that stay empty, so that no sum reaches N.
const headroomBits = 64

// maxSumBits bounds the absolute value of a sum, so that its biased lane fits in an int64.
const maxSumBits = 60

// NewPacking returns the layout for vectors of length values with |value| ≤ maxAbs, under an N of modulusBits bits, for sums of up
// to contributions vectors. If the vectors are weighted (see Ciphertexts.CombineVarTime), contributions is the largest sum of the
// weights. It fails if a sum does not fit.
func NewPacking(modulusBits int, maxAbs int64, contributions, length int) (*Packing, error) {
	if maxAbs < 1 || contributions < 1 || length < 1 {
		return nil, fmt.Errorf("lay out plaintexts: %d values up to ±%d from %d contributions: all three must be positive",
			length, maxAbs, contributions)
	}
	if high, low := bits.Mul64(uint64(maxAbs), uint64(contributions)); high > 0 || bits.Len64(low) > maxSumBits {
		return nil, fmt.Errorf("lay out plaintexts: a sum over %d contributions up to ±%d has %d bits, more than %d; quantise to "+
			"fewer bits",
			contributions, maxAbs, bits.Len64(uint64(maxAbs))+bits.Len64(uint64(contributions)), maxSumBits)
	}

	p := &Packing{maxAbs: maxAbs, contributions: contributions, length: length}
	// Biased values lie in [0, 2·maxAbs], which bounds the sum in a lane. Each lane and the counter get one spare bit.
	p.width = bits.Len64(2*uint64(maxAbs)*uint64(contributions)) + 1
	p.counter = bits.Len64(uint64(contributions)) + 1

	available := modulusBits - headroomBits - p.counter
	p.lanes = available / p.width
	if available < p.width {
		return nil, fmt.Errorf("lay out plaintexts: an N of %d bits leaves %d bits after %d of headroom and %d for the counter, but "+
			"one value needs %d",
			modulusBits, max(available, 0), headroomBits, p.counter, p.width)
	}
	return p, nil
}

// Lanes returns the number of values in a plaintext.
func (p *Packing) Lanes() int { return p.lanes }

// Width returns the number of bits of a lane.
func (p *Packing) Width() int { return p.width }

// Plaintexts returns the number of plaintexts that hold a vector.
func (p *Packing) Plaintexts() int {
	if p.isEmpty() {
		return 0
	}
	return (p.length + p.lanes - 1) / p.lanes
}

// Pack packs one contribution of exactly length values into Plaintexts() plaintexts.
func (p *Packing) Pack(values []int64) ([]*big.Int, error) {
	if p.isEmpty() {
		return nil, fmt.Errorf("pack: %w", errEmptyPacking)
	}
	if len(values) != p.length {
		return nil, fmt.Errorf("pack: got %d values, expected %d", len(values), p.length)
	}
	for i, v := range values {
		if v < -p.maxAbs || v > p.maxAbs {
			return nil, fmt.Errorf("pack: value %d is beyond ±%d", i, p.maxAbs)
		}
	}

	out := make([]*big.Int, p.Plaintexts())
	for i := range out {
		lanes := make(laneWords, p.words())
		for j, v := range values[i*p.lanes : min((i+1)*p.lanes, p.length)] {
			lanes.put(j*p.width, uint64(v+p.maxAbs))
		}
		lanes.put(p.lanes*p.width, 1)
		out[i] = lanes.big()
	}
	return out, nil
}

// PackFloats is Pack for fixed-point numbers: it multiplies each value by 2^fractionalBits, and rounds it to the nearest integer. The
// maxAbs of [NewPacking] bounds these integers, so values within ±100 with 20 fractional bits need a maxAbs of 100<<20.
func (p *Packing) PackFloats(values []float64, fractionalBits int) ([]*big.Int, error) {
	if p.isEmpty() {
		return nil, fmt.Errorf("pack: %w", errEmptyPacking)
	}

	integers, err := fixedpoint.Encode(values, fractionalBits, p.maxAbs)
	if err != nil {
		return nil, fmt.Errorf("pack: %w", err)
	}
	return p.Pack(integers)
}

// LaneError reports a sum that honest contributions cannot produce. It names no contributor, because the sum does not show who
// caused it.
type LaneError struct {
	Plaintext int
	Lane      int // −1: the counter
	Why       string
}

func (e *LaneError) Error() string {
	if e.Lane < 0 {
		return fmt.Sprintf("unpack: plaintext %d: %s", e.Plaintext, e.Why)
	}
	return fmt.Sprintf("unpack: plaintext %d, lane %d: %s", e.Plaintext, e.Lane, e.Why)
}

// Unpack returns the sums held by plaintexts to which that many contributions were added; with weights, contributions is their sum.
// It returns a *LaneError if the counter is wrong or a lane has overflowed. It cannot detect false values that stay within their
// lanes.
//
// Negative weights defeat the check for overflow: the counter has only the sum of the weights, while a lane can borrow from its
// neighbour and land within its range again. To subtract a vector, negate its values before packing them.
func (p *Packing) Unpack(plaintexts []*big.Int, contributions int) ([]int64, error) {
	if p.isEmpty() {
		return nil, fmt.Errorf("unpack: %w", errEmptyPacking)
	}
	if len(plaintexts) != p.Plaintexts() || contributions < 1 || contributions > p.contributions {
		return nil, fmt.Errorf("unpack: got %d plaintexts with %d contributions, expected %d with at most %d",
			len(plaintexts), contributions, p.Plaintexts(), p.contributions)
	}

	out := make([]int64, 0, p.length)
	bias := uint64(p.maxAbs) * uint64(contributions)
	for i, plaintext := range plaintexts {
		if plaintext.Sign() < 0 || plaintext.BitLen() > p.lanes*p.width+p.counter {
			return nil, &LaneError{i, -1, "it is longer than any sum"}
		}

		lanes := p.split(plaintext)
		if got := lanes.get(p.lanes*p.width, p.counter); got != uint64(contributions) {
			return nil, &LaneError{i, -1, fmt.Sprintf("its counter says %d contributions, not %d", got, contributions)}
		}

		for j := range p.lanes {
			sum := lanes.get(j*p.width, p.width)
			switch {
			case len(out) < p.length && sum <= 2*bias:
				out = append(out, int64(sum)-int64(bias))
			case len(out) < p.length:
				return nil, &LaneError{i, j, "the sum is beyond what the contributions can add up to"}
			case sum != 0:
				return nil, &LaneError{i, j, "an unused lane is not zero"}
			}
		}
	}
	return out, nil
}

// UnpackFloats is Unpack for the output of [Packing.PackFloats], with the same fractionalBits. Each contribution adds a rounding
// error of at most 2^−(fractionalBits+1) to a sum.
func (p *Packing) UnpackFloats(plaintexts []*big.Int, contributions, fractionalBits int) ([]float64, error) {
	integers, err := p.Unpack(plaintexts, contributions)
	if err != nil {
		return nil, err
	}

	sums, err := fixedpoint.Decode(integers, fractionalBits)
	if err != nil {
		return nil, fmt.Errorf("unpack: %w", err)
	}
	return sums, nil
}

// words returns the number of 64-bit words of a plaintext, plus one that put and get may use.
func (p *Packing) words() int { return (p.lanes*p.width+p.counter)/64 + 2 }

// split converts a plaintext to words, from which get extracts the lanes.
func (p *Packing) split(v *big.Int) laneWords {
	lanes := make(laneWords, p.words())
	data := v.FillBytes(make([]byte, 8*len(lanes)))
	for i := range lanes {
		lanes[len(lanes)-1-i] = binary.BigEndian.Uint64(data[8*i:])
	}
	return lanes
}

// laneWords is a plaintext as 64-bit words, least significant first. A lane has at most 64 bits, so it spans at most two words. put
// and get rely on a shift by 64 giving 0.
type laneWords []uint64

func (w laneWords) put(at int, v uint64) {
	w[at/64] |= v << (at % 64)
	w[at/64+1] |= v >> (64 - at%64)
}

func (w laneWords) get(at, width int) uint64 {
	v := w[at/64]>>(at%64) | w[at/64+1]<<(64-at%64)
	return v & (1<<width - 1)
}

func (w laneWords) big() *big.Int {
	var data []byte
	for i := range w {
		data = binary.BigEndian.AppendUint64(data, w[len(w)-1-i])
	}
	return new(big.Int).SetBytes(data)
}
