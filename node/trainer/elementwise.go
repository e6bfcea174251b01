package trainer

import (
	"encoding/binary"
	"math"
)

// This file has the loops that touch every value of a model in each round of training. Values are little-endian float32,
// as a program sends them.
//
// Each function lets vector instructions take a prefix of its input, and finishes with a portable loop. Both round every operation
// in the same way, so the results have the same bits on every processor, and with the build tag purego. A conversion such as
// float64(x*y) is there to forbid a fused multiply-add, which would round differently.

func load(values []byte, i int) float64 {
	return float64(math.Float32frombits(binary.LittleEndian.Uint32(values[4*i : 4*i+4])))
}

// largestBits returns the encoding of the largest absolute value. Without their signs, floats are ordered as their bits are, and
// infinity and NaN come last.
func largestBits(values []byte) uint32 {
	done, largest := largestBitsVector(values)
	for rest := values[4*done:]; len(rest) >= 4; rest = rest[4:] {
		largest = max(largest, binary.LittleEndian.Uint32(rest)&math.MaxInt32)
	}
	return largest
}

// negateValues flips the sign of each value.
func negateValues(values []byte) {
	for i := 4*negateVector(values) + 3; i < len(values); i += 4 { // the sign is in the last byte
		values[i] ^= 0x80
	}
}

// diceSize is the number of random bytes with which a value is rounded.
const diceSize = 2

// ditherValues returns the uniform number in (0, 1) that random bytes give value i. It is never within 2⁻¹⁷ of either end, so whole numbers stay
// as they are, also after a product's error of rounding.
func ditherValues(dice []byte, i int) float64 {
	return float64((float64(binary.LittleEndian.Uint16(dice[diceSize*i:])) + 0.5) * 0x1p-16)
}

// roundValues writes ⌊value·scale + dither⌋ for each value, which rounds stochastically. The results must fit 32 bits.
func roundValues(words []int64, values []byte, scale float64, dice []byte) {
	values, dice = values[:4*len(words)], dice[:diceSize*len(words)]
	for i := roundVector(words, values, scale, dice); i < len(words); i++ {
		words[i] = int64(math.Floor(float64(load(values, i)*scale) + ditherValues(dice, i)))
	}
}

// scaleValues writes word·unit for each word, of which it takes the low 32 bits as a signed number.
func scaleValues(dst []float64, words []int64, unit float64) {
	words = words[:len(dst)]
	for i := scaleVector(dst, words, unit); i < len(dst); i++ {
		dst[i] = float64(int32(words[i])) * unit
	}
}

// widenValues converts values to float64.
func widenValues(dst []float64, src []float32) {
	src = src[:len(dst)]
	for i := widenVector(dst, src); i < len(dst); i++ {
		dst[i] = float64(src[i])
	}
}

// lanes is the number of float64 in a vector register.
const lanes = 4

// addScaledValues adds factor·values to dst. It returns the squared norms of dst before that, and of what was added.
func addScaledValues(dst []float32, values []byte, factor float64) (before, added float64) {
	values = values[:4*len(dst)]

	var sums [2][lanes]float64 // the portable loop adds in the order of the vector's lanes
	for i := addScaledVector(dst, values, factor, &sums); i < len(dst); i++ {
		old, x := float64(dst[i]), float64(factor*load(values, i))
		dst[i] += float32(x)
		sums[0][i%lanes] += float64(old * old)
		sums[1][i%lanes] += float64(x * x)
	}

	for lane := range lanes {
		before, added = before+sums[0][lane], added+sums[1][lane]
	}
	return before, added
}
