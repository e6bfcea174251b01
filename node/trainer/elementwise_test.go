package trainer

import (
	"bytes"
	"encoding/binary"
	"math"
	"testing"
)

// With every value of the dice once, the mean of the words is the scaled value.
func TestRoundingHasNoBiasAndKeepsItsLimit(t *testing.T) {
	const n, limit = 1 << (8 * diceSize), math.MaxInt32 / 3
	var dice []byte
	for i := range n {
		dice = binary.LittleEndian.AppendUint16(dice, uint16(i))
	}

	for _, x := range []float32{0, 1e-12, -3e-9, 0.3, 0.7, -0.7} {
		words := make([]int64, n)
		scale := limit / float64(float32(0.7))
		total := int64(0)
		roundValues(words, bytes.Repeat(binary.LittleEndian.AppendUint32(nil, math.Float32bits(x)), n), scale, dice)
		for _, word := range words {
			total += word
			if max(word, -word) > limit {
				t.Fatalf("%v becomes %d, beyond the limit", x, word)
			}
		}
		if bias := float64(total)/n - float64(x)*scale; !(math.Abs(bias) <= 1e-5) {
			t.Errorf("%v has a bias of %.2g steps", x, bias)
		}
	}
}
