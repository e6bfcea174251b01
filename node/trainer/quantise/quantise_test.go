package quantise

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func encodeFloats(x []float64) []byte {
	var b []byte
	for _, v := range x {
		b = binary.LittleEndian.AppendUint32(b, math.Float32bits(float32(v)))
	}
	return b
}

func normal(length int, sd float64, seed uint64) []float64 {
	random := rand.New(rand.NewPCG(seed, 1))
	x := make([]float64, length)
	for i := range x {
		x[i] = sd * random.NormFloat64()
	}
	return x
}

func changeOf(x []float64, examples int64, secret byte) Change {
	return Change{Before: make([]byte, 4*len(x)), After: encodeFloats(x), Factor: 1, Examples: examples, Secret: [32]byte{secret}}
}

// aggregate returns the decoded mean of the changes, and whether one was clipped.
func aggregate(t *testing.T, c *Codec, changes ...Change) (mean []float64, clipped bool) {
	t.Helper()
	sum := make([]int64, Words(c.Length))
	words := make([]int64, Words(c.Length))
	total := int64(0)
	for _, change := range changes {
		_, cut := c.Encode(words, change)
		for i, w := range words {
			if w <= math.MinInt32 || w > math.MaxInt32 {
				t.Fatalf("word %d is %d", i, w)
			}
			sum[i] += w
		}
		clipped = clipped || cut
		total += change.Examples
	}

	values := make([]byte, 4*c.Length)
	c.Decode(values, sum)
	for i := range c.Length {
		mean = append(mean, float64(int32(binary.LittleEndian.Uint32(values[4*i:])))*c.Unit(total))
	}
	return mean, clipped
}

func relativeError(got, want []float64) float64 {
	var wrong, all float64
	for i := range want {
		wrong += (got[i] - want[i]) * (got[i] - want[i])
		all += want[i] * want[i]
	}
	return math.Sqrt(wrong / all)
}

// The changes are independent, so their mean is short and its relative error is the worst case.
func TestWeightedMean(t *testing.T) {
	for parties, tolerance := range map[int]float64{3: 0.06, 4: 0.07, 10: 0.18, MaxParties: 0.3} {
		for _, length := range []int{BlockSize, BlockSize + 1, 17*BlockSize - 3} {
			total := int64(parties * (parties + 1) / 2)
			want := make([]float64, length)
			changes := []Change{}
			for p := 1; p <= parties; p++ {
				x := normal(length, 0.01, uint64(p))
				for i := range x {
					want[i] += x[i] * float64(p) / float64(total)
				}
				changes = append(changes, changeOf(x, int64(p), byte(p)))
			}

			got, clipped := aggregate(t, New(Params{Length: length, Parties: parties, Examples: total, RMS: 0.01}), changes...)
			if e := relativeError(got, want); !(e <= tolerance) || clipped {
				t.Errorf("%d parties, %d values: relative error %.3f, clipped %v", parties, length, e, clipped)
			}
		}
	}
}

// A party whose weighted change is far below one step would vanish under rounding to the nearest digit.
func TestRoundingIsUnbiased(t *testing.T) {
	const repeats = 250
	x := normal(BlockSize, 1, 1)
	average := make([]float64, BlockSize)
	c := New(Params{Length: BlockSize, Parties: 4, Examples: 200, RMS: 1})

	var single float64
	for secret := range byte(repeats) {
		got, _ := aggregate(t, c, changeOf(x, 1, secret))
		for i := range got {
			average[i] += got[i] / repeats
		}
		single = relativeError(got, x)
	}

	if e := relativeError(average, x); !(e <= 1.15*single/math.Sqrt(repeats)) {
		t.Errorf("the error of one rounding is %.3f, and of the mean of %d still %.3f", single, repeats, e)
	}
}

// In an embedding only a few rows change, and in a layer with one active input only one column.
func TestRotationSpreadsRowsAndColumns(t *testing.T) {
	const rows, columns = 2048, 64
	for name, changes := range map[string]func(i int) bool{
		"rows":   func(i int) bool { return i/columns%200 == 0 },
		"column": func(i int) bool { return i%columns == 3 },
	} {
		x := normal(rows*columns, 1, 2)
		squares := 0.0
		for i := range x {
			if !changes(i) {
				x[i] = 0
			}
			squares += x[i] * x[i]
		}

		c := New(Params{Length: len(x), Parties: 4, Examples: 1, RMS: math.Sqrt(squares / float64(len(x)))})
		if got, clipped := aggregate(t, c, changeOf(x, 1, 0)); !(relativeError(got, x) <= 0.02) || clipped {
			t.Errorf("%s: relative error %.3f, clipped %v", name, relativeError(got, x), clipped)
		}
	}
}

