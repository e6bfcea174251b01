// Package gaussian samples the discrete Gaussian noise of differential privacy. Package privacy calibrates and accounts for it.
package gaussian

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"math"
	"math/big"
	"math/bits"
	"slices"
	"sync"

	"consilium/internal/base/cores"
)

// The sampler draws an integer z with probability proportional to exp(−z²/2σ²), the discrete Gaussian with σ = Width. It is the
// rejection sampler of FACCT (Zhao, Steinfeld, Sakzad 2019), with the table of Howe, Prest, Ricosset and Rossi (2020). A trial draws
//
//   - x ≥ 0 from a short table, with probability proportional to exp(−(kx)²/2σ²), where k = stride,
//   - y uniformly from 0 to k−1, and a sign,
//
// and accepts ±(kx+y) with the probability exp(−t/2σ²), where t = y(y+2kx). It rejects −0. Trials are independent, so their number
// says nothing about the values that are accepted.
//
// Floating point decides a trial unless its uniform number lies within 2⁻⁴³ of that probability. Then 128 bits of fixed point decide
// (lazy evaluation; Ducas, Nguyen 2012), so the result is the same on every machine, and as exact as the fixed point:
//
//   - The table ends at 13.6σ, beyond which lies less than 2⁻¹³⁷. Its 19 entries are rounded down to 128 bits, so x is within
//     statistical distance 20·2⁻¹²⁸ of its target.
//   - The probability of acceptance is a product of 38 factors. Each factor and each product is off by less than 2⁻¹²⁸, which with the
//     leading 1 makes at most 77·2⁻¹²⁸.
//   - More than three quarters of the trials are accepted. A value is therefore within 2·(20+77)·2⁻¹²⁸/0.75 < 2⁻¹¹⁹ of the target.
const (
	// Width is the standard deviation of the noise.
	Width = 96215.60110087049
	// Most bounds the absolute value of the noise. It is not tight: a sample is below (tableSize+1)·stride.
	Most = 1_373_232

	stride       = 1 << 16
	tableSize    = 19 // the largest x
	exponentBits = 38 // of t

	uniformBits = 47 // that floating point is compared with
	guardBand   = 16 // in units of the last of these bits; the error of acceptanceEstimate is less than half of it
	trialBytes  = 24
)

// fraction is a number in [0, 1), in units of 2⁻¹²⁸.
type fraction struct{ high, low uint64 }

// below returns 1 if a < b, and 0 otherwise, in constant time.
func (a fraction) below(b fraction) uint64 {
	_, borrow := bits.Sub64(a.low, b.low, 0)
	_, borrow = bits.Sub64(a.high, b.high, borrow)
	return borrow
}

// times returns the product, rounded down.
func (a fraction) times(b fraction) fraction {
	high, low := bits.Mul64(a.high, b.high)
	rest, _ := bits.Mul64(a.low, b.low)
	for _, pair := range [2][2]uint64{{a.high, b.low}, {a.low, b.high}} {
		upper, lower := bits.Mul64(pair[0], pair[1])
		var carry uint64
		rest, carry = bits.Add64(rest, lower, 0)
		low, carry = bits.Add64(low, upper, carry)
		high += carry
	}
	return fraction{high, low}
}

// gaussianTables holds the constants of the sampler.
type gaussianTables struct {
	cumulative [tableSize]fraction    // P(x ≤ i)
	powers     [exponentBits]fraction // exp(−2ⁱ/2σ²)
}

var tables = sync.OnceValue(func() *gaussianTables {
	const precision = 400
	number := func(x float64) *big.Float { return new(big.Float).SetPrec(precision).SetFloat64(x) }
	roundDown := func(x *big.Float) fraction {
		scaled, _ := number(0).SetMantExp(x, 128).Int(nil)
		b := scaled.FillBytes(make([]byte, 16))
		return fraction{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])}
	}

	twiceVariance := number(0).Mul(number(2*Width), number(Width))
	power := number(1)
	term := number(1) // exp(−1/2σ²), by its Taylor series
	for n := 1.0; n < 16; n++ {
		power.Add(power, term.Quo(term.Quo(term, twiceVariance), number(-n)))
	}

	t := new(gaussianTables)
	ratio := number(0) // exp(−k²/2σ²)
	for i := range t.powers {
		// Squaring doubles the exponent, and k² is a power of two, so ratio is among these powers.
		t.powers[i] = roundDown(power)
		if 1<<i == int64(stride*stride) {
			ratio.Set(power)
		}
		power.Mul(power, power)
	}

	// The cumulative weights of x. The total runs over twice the table, beyond which the weights are negligible at 128 bits.
	var sums [2 * tableSize]*big.Float
	total := number(0)
	square := number(0).Mul(ratio, ratio)
	// ratio^x², ratio^(2x+1)
	weight := number(1)
	factor := number(0).Set(ratio)
	for x := range sums {
		sums[x] = number(0).Set(total.Add(total, weight))
		weight.Mul(weight, factor)
		factor.Mul(factor, square)
	}
	for x := range t.cumulative {
		t.cumulative[x] = roundDown(sums[x].Quo(sums[x], total))
	}
	return t
})

// AddNoise adds an independent discrete Gaussian sample to every value. Equal seeds give equal noise, on any number of cores: it is the
// accepted trials of one key stream, in their order. Its time is independent of the noise: a trial has no branch and no index that depends
// on its value, except that one in 2⁴² takes a slower path.
func AddNoise(values []int64, seed [32]byte) {
	block, err := aes.NewCipher(seed[:])
	if err != nil {
		panic("gaussian: " + err.Error()) // the key length is fixed by the type
	}
	addAccepted(values, block)
}

