package gaussian

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"math/big"
	"runtime"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

func noise(n int, seed string) []int64 {
	values := make([]int64, n)
	AddNoise(values, sha256.Sum256([]byte(seed)))
	return values
}

func exactly(x float64) *big.Float { return new(big.Float).SetPrec(600).SetFloat64(x) }

// exactDensity returns exp(−square/2σ²) as the reciprocal of a series of positive terms, which is not how the tables are computed.
func exactDensity(square uint64) *big.Float {
	argument := exactly(float64(square))
	argument.Quo(argument.Quo(argument, exactly(2*Width)), exactly(Width))
	sum := exactly(1)
	term := exactly(1)
	for n := 1.0; term.Sign() > 0 && term.MantExp(nil) > sum.MantExp(nil)-300; n++ {
		sum.Add(sum, term.Quo(term.Mul(term, argument), exactly(n)))
	}
	return sum.Quo(exactly(1), sum)
}

// unitsFrom returns the distance of a fraction from an exact number, in units of 2⁻¹²⁸.
func (a fraction) unitsFrom(want *big.Float) float64 {
	got := exactly(0).SetUint64(a.high)
	got.Add(got.SetMantExp(got, 64), exactly(0).SetUint64(a.low))
	distance, _ := got.Sub(got, exactly(0).SetMantExp(want, 128)).Float64()
	return math.Abs(distance)
}

// The three figures from which the sampler's statistical distance is derived.
func TestTheSamplerHasTheExactProbabilities(t *testing.T) {
	var sums []*big.Float
	total := exactly(0)
	for x := range uint64(30) {
		sums = append(sums, exactly(0).Set(total.Add(total, exactDensity(x*x*stride*stride))))
	}
	for x, entry := range tables().cumulative {
		if units := entry.unitsFrom(exactly(0).Quo(sums[x], total)); units >= 1 {
			t.Errorf("entry %d of the table is off by %v units", x, units)
		}
	}
	if tail := exactly(0).Sub(total, sums[tableSize]); tail.Quo(tail, total).MantExp(nil) > -134 || stride*(tableSize+1) > Most {
		t.Errorf("the table leaves out %v, or its values exceed Most", tail)
	}

	for x := range uint64(tableSize + 1) {
		for _, y := range []uint64{0, 1, 255, 21_845, 43_690, stride - 2, stride - 1} {
			exponent := y * (y + 2*stride*x)
			if units := tables().acceptance(exponent).unitsFrom(exactDensity(exponent)); !(units <= 77) {
				t.Errorf("the probability of accepting %d is off by %v units", stride*x+y, units)
			}
		}
	}

	proposals, _ := total.Float64()
	if rate := Width * math.Sqrt(2*math.Pi) / (2 * stride * proposals); !(rate >= 0.75) {
		t.Errorf("%v of the trials are accepted", rate)
	}
}

// Floating point never decides a trial otherwise than fixed point would, for any of the 1.3 million magnitudes.
func TestTheEstimateStaysWithinTheGuardBand(t *testing.T) {
	step := uint64(7)
	if long.Run() {
		step = 1
	}
	for z := uint64(0); z < stride*(tableSize+1); z += step {
		exponent := z % stride * (z%stride + 2*(z-z%stride))
		estimate := int64(acceptanceEstimate(exponent) * (1 << uniformBits))
		exact := int64(tables().acceptance(exponent).high >> (64 - uniformBits))
		if max(estimate-exact, exact-estimate) >= guardBand/2 {
			t.Fatalf("%d is accepted with the probability %d, and estimated with %d", z, exact, estimate)
		}
	}
}

// repeated is a stream of one byte.
type repeated byte

var _ cipher.Stream = repeated(0)

func (r repeated) XORKeyStream(to, from []byte) {
	for i, b := range from {
		to[i] = b ^ byte(r)
	}
}

func trialOf(draw fraction, uniform, negative, y uint64) *[trialBytes]byte {
	b := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, draw.high), draw.low)
	return (*[trialBytes]byte)(binary.LittleEndian.AppendUint64(b, uniform<<(64-uniformBits)|negative*stride|y))
}

func TestATrialAcceptsExactlyBelowItsProbability(t *testing.T) {
	table := tables()
	for x := range uint64(tableSize + 1) {
		const y = 12_345
		draw := fraction{}
		if x > 0 {
			draw = table.cumulative[x-1]
		}

		threshold := table.acceptance(y*(y+2*stride*x)).high >> (64 - uniformBits)
		for uniform := threshold - 3*guardBand; uniform < threshold+3*guardBand; uniform++ {
			for _, further := range []repeated{0, 0xff} {
				z, accepted := table.trial(trialOf(draw, uniform, x%2, y), further)
				below := uniform < threshold || uniform == threshold && further == 0
				if z != int64(stride*x+y)*(1-2*int64(x%2)) || (accepted == 1) != below {
					t.Fatalf("x = %d gives %d, accepted %d, at %d units from its threshold", x, z, accepted, int64(uniform-threshold))
				}
			}
		}
	}

	for negative := range uint64(2) {
		if z, accepted := table.trial(trialOf(fraction{}, 0, negative, 0), repeated(0)); z != 0 || accepted == negative {
			t.Errorf("zero with the sign %d gives %d, accepted %d", negative, z, accepted)
		}
	}
}