// All parties send the same huge change, so every digit of the sum is at its extreme.
func TestSumsThatFitNeverOverflow(t *testing.T) {
	x := normal(BlockSize, 1e6, 3)
	for parties := 3; parties <= MaxParties; parties++ {
		const expected = 10_000
		total := int64(expected)
		for Fits(parties, expected, total+1) {
			total++
		}

		c := New(Params{Length: BlockSize, Parties: parties, Examples: expected, RMS: 1e-6})
		sum := make([]int64, BlockSize/4)
		words := make([]int64, len(sum))
		digits := int64(0)
		for p := range parties {
			examples := int64(1)
			if p == 0 {
				examples = total - int64(parties-1)
			}
			if _, clipped := c.Encode(words, changeOf(x, examples, byte(p))); !clipped {
				t.Fatal("clipping is not reported")
			}
			for i := range sum {
				sum[i] += words[i]
			}
			digits += max(int64(int8(words[0])), -int64(int8(words[0])))
		}

		unpacked := new(tile[int32])
		unpack(unpacked, sum, 1)
		for _, row := range unpacked {
			if d := int64(row[0]); digits > maxDigit || d != digits && d != -digits {
				t.Fatalf("%d parties: a digit of %d, and their limits add up to %d", parties, d, digits)
			}
		}
	}
}

func TestExtremeChanges(t *testing.T) {
	const length = 128 * BlockSize
	c := New(Params{Length: length, Parties: 4, Examples: 10})
	if got, clipped := aggregate(t, c, changeOf(make([]float64, length), 10, 0)); clipped || slices.Max(got) != 0 || slices.Min(got) != 0 {
		t.Error("a frozen tensor moves")
	}
	if _, clipped := aggregate(t, c, changeOf(slices.Repeat([]float64{math.MaxFloat32}, length), 1<<28, 0)); !clipped {
		t.Error("a change that overflows float32 is not reported")
	}

	spike := make([]float64, length)
	spike[5] = 1
	c = New(Params{Length: length, Parties: 4, Examples: 10, RMS: 1 / math.Sqrt(length)})
	if _, clipped := aggregate(t, c, changeOf(spike, 10, 0)); !clipped {
		t.Error("a change that is lost in less than 1 % of the blocks is not reported")
	}
}

func TestRMSFollowsTheFactor(t *testing.T) {
	change := changeOf(slices.Repeat([]float64{2}, 5000), 1, 0)
	change.Factor = 0.25
	c := New(Params{Length: 5000, Parties: 4, Examples: 7, RMS: 1e-9})
	if rms, _ := c.Encode(make([]int64, Words(5000)), change); rms != 0.5 {
		t.Errorf("RMS %v, want 0.5 however much is clipped", rms)
	}
}

// Every party has to decode the same bits, on any machine and in any release.
func TestDecodingIsFixed(t *testing.T) {
	const length = 20*BlockSize + 7
	words := make([]int64, Words(length))
	values := make([]byte, 4*length)
	for i := range words {
		words[i] = int64(i) * 2654435761
	}

	c := New(Params{Length: length, Parties: 5, Examples: 1000, RMS: 0.003, Seed: [32]byte{9}})
	c.Decode(values, words)
	if got := fmt.Sprintf("%.8x %x", sha256.Sum256(values), c.Unit(900)); got != "a9790577da73a4c3 0x1.179a846ca9d5cp-19" {
		t.Errorf("decoded %s", got)
	}
}

func BenchmarkCodec(b *testing.B) {
	const length = 1_000_000
	c := New(Params{Length: length, Parties: 4, Examples: 4, RMS: 1})
	change := changeOf(normal(length, 1, 1), 1, 0)
	words := make([]int64, Words(length))
	values := make([]byte, 4*length)

	b.Run("encode", func(b *testing.B) {
		for b.Loop() {
			c.Encode(words, change)
		}
	})
	b.Run("decode", func(b *testing.B) {
		for b.Loop() {
			c.Decode(values, words)
		}
	})
}
