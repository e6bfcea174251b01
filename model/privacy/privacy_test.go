package privacy

import (
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"consilium/internal/test/seeds"
)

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
		if !(math.Abs(got-c.epsilon) <= 1e-9) || !(got >= c.exact) {
			t.Errorf("width %v, %v steps: ε = %.11f, not %.11f", c.width, c.steps, got, c.epsilon)
		}
	}
	for epsilon, rho := range map[float64]float64{1: 0.0305565952, 3: 0.2242491682, 8: 1.229714526} {
		if got := Rho(epsilon, 1e-5); !(math.Abs(got-rho) <= 1e-9) {
			t.Errorf("ε = %v allows ρ = %.10f, not %.10f", epsilon, got, rho)
		}
	}
	if Epsilon(0, 1e-5) != 0 {
		t.Error("nothing costs something")
	}
}

// What is granted is never more than what was asked for.
func TestRhoStaysWithin(t *testing.T) {
	seeds.Check(t, func(t *rapid.T) {
		epsilon := rapid.Float64Range(0.01, 50).Draw(t, "epsilon")
		delta := math.Pow(10, -rapid.Float64Range(2, 12).Draw(t, "digits"))
		rho := Rho(epsilon, delta)
		if got := Epsilon(rho, delta); !(got <= epsilon && got >= epsilon*(1-1e-6)) {
			t.Fatalf("ρ = %v is ε = %v", rho, got)
		}
		noises := rapid.IntRange(1, 100).Draw(t, "noises")
		bound := float64(Bound(rho, noises))
		if !(bound*bound/(2*float64(noises)*Width*Width) <= rho) {
			t.Fatalf("a bound of %v costs more than %v", bound, rho)
		}
	})
}

func TestSentence(t *testing.T) {
	const want = "Somebody who knows everything about everybody else could tell whether a given person is among our patients " +
		"in at most 55 of 100 cases after this study, 78 when the whole budget is used; 50 is guessing."
	if got := Sentence(Rho(1, 1e-5), Rho(8, 1e-5)); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Whatever a patient's values are, his integers are within the bound.
func TestAddKeepsTheBound(t *testing.T) {
	seeds.Check(t, func(t *rapid.T) {
		values := rapid.SliceOfN(rapid.Float64(), 1, 20).Draw(t, "values")
		if rapid.Bool().Draw(t, "odd") {
			values[0] = rapid.SampledFrom([]float64{math.NaN(), math.Inf(1), math.Inf(-1), math.MaxFloat64, 5e-324}).Draw(t, "what")
		}
		bound := rapid.Int64Range(1, 1<<24).Draw(t, "bound")
		limit := rapid.Float64Range(1e-3, 1e3).Draw(t, "limit")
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
