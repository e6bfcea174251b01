package quantise

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
)

const (
	// BlockSize is how many values are rotated together. Smaller tensors are not worth quantising.
	BlockSize = 4096
	// MaxParties limits a federation, because the error of a sum grows with the number of parties.
	MaxParties = 16

	maxDigit = 127     // of a sum
	headroom = 5       // a rotated value is clipped at this multiple of the expected root mean square
	minRMS   = 0x1p-40 // stands in for the RMS of a tensor that did not change
)

// Params is what all parties know about one tensor before a round.
type Params struct {
	Length   int      // values in the tensor
	Parties  int      // in the federation, at most MaxParties
	Examples int64    // expected total of all parties' examples, at least 1
	RMS      float64  // expected root mean square of a party's change
	Seed     [32]byte // of the rotation: public, and different for each round and tensor
}

// Codec encodes and decodes one tensor in one round.
type Codec struct {
	Params
	blocks int
	step   float64 // the rotated, weighted change that a digit of 1 stands for
}

// New returns the codec for p.
func New(p Params) *Codec {
	c := &Codec{Params: p, blocks: blocks(p.Length)}
	// The rotation spreads the change over the zeros of the padding too, which lowers its RMS. The step is such that headroom times
	// that RMS takes all levels.
	padded := max(p.RMS, minRMS) * math.Sqrt(float64(p.Length)/float64(c.blocks*BlockSize))
	c.step = headroom * padded / float64(levels(p.Parties))
	return c
}

func blocks(length int) int { return (length + BlockSize - 1) / BlockSize }

// Words returns how many words encode a tensor of that length.
func Words(length int) int { return blocks(length) * BlockSize / 4 }

// levels returns the magnitude that the parties divide among themselves by their examples. It leaves room for each party to round
// its share up.
func levels(parties int) int64 { return int64(maxDigit - parties) }

// Fits reports whether no digit of a sum can overflow, if the codecs were made for expected examples and the parties in the sum have
// total. A sum that does not fit must not be used.
func Fits(parties int, expected, total int64) bool {
	// A party's limit is ⌈levels·examples/expected⌉, so the limits add up to less than levels·total/expected + parties. That is at
	// most maxDigit + 1 if total/expected ≤ (levels+1)/levels.
	return total*levels(parties) <= expected*(levels(parties)+1)
}

// Change is one party's change of a tensor.
type Change struct {
	Before, After []byte   // little-endian float32; Before is nil if After is the change itself
	Factor        float64  // scales the change, for a bound on its norm
	Examples      int64    // the party's weight in the mean
	Secret        [32]byte // seeds the rounding; parties that knew it could correlate the sum with this party's rounding errors
}

// Encode writes Words(c.Length) words, each of magnitude below 2³¹. It returns the root mean square of the scaled change, from
// which the next round's RMS follows. clipped reports that the change outgrew the expected RMS: more than 1 % of the rotated
// values were clipped, or more than 5 % of their length was lost.
func (c *Codec) Encode(words []int64, change Change) (rms float64, clipped bool) {
	examples := min(change.Examples, c.Examples+c.Examples/levels(c.Parties)) // with more, Fits rejects the sum
	weight := float64(examples) / float64(c.Examples)
	scale := change.Factor * weight / c.step
	r := rounder{
		scale:  float32(scale / sqrtBlock),                                          // hadamard is not normalised
		limit:  float32((examples*levels(c.Parties) + c.Examples - 1) / c.Examples), // the party's share of the levels, rounded up
		random: rand.NewChaCha8(change.Secret),
	}

	rotation, t, squares := newRotation(c.blocks, c.Seed), new(tile[float32]), 0.0
	for first := 0; first < c.blocks; first += tileWidth {
		width := rotation.nextTile(first)
		squares += c.gather(t, rotation, first, width, change)
		hadamard(t, width)
		r.pack(words[first*BlockSize/4:], t, width)
	}

	// squares·scale² is the squared length in digits, which the rotation preserves.
	clipped = 100*r.clipped > c.blocks*BlockSize || r.lost > 0.05*0.05*squares*scale*scale
	return change.Factor * math.Sqrt(squares/float64(c.Length)), clipped
}

