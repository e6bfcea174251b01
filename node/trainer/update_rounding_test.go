package trainer

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

// jointChange returns the model after the count and one round of plain averaging from zero, with the default range.
func jointChange(t *testing.T, b *Bundle, updates []*update) []byte {
	t.Helper()
	p, err := NewPlan(Plan{Bundle: b, Optimiser: Average, Rate: 1, Parties: len(updates)})
	require.NoError(t, err)

	state := p.initialState(nil)
	for range 2 {
		state, err = p.Apply(state, sumOfUpdates(t, p, state, updates))
		require.NoError(t, err)
	}
	r := observe(t, p, state)
	if r.Shortened > 0 {
		t.Errorf("%d of %d hospitals are beyond the range", r.Shortened, len(updates))
	}
	return r.Model
}

func sumOfUpdates(t *testing.T, p *Plan, encoded []byte, updates []*update) protocol.Vector {
	t.Helper()
	s, err := p.decodeState(encoded)
	require.NoError(t, err)

	_, length, _ := p.Next(encoded)
	sum := make(protocol.Vector, length)
	for i, u := range updates {
		u.hospital = i + 1
		u.roundingSeed = []byte{byte(i)}
		v, err := p.encode(s, u)
		require.NoError(t, err)
		for k, word := range v {
			sum[k] += word
			if max(word, -word) > p.Limit() {
				t.Fatalf("word %d is %d, beyond %d", k, word, p.Limit())
			}
		}
	}
	return sum
}

// Equal changes are the worst case for rounding to nearest, whose errors then all have one sign.
func TestSmallChangesSurviveAmongAnyNumberOfHospitals(t *testing.T) {
	const size, change = 500, 2e-6
	b := &Bundle{Tensors: []Tensor{
		{Name: "w", DType: "F32", Shape: []int{size}, Kind: kindWeight},
		{Name: "mean", DType: "F32", Shape: []int{size}, Kind: kindStatistic},
		{Name: "batches", DType: "I64", Shape: []int{size}, Kind: kindStatistic},
	}}
	want := append(slices.Repeat([]float64{change}, 2*size), slices.Repeat([]float64{1}, size)...)

	for _, hospitals := range []int{3, 10, 24, 100, protocol.MaxParties} {
		var updates []*update
		for range hospitals {
			updates = append(updates, &update{examples: 100, values: floats(want...)})
		}

		model := jointChange(t, b, updates)
		bias := 0.0
		worst := 0.0
		for i, x := range want {
			bias += (float32At(model, i) - x) / (2 * size)
			worst = max(worst, math.Abs(float32At(model, i)-x))
		}
		if !(worst <= 1e-6) || !(math.Abs(bias) <= 2e-8) {
			t.Errorf("among %d hospitals a value is off by %.2g, and their mean by %.2g", hospitals, worst, bias)
		}
	}
}

// The hospitals have from 20 to 2,000 patients, and one has a quarter of all. Their gradients differ ten times more than the pooled one
// is long, whose values are about 0.003.
func TestTheJointGradientOfAHundredIsThePooledOne(t *testing.T) {
	const size = 2000
	b := &Bundle{Method: methodFit, Tensors: []Tensor{{Name: "w", DType: "F32", Shape: []int{size}}}}

	for seed := range uint64(3) {
		random := rand.New(rand.NewPCG(seed, 0))
		pooled := make([]float64, size)
		patients := 0.0
		var updates []*update
		for i := range 100 {
			u := &update{examples: int64(20 * math.Pow(100, random.Float64())), isGradient: true, values: make([]byte, 4*size)}
			spread := 0.02
			if i == 0 {
				u.examples = 14_000
				spread = 0.005
			}
			for k := range size {
				putFloat(u.values, k, spread*random.NormFloat64())
				pooled[k] += float64(u.examples) * float32At(u.values, k)
			}
			updates = append(updates, u)
			patients += float64(u.examples)
		}

		model := jointChange(t, b, updates)
		distance := 0.0
		length := 0.0
		for k, total := range pooled {
			distance = math.Hypot(distance, float32At(model, k)-total/patients)
			length = math.Hypot(length, total/patients)
		}
		t.Logf("seed %d: %.2g of the length, with values of %.2g", seed, distance/length, length/math.Sqrt(size))
		if !(distance <= 1e-4*length) {
			t.Errorf("seed %d: the joint gradient is off by %.2g of its length", seed, distance/length)
		}
	}
}

// Otherwise a second study could sum nearly the same gradient without one hospital, and no node would notice.
func TestAStudyThatRepeatsAnotherReachesItsModels(t *testing.T) {
	plan := planOf(t, Plan{Rounds: 1, Settings: Settings{Settings: map[string]any{"values": 100}}})
	train := func(study string) []byte {
		var hospitals []*Trainer
		for i, secrets := range secretsOf(t, study)[:2] {
			hospitals = append(hospitals, start(t, plan, fmt.Sprint("a", i), func(c *Config) { c.Secrets = secrets }))
		}
		state, err := hospitals[0].Start()
		require.NoError(t, err)
		return observe(t, plan, sum(t, sum(t, state, hospitals), hospitals)).Model
	}

	if !bytes.Equal(train("first"), train("second")) {
		t.Error("the rounding depends on the study")
	}
}

func TestRoundingIsSecretRepeatsAndKeepsTiesAndZeros(t *testing.T) {
	const size = 100
	tensor := func(name string) Tensor { return Tensor{Name: name, DType: "F32", Shape: []int{size}} }
	f := newFederation(t, Settings{}, &Bundle{Tensors: []Tensor{tensor("in"), tensor("out"), tensor("unused")}})
	values := floats(append(slices.Repeat([]float64{1e-3}, 2*size), make([]float64, size)...)...)
	f.round(func(int, []byte) *update { return &update{examples: 100, values: values} })

	words := func(seed byte) protocol.Vector {
		s, _ := f.plan.decodeState(f.state)
		v, err := f.plan.encode(s, &update{examples: 100, values: values, roundingSeed: []byte{seed}})
		require.NoError(t, err)
		return v
	}
	if !slices.Equal(words(1), words(1)) || slices.Equal(words(1), words(2)) {
		t.Error("the rounding does not repeat, or does not depend on the hospital's secret")
	}

	model := f.round(func(int, []byte) *update { return &update{examples: 100, values: values} }).Model
	if !bytes.Equal(model[:4*size], model[4*size:8*size]) || !bytes.Equal(model[8*size:], make([]byte, 4*size)) {
		t.Error("tied weights differ, or unchanged ones have moved")
	}
}
