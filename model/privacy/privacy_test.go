package privacy

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "consilium/internal/test/seeds"

	"consilium/internal/test/long"
)

func noise(n int, seed string) []int64 {
	values := make([]int64, n)
	AddNoise(values, sha256.Sum256([]byte(seed)))
	return values
}

// The known answers are of another program with the same specification.
func TestNoiseHasKnownAnswers(t *testing.T) {
	long.SkipIfShort(t)

	values, digest := noise(200_000, "test"), sha256.New()
	if want := []int64{-56417, -2376, 3601, 51100, -62718, -52083}; !slices.Equal(values[:6], want) {
		t.Errorf("the noise begins with %v, not %v", values[:6], want)
	}
	if err := binary.Write(digest, binary.BigEndian, values); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%x", digest.Sum(nil)); !strings.HasPrefix(got, "ec406fef11791273") {
		t.Errorf("the noise has the SHA-256 %s", got)
	}
}

// The table is exact: each narrow number has the probability that its definition gives.
func TestNarrowNumbersHaveTheirProbabilities(t *testing.T) {
	total := 1.0
	for x := 1.0; x < 500; x++ {
		total += 2 * math.Exp(-x*x/(2*baseSigma*baseSigma))
	}
	table, before := cumulativeTable(), 0.0
	for i := range 200 {
		up := math.Ldexp(float64(table[i][0]), -64) + math.Ldexp(float64(table[i][1]), -128)
		want := 2 * math.Exp(-float64(i*i)/(2*baseSigma*baseSigma)) / total
		if i == 0 {
			want /= 2
		}
		if got := up - before; math.Abs(got-want) > 1e-15 {
			t.Errorf("|x| = %d has the probability %v, not %v", i, got, want)
		}
		before = up
	}
	if last := table[tableSize-1]; last != [2]uint64{math.MaxUint64, math.MaxUint64} {
		t.Errorf("the table ends with %x", last)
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

// The wide distribution has its shape, and no trace of the steps 15, 200 and 3,000 that it is
// put together with.
func TestNoiseIsTheWideGaussian(t *testing.T) {
	long.SkipIfShort(t)

	const n, cells = 200_000, 64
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
	if z := chiSquare(shape, inCell, n); math.Abs(z) > 5 {
		t.Errorf("the shape is %.1f standard deviations from what it should be", z)
	}
	for _, step := range []int64{innerFactor, outerFactor, innerFactor * outerFactor} {
		rests := make([]int, step)
		for _, x := range values {
			rests[(x%step+step)%step]++
		}
		if z := chiSquare(rests, func(int) float64 { return 1 / float64(step) }, n); math.Abs(z) > 5 {
			t.Errorf("rests by %d are %.1f standard deviations from uniform", step, z)
		}
	}
}

func TestDrawTakesItsSign(t *testing.T) {
	table := cumulativeTable()
	for _, c := range []struct {
		high     uint64
		low      uint64
		negative uint64
		want     int64
	}{{0, 0, 0, 0}, {0, 0, 1, 0}, {table[0][0], table[0][1], 1, -1}, {table[6][0], table[6][1] - 1, 0, 6},
		{math.MaxUint64, math.MaxUint64, 1, -tableSize}} {
		if got := sampleBase(table, c.high, c.low, c.negative); got != c.want {
			t.Errorf("%x %x with sign %d gives %d, not %d", c.high, c.low, c.negative, got, c.want)
		}
	}
}

// Known values with 40 digits, and those of the continuous Gaussian, below which no account may fall.
func TestEpsilon(t *testing.T) {
	for _, c := range []struct {
		width   float64
		steps   float64
		epsilon float64
		exact   float64
	}{
		{1, 1, 4.72838698494, 4.3771781}, {4, 1, 1.01228663776, 0.926341504},
		{10, 10, 1.30811834291, 1.19936957}, {20, 30, 1.11798173697, 1.02383258},
	} {
		got := Epsilon(c.steps/(2*c.width*c.width), 1e-5)
		if math.Abs(got-c.epsilon) > 1e-9 || got < c.exact {
			t.Errorf("width %v, %v steps: ε = %.11f, not %.11f", c.width, c.steps, got, c.epsilon)
		}
	}
	for epsilon, rho := range map[float64]float64{1: 0.0305565952, 3: 0.2242491682, 8: 1.229714526} {
		if got := Rho(epsilon, 1e-5); math.Abs(got-rho) > 1e-9 {
			t.Errorf("ε = %v allows ρ = %.10f, not %.10f", epsilon, got, rho)
		}
	}
	if Epsilon(0, 1e-5) != 0 {
		t.Error("nothing costs something")
	}
}

// What is granted is never more than what was asked for.
func TestRhoStaysWithin(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		epsilon := rapid.Float64Range(0.01, 50).Draw(t, "epsilon")
		delta := math.Pow(10, -rapid.Float64Range(2, 12).Draw(t, "digits"))
		rho := Rho(epsilon, delta)
		if got := Epsilon(rho, delta); got > epsilon || got < epsilon*(1-1e-6) {
			t.Fatalf("ρ = %v is ε = %v", rho, got)
		}
		noises := rapid.IntRange(1, 100).Draw(t, "noises")
		bound := float64(Bound(rho, noises))
		if bound*bound/(2*float64(noises)*Width*Width) > rho {
			t.Fatalf("a bound of %v costs more than %v", bound, rho)
		}
	})
}

func TestSentence(t *testing.T) {
	const want = "Somebody who knows everything about everybody else could tell whether a given person is among our patients " +
		"in at most 55 of 100 cases after this study, 78 when the whole budget is used; 50 is guessing."
	if got := Sentence(Rho(1, 1e-5), Rho(8, 1e-5)); got != want {
		t.Error(got)
	}
}

// Whatever a patient's values are, his integers are within the bound.
func TestAddKeepsTheBound(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		values := rapid.SliceOfN(rapid.Float64(), 1, 20).Draw(t, "values")
		if rapid.Bool().Draw(t, "odd") {
			values[0] = rapid.SampledFrom([]float64{math.NaN(), math.Inf(1), math.Inf(-1), math.MaxFloat64, 5e-324}).Draw(t, "what")
		}
		bound, limit := rapid.Int64Range(1, 1<<24).Draw(t, "bound"), rapid.Float64Range(1e-3, 1e3).Draw(t, "limit")
		sum := make([]int64, len(values))
		Add(sum, values, limit, bound)
		var square int64
		for _, u := range sum {
			square += u * u
		}
		if square > bound*bound {
			t.Fatalf("%v is %v long, beyond %d", sum, math.Sqrt(float64(square)), bound)
		}
	})
	sum := []int64{1, 1}
	Add(sum, []float64{0.3, -0.4}, 1, 1000)
	Add(sum, []float64{30, -40}, 1, 1000)
	if want := []int64{1 + 300 + 600, 1 - 400 - 800}; !slices.Equal(sum, want) {
		t.Errorf("the sum is %v, not %v", sum, want)
	}
}

func BenchmarkAddNoise(b *testing.B) {
	values := make([]int64, 1000)
	for b.Loop() {
		AddNoise(values, [32]byte{1})
	}
}