// gather fills a tile with the change, with the rotation's random signs, and returns its sum of squares. Rows lie far apart in the
// tensor, so it first copies a batch of them, in a loop short enough for the processor to overlap their cache misses.
func (c *Codec) gather(t *tile[float32], rotation *rotation, first, width int, change Change) (squares float64) {
	const batch = 64
	var before, after [batch][4 * tileWidth]byte
	var signs [batch]uint32

	for start := 0; start < BlockSize; start += batch {
		for i := range batch {
			var at, end int
			at, end, signs[i] = rotation.row(start+i, first)
			if at+tileWidth <= min(end, c.Length) {
				if after[i] = [4 * tileWidth]byte(change.After[4*at:]); change.Before != nil {
					before[i] = [4 * tileWidth]byte(change.Before[4*at:])
				}
			} else if c.copyRow(&after[i], change.After, at, end, width); change.Before != nil {
				c.copyRow(&before[i], change.Before, at, end, width)
			}
		}

		for i := range batch {
			row, sign := &t[start+i], signs[i]
			for j := range min(width, tileWidth) {
				x := float32At(&after[i], j) - float32At(&before[i], j)
				squares += float64(x) * float64(x)
				row[j], sign = math.Float32frombits(math.Float32bits(x)^sign<<31), sign>>1 // flips the sign bit without a branch
			}
		}
	}
	return squares
}

// copyRow copies a row that wraps around or reaches into the padding.
func (c *Codec) copyRow(row *[4 * tileWidth]byte, tensor []byte, at, end, width int) {
	clear(row[:])
	unwrapped := min(width, end-at)
	copy(row[:4*unwrapped], tensor[4*min(at, c.Length):4*c.Length])
	copy(row[4*unwrapped:4*width], tensor[4*min(end-c.blocks, c.Length):4*c.Length])
}

func float32At(row *[4 * tileWidth]byte, i int) float32 {
	return math.Float32frombits(binary.LittleEndian.Uint32(row[4*i : 4*i+4]))
}

// rounder turns rotated values into digits.
type rounder struct {
	scale   float32
	limit   float32
	random  *rand.ChaCha8
	clipped int     // values beyond the limit
	lost    float64 // sum of the squares of their excess
}

// pack writes the words of a tile. A word has four consecutive rows of one block.
func (r *rounder) pack(words []int64, t *tile[float32], width int) {
	for i := 0; i < BlockSize; i += 4 {
		rows, out := (*[4][tileWidth]float32)(t[i:]), words[i/4*width:][:width]
		for j := range out {
			word, dice := int32(0), r.random.Uint64()
			for k := range rows {
				x := rows[k][j%tileWidth] * r.scale   // the modulus only spares a bounds check
				if !(x <= r.limit && x >= -r.limit) { // also a NaN, where float32 overflowed
					x = r.clip(x)
				}
				// ⌊x+u⌋ for a uniform u in [0, 1), with 16 fractional bits.
				word = word<<8 + (int32(x*(1<<16))+int32(uint16(dice)))>>16
				dice >>= 16
			}
			out[j] = int64(word)
		}
	}
}

func (r *rounder) clip(x float32) float32 {
	excess := math.Abs(float64(x)) - float64(r.limit)
	r.clipped++
	r.lost += excess * excess
	return float32(math.Copysign(float64(r.limit), float64(x)))
}

// Decode turns a sum of words, modulo 2³², into c.Length little-endian int32. These are the mean change in multiples of Unit.
func (c *Codec) Decode(values []byte, words []int64) {
	rotation, t := newRotation(c.blocks, c.Seed), new(tile[int32])
	for first := 0; first < c.blocks; first += tileWidth {
		width := rotation.nextTile(first)
		unpack(t, words[first*BlockSize/4:], width)
		hadamard(t, width)
		c.scatter(values, t, rotation, first, width)
	}
}

// Unit returns the mean change that a decoded 1 stands for, in a sum over a total of examples.
func (c *Codec) Unit(total int64) float64 {
	return c.step / sqrtBlock * float64(c.Examples) / float64(total)
}

func unpack(t *tile[int32], words []int64, width int) {
	for i := 0; i < BlockSize; i += 4 {
		rows := (*[4][tileWidth]int32)(t[i:])
		for j, word := range words[i/4*width:][:width] {
			// A bias of 128 makes every digit positive, so that none borrows from its neighbour.
			w, j := uint32(word)+0x80808080, j%tileWidth
			rows[0][j], rows[1][j] = int32(w>>24)-128, int32(w>>16&255)-128
			rows[2][j], rows[3][j] = int32(w>>8&255)-128, int32(w&255)-128
		}
	}
}

// scatter is the inverse of gather.
func (c *Codec) scatter(values []byte, t *tile[int32], rotation *rotation, first, width int) {
	for i := range t {
		at, end, signs := rotation.row(i, first)
		for _, x := range t[i][:width] {
			if negate := -(signs & 1); at < c.Length { // all ones if the value is to be negated: (x^−1) + 1 = −x
				binary.LittleEndian.PutUint32(values[4*at:4*at+4], uint32(x)^negate-negate)
			}

			if at, signs = at+1, signs>>1; at == end {
				at -= c.blocks
			}
		}
	}
}