// chiSquare is how many standard deviations the statistic of counts is above its mean.
func chiSquare(counts []int, probability func(i int) float64, n int) float64 {
	var sum float64
	for i, count := range counts {
		expected := float64(n) * probability(i)
		sum += (float64(count) - expected) * (float64(count) - expected) / expected
	}
	free := float64(len(counts) - 1)
	return (sum - free) / math.Sqrt(2*free)
}

// The wide distribution has its shape, and no trace of the stride that it is put together with.
func TestNoiseIsTheWideGaussian(t *testing.T) {
	const n, cells = 2_000_000, 256
	values := noise(n, "shape")
	normal := func(x float64) float64 { return math.Erfc(-x/math.Sqrt2) / 2 }
	edge := func(i int) float64 { return 8 * (float64(i)/cells - 0.5) } // cells from −4 to 4 standard deviations
	shape := make([]int, cells)
	for _, x := range values {
		shape[max(0, min(cells-1, int(math.Floor((float64(x)/Width/8+0.5)*cells))))]++
	}
	inCell := func(i int) float64 {
		low, high := normal(edge(i)), normal(edge(i+1))
		if i == 0 {
			low = 0
		} else if i == cells-1 {
			high = 1
		}
		return high - low
	}
	if z := chiSquare(shape, inCell, n); !(math.Abs(z) <= 5) {
		t.Errorf("the shape is %.1f standard deviations from what it should be", z)
	}
	for _, step := range []int64{2, 255, 4096} {
		rests := make([]int, step)
		for _, x := range values {
			rests[(x%step+step)%step]++
		}
		if z := chiSquare(rests, func(int) float64 { return 1 / float64(step) }, n); !(math.Abs(z) <= 5) {
			t.Errorf("rests by %d are %.1f standard deviations from uniform", step, z)
		}
	}
}

// The known answers are those of a separate program that follows the sampler's description with 70 decimal digits.
func TestNoiseHasKnownAnswers(t *testing.T) {
	want := []int64{-110404, 29477, -133607, 109634}
	many := noise(1000, "test")
	sum := int64(0)
	for _, z := range many {
		sum += z
	}
	if few := noise(len(want), "test"); !slices.Equal(few, want) || !slices.Equal(many[:len(want)], want) || sum != -4277671 {
		t.Errorf("the noise begins with %v or %v, and adds up to %d", few, many[:len(want)], sum)
	}
}

// closeCalls is a block cipher whose key stream sends every 5,000th trial to the slow path, where the further bits decide it.
type closeCalls struct{ aes cipher.Block }

func (c closeCalls) BlockSize() int      { return aes.BlockSize }
func (c closeCalls) Decrypt(_, _ []byte) { panic("a key stream is never decrypted") }

func (c closeCalls) Encrypt(to, counter []byte) {
	const y = stride - 1
	closeCall := trialOf(fraction{}, tables().acceptance(y*y).high>>(64-uniformBits), 0, y)

	number, isOfTrials := binary.BigEndian.Uint64(counter[8:]), counter[0] == 0
	c.aes.Encrypt(to, counter)
	if at := number * aes.BlockSize % (5000 * trialBytes); isOfTrials && at < trialBytes {
		copy(to[:aes.BlockSize], closeCall[at:])
	}
}

// A round that is resumed, by another release or on another machine, must get the noise that it had.
func TestNoiseIsThatOfOneTrialAfterAnother(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	plain, err := aes.NewCipher(make([]byte, 32))
	require.NoError(t, err)

	for _, block := range []cipher.Block{plain, closeCalls{plain}} {
		trials := cipher.NewCTR(block, make([]byte, aes.BlockSize))
		furtherBits := cipher.NewCTR(block, append([]byte{1}, make([]byte, aes.BlockSize-1)...))
		var want []int64
		for len(want) < (maxRuns+2)*runTrials+1 {
			var random [trialBytes]byte
			trials.XORKeyStream(random[:], random[:])
			if z, accepted := tables().trial(&random, furtherBits); accepted == 1 {
				want = append(want, z)
			}
		}

		for cores, length := range map[int]int{1: 3 * runTrials, 2: 777, 5: len(want)} {
			runtime.GOMAXPROCS(cores)
			got := make([]int64, length)
			if addAccepted(got, block); !slices.Equal(got, want[:length]) {
				t.Errorf("%T: %d values on %d cores get other noise than one trial after another gives", block, length, cores)
			}
		}
	}
}

func BenchmarkAddNoise(b *testing.B) {
	values := make([]int64, 4_000_000)
	for b.Loop() {
		AddNoise(values, [32]byte{1})
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(values)), "ns/value")
}
