package optimiser

import (
	"math"
	"math/rand/v2"
	"reflect"
	"testing"
)

func TestStepsFollowThePublishedRules(t *testing.T) {
	const rate, beta1, beta2, epsilon = 0.01, 0.9, 0.999, 1e-3

	for _, name := range []string{"sgd", Average, Momentum, Adam} {
		method, _ := Find(name)
		c := Config{Method: method, Rate: rate, Beta1: beta1, Beta2: beta2, Epsilon: epsilon, Unbiased: true}

		var m, v, first, second float64
		for i, g := range []float64{0.5, -2, 1e-4, 0, 3} {
			want := -rate * g
			switch name {
			case Momentum:
				first = beta1*first + g
				want = -rate * first
			case Adam:
				first = beta1*first + (1-beta1)*g
				second = beta2*second + (1-beta2)*g*g
				n := float64(i + 1)
				want = -rate * first / (1 - math.Pow(beta1, n)) / (math.Sqrt(second/(1-math.Pow(beta2, n))) + epsilon)
			}

			var got float64
			step := c.Step(i + 1)
			if got, m, v = step.Move(-g, m, v); !(math.Abs(got-want) <= 1e-14) {
				t.Errorf("%s, step %d: moves by %v, want %v", name, i+1, got, want)
			}
		}
	}
}

func TestMovingAllWeightsHasTheBitsOfMovingEach(t *testing.T) {
	const retain = 0.999
	random := rand.New(rand.NewPCG(1, 2))
	method, _ := Find(Adam)
	step := Config{Method: method, Rate: 0.01, Beta1: 0.9, Beta2: 0.999, Epsilon: 1e-6, Unbiased: true}.Step(3)

	for n := range 40 {
		room := func() Stored { return Stored{make([]byte, 4*n+4), [3][]byte{make([]byte, 4*n+4), make([]byte, 4*n+4)}} }
		got := room()
		want := room()
		directions := make([]float64, n)
		for i := range n {
			directions[i] = math.Ldexp(random.NormFloat64(), -random.IntN(80))
			store(got.Weights, i, random.NormFloat64())
			store(got.Moments[0], i, random.NormFloat64())
			store(got.Moments[1], i, math.Ldexp(random.Float64(), -random.IntN(160)))

			delta, m, v := step.Move(directions[i], load(got.Moments[0], i), load(got.Moments[1], i))
			store(want.Weights, i, float64(load(got.Weights, i)*retain)+delta)
			store(want.Moments[0], i, m)
			store(want.Moments[1], i, v)
		}
		step.MoveAll(got, got, directions, retain)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("%d weights differ", n)
		}
	}
}

func TestFindRefusesOtherNames(t *testing.T) {
	for _, name := range []string{"", "Adam", "lbfgs"} {
		if m, found := Find(name); found {
			t.Errorf("%q is taken for %s", name, m.Name)
		}
	}
}

func TestScheduleWarmsUpAndFallsAlongACosine(t *testing.T) {
	s := Schedule{Steps: 1000, Warmup: 40, Cosine: true}

	var checksum uint64
	for n := 1; n <= s.Steps; n++ {
		want := min(float64(n)/40, (1+math.Cos(math.Pi*float64(max(n-41, 0))/960))/2)
		if got := s.Factor(n); !(math.Abs(got-want) <= 1e-14) || got <= 0 {
			t.Fatalf("step %d: factor %v, want %v", n, got, want)
		}
		checksum = 31*checksum + math.Float64bits(s.Factor(n))
	}

	if want := uint64(0xa36083ce3e0466b5); checksum != want {
		t.Errorf("the factors' bits have the checksum %#x on this processor, and %#x on others", checksum, want)
	}
	if got := (Schedule{}).Factor(7); got != 1 {
		t.Errorf("without a schedule the factor is %v", got)
	}
}
