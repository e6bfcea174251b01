package trainer

import (
	"math"
	"math/rand/v2"

	"consilium/protocol"
)

// The words of n hospitals share 32 bits, so the step of the fixed point grows with n, while each hospital's weighted change shrinks
// with it. Two things keep the joint change exact to 10⁻⁶ among any number of hospitals.
//
// Rounding is stochastic, and so without bias: changes far below a step add up to the right sum, with an error whose standard deviation
// is at most √n/2 steps. And beyond ten hospitals the default ranges shrink so that this error stays what it is among ten.

// fullRangeParties is the size of the largest federation whose default ranges are not narrowed.
const fullRangeParties = 10

// narrowing returns √(10/n) for n > 10 hospitals, and otherwise 1. The rounding error of a sum grows as √n steps, so a step that
// shrinks by this factor keeps the error constant.
func (p *Plan) narrowing() float64 { return math.Sqrt(min(1, fullRangeParties/float64(p.Parties))) }

// narrowed returns the default range of a one-word value among this plan's hospitals, given the default among ten or fewer. The step
// is range/Limit, and Limit falls as 1/n, which is the square of narrowing. The range therefore needs its cube.
func (p *Plan) narrowed(full float64) float64 {
	factor := p.narrowing()
	return full * factor * factor * factor // (10/n)^1.5
}

// dither returns the random numbers with which a hospital rounds a tensor in the step after a state. They are secret, or other
// hospitals could correlate the sum with them, and a restart repeats them. All tensors get the same ones, so tied weights stay equal.
func (t *update) dither(s state) *rand.ChaCha8 {
	return rand.NewChaCha8([32]byte(derive(t.roundingSeed, "dither %d", s.step())))
}

// roundWords writes ⌊change·scale + u⌋ for each value, with u uniform in (0, 1). Whole numbers, and zero above all, stay as they
// are. float64(…) around a product forbids a fused multiply-add, whose bits would differ between processors.
func roundWords(out protocol.Vector, change delta, scale float64, dither *rand.ChaCha8) {
	var dice [diceSize * batchSize]byte
	for at := 0; at < len(out); at += batchSize {
		words := out[at:min(at+batchSize, len(out))]
		_, _ = dither.Read(dice[:diceSize*len(words)]) // it never fails

		if change.before == nil {
			roundValues(words, change.after[4*at:], scale, dice[:])
			continue
		}
		for i := range words {
			words[i] = int64(math.Floor(float64(change.at(at+i)*scale) + ditherValues(dice[:], i)))
		}
	}
}

// roundWordPairs is roundWords for a tensor that takes two words for each value, the low one first.
func roundWordPairs(out protocol.Vector, change delta, scale float64, isFaint bool, dither *rand.ChaCha8) {
	uniform := rand.New(dither)
	for i := range change.length() {
		x := change.at(i)
		if isFaint {
			x = dequantised(x, uniform.Float64())
		}
		x = float64(x * scale)

		rounded := int64(math.Floor(x))
		if uniform.Float64() < x-math.Floor(x) {
			rounded++
		}
		out[2*i] = rounded % (1 << lowBits)
		out[2*i+1] = rounded / (1 << lowBits)
	}
}

// dequantised spreads a float32 evenly over the numbers that round to it, given a number that is uniform in [0, 1). Otherwise the
// digits of a finer sum would show which values are one hospital's alone, and also whose, if the program has not weighed its loss.
func dequantised(x, uniform float64) float64 {
	if x == 0 {
		return 0
	}
	_, exponent := math.Frexp(x)
	return x + math.Ldexp(uniform-0.5, exponent-24)
}