const (
	runTrials = 1 << 14 // that a core takes at once
	maxRuns   = 64      // that are held in memory together
)

func addAccepted(values []int64, block cipher.Block) {
	// The rare slow path has a key stream of its own, so that taking it does not shift the bits of later trials.
	furtherBits := cipher.NewCTR(block, append([]byte{1}, make([]byte, aes.BlockSize-1)...))

	runs := make([]run, min(maxRuns, max(1, len(values)/runTrials)))
	for first := 0; len(values) > 0; {
		runs = runs[:min(len(runs), max(1, len(values)/runTrials))]
		length := min(runTrials, len(values)+len(values)%2) // even, so that each run begins at a block of the stream
		cores.Each(len(runs), func(i int) { runs[i].draw(block, first+i*length, length, &runs[i]) })

		for i := range runs {
			r := &runs[i]
			if r.needsFurtherBits { // which ones depends on the runs before it
				r.draw(block, first+i*length, length, furtherBits)
			}
			n := min(len(values), len(r.accepted))
			for j, z := range r.accepted[:n] {
				values[j] += int64(z)
			}
			values = values[n:]
		}
		first += length * len(runs)
	}
}

// run holds the results of consecutive trials. It is also a cipher.Stream without bits, which notes that a trial has asked for some.
type run struct {
	accepted         []int32
	needsFurtherBits bool
}

func (r *run) XORKeyStream(_, _ []byte) { r.needsFurtherBits = true }

// draw makes count trials, from the one with the number first on.
func (r *run) draw(block cipher.Block, first, count int, furtherBits cipher.Stream) {
	trials := cipher.NewCTR(block, binary.BigEndian.AppendUint64(make([]byte, 8), uint64(first)*trialBytes/aes.BlockSize))
	r.needsFurtherBits = false

	t := tables()
	samples, n := slices.Grow(r.accepted[:0], count)[:count], 0
	buffer := make([]byte, trialBytes*min(256, count))
	for ; count > 0; count -= len(buffer) / trialBytes {
		buffer = buffer[:trialBytes*min(256, count)]
		clear(buffer)
		trials.XORKeyStream(buffer, buffer)
		for random := buffer; len(random) >= trialBytes; random = random[trialBytes:] {
			z, accepted := t.trial((*[trialBytes]byte)(random), furtherBits)
			samples[n] = int32(z) // the next trial overwrites a rejected one, which needs no branch
			n += int(accepted)
		}
	}
	r.accepted = samples[:n]
}

// trial returns a candidate, and 1 if it is accepted. The random bytes are 128 bits for x, and a word with the leading bits of the
// uniform number, the sign and y.
func (t *gaussianTables) trial(random *[trialBytes]byte, furtherBits cipher.Stream) (z int64, accepted uint64) {
	// Invert the distribution function of x, reading the whole table for constant time.
	x := uint64(tableSize)
	draw := fraction{binary.LittleEndian.Uint64(random[:]), binary.LittleEndian.Uint64(random[8:])}
	for i := range t.cumulative {
		x -= draw.below(t.cumulative[i])
	}
	word := binary.LittleEndian.Uint64(random[16:])
	uniform := word >> (64 - uniformBits)
	negative := word / stride & 1
	y := word % stride

	// distance wraps around, so its top bit says that uniform is below the estimate. Within ±guardBand, fixed point decides instead.
	exponent := y * (y + 2*stride*x)
	distance := uniform - uint64(int64(acceptanceEstimate(exponent)*(1<<uniformBits)))
	accepted = distance >> 63
	if distance+guardBand < 2*guardBand {
		var further [16]byte
		furtherBits.XORKeyStream(further[:], further[:])
		high := binary.LittleEndian.Uint64(further[:])
		low := binary.LittleEndian.Uint64(further[8:])
		accepted = fraction{uniform<<(64-uniformBits) | high>>uniformBits, low}.below(t.acceptance(exponent))
	}

	magnitude := stride*x + y

	// Without branches: magnitude−1 has its top bit set only for 0, and (m ^ −1) + 1 is −m.
	isNegativeZero := (magnitude - 1) >> 63 & negative
	return int64((magnitude ^ -negative) + negative), accepted &^ isNegativeZero
}

// acceptanceEstimate returns exp(−exponent/2σ²) as the 16th power of a Taylor polynomial, whose argument is above −0.6. It needs no
// division and meets no subnormal number, which would take varying time.
func acceptanceEstimate(exponent uint64) float64 {
	s := float64(int64(exponent)) * (-1 / (32 * Width * Width))
	s2 := s * s
	s4 := s2 * s2

	e := 1 + s + s2*(1./2+s*(1./6)) +
		s4*(1./24+s*(1./120)+s2*(1./720+s*(1./5040))) +
		s4*s4*(1./40320+s*(1./362880)+s2*(1./3628800+s*(1./39916800))+s4*(1./479001600+s*(1./6227020800)+s2*(1./87178291200)))
	e *= e
	e *= e
	e *= e
	return e * e
}

// acceptance returns exp(−exponent/2σ²) in fixed point, in constant time. It multiplies the factors exp(−2ⁱ/2σ²) of the exponent's set
// bits, selecting each product by a mask.
func (t *gaussianTables) acceptance(exponent uint64) fraction {
	product := fraction{math.MaxUint64, math.MaxUint64}
	for i, power := range t.powers {
		with := product.times(power)
		isSet := -(exponent >> i & 1)
		product = fraction{with.high&isSet | product.high&^isSet, with.low&isSet | product.low&^isSet}
	}
	return product
}
