package trainer

import (
	"bytes"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func batchNorm() *Bundle {
	return &Bundle{Tensors: []Tensor{
		{Name: "w", DType: "F32"},
		{Name: "bn.running_var", DType: "F32"},
		{Name: "centre", DType: "F32", Kind: kindStatistic},
		{Name: "bn.num_batches_tracked", DType: "I64"},
	}}
}

func TestStatisticsAreAveragedPlainly(t *testing.T) {
	for _, optimiser := range Optimisers {
		f := newFederation(t, Settings{Optimiser: optimiser, Rate: 0.3, Norm: 5}, batchNorm())
		var r *observed
		for range 4 {
			r = f.round(func(number int, model []byte) *update {
				values := floats(float32At(model, 0)+0.5, 1e4*float64(number), -0.001*float64(number), float32At(model, 3)+100)
				return &update{examples: 100, values: values}
			})
		}

		if !(math.Abs(float32At(r.Model, 1)-25000) <= 0.01) || !(math.Abs(float32At(r.Model, 2)+0.0025) <= 1e-6) || float32At(r.Model, 3) != 300 {
			t.Errorf("%s: statistics %v, %v and %v", optimiser, float32At(r.Model, 1), float32At(r.Model, 2), float32At(r.Model, 3))
		}
		if r.Shortened > 0 || optimiser == Average && !(math.Abs(float32At(r.Model, 0)-0.45) <= 1e-6) {
			t.Errorf("%s: the norm counts statistics: the weight is %v", optimiser, float32At(r.Model, 0))
		}
	}
}

func TestAutoNormStopsAFaultAndNothingElse(t *testing.T) {
	train := func(norm any, fault float64) (weight float64, shortened int) {
		f := newFederation(t, Settings{NormKey: norm}, oneWeight())
		for step := range 25 {
			r := f.round(func(number int, model []byte) *update {
				change := 0.3 * (1 + 0.1*float64(1-number%2*2) - float32At(model, 0))
				if number == 4 && step >= 3 {
					change *= fault
				}
				return &update{examples: 100, values: floats(float32At(model, 0) + change)}
			})
			weight = float32At(r.Model, 0)
			shortened += r.Shortened
		}
		return weight, shortened
	}

	if w, _ := train(int64(0), 100); !(math.Abs(w-1) >= 1) {
		t.Fatalf("the fault is harmless: %v", w)
	}
	if w, shortened := train("auto", 100); !(math.Abs(w-1) <= 0.1) || shortened == 0 {
		t.Errorf("with a fault: weight %v, %d changes shortened", w, shortened)
	}
	want, _ := train(nil, 1)
	if w, _ := train("auto", 1); !(math.Abs(w-want) <= 1e-3) {
		t.Errorf("without a fault: weight %v, and %v without a bound", w, want)
	}
	if w, _ := train("auto", 0); !(math.Abs(w-1) <= 0.15) {
		t.Errorf("a change of length 0 stops the training at %v", w)
	}
}

func TestAShortChangeDoesNotStallAutoNorm(t *testing.T) {
	for _, from := range []int{0, 5} {
		f := newFederation(t, Settings{NormKey: "auto"}, &Bundle{Tensors: []Tensor{{Name: "w", DType: "F32", Shape: []int{2}}}})
		for step := range 25 {
			r := f.round(func(number int, model []byte) *update {
				if number == 4 && step >= from {
					return &update{examples: 100, isGradient: true, values: floats(0, 1e-30)}
				}
				return &update{examples: 100, isGradient: true, values: floats(0.1, 0)}
			})

			if recovering := from == 0 && step <= 4; r.Shortened > 0 && !recovering {
				t.Fatalf("short changes from step %d on: %d changes are clipped in step %d", from, r.Shortened, step)
			}
		}
	}
}

// The joint step of consilium.fit is Adam with bias correction, and it evaluates once a pass.
func TestFitIsAdamOnThePooledGradient(t *testing.T) {
	b := oneWeight("loss")
	b.Method = methodFit
	f := newFederation(t, Settings{}, b)
	answer := func(number int, model []byte) *update {
		gradient := float32At(model, 0) - float64(number)
		return &update{examples: int64(100 * number), values: floats(float32At(model, 0) - gradient), testExamples: 10, metrics: []float64{1}}
	}
	f.round(answer)

	var w, m, v float64
	for step := 1.0; step <= 10; step++ {
		g := w - 3 // the hospitals' optima, weighted by their examples
		m = 0.9*m + 0.1*g
		v = 0.999*v + 0.001*g*g
		w -= 0.001 * m / (1 - math.Pow(0.9, step)) / (math.Sqrt(v/(1-math.Pow(0.999, step))) + 1e-6)

		if r := f.round(answer); !(math.Abs(float32At(r.Model, 0)-w) <= 1e-7) || r.Evaluated != (int(step)%4 == 1) {
			t.Errorf("round %v: weight %v, want %v; evaluated: %v", step, float32At(r.Model, 0), w, r.Evaluated)
		}
	}
}

func TestWrongKeysAreRefused(t *testing.T) {
	for want, settings := range map[string]Settings{
		"norm automatic": {NormKey: "automatic"}, "norm -1": {NormKey: int64(-1)}, "norm [1]": {NormKey: []any{1}},
		"consilium.fit": {Batch: 64}, "momentum 1": {Momentum: 1}, "adam_epsilon": {AdamEpsilon: -1}, "evaluate_every": {EvaluateEvery: -1},
		"same key": {Optimiser: Adam, Optimizer: Adam}, `"lbfgs"`: {Optimizer: "lbfgs"}, "warmup 11": {Warmup: 11},
		`schedule "linear"`: {Schedule: "linear"}, "decay 1": {Decay: 1}, "decay -1": {Decay: -1},
	} {
		if _, err := NewPlan(Plan{Settings: settings, Bundle: oneWeight()}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// Release 0.2.0 stored the step, the examples, the test examples, the metrics, the model and the moments, and nothing else.
func TestAStateOfTheLastReleaseGoesOn(t *testing.T) {
	f := newFederation(t, Settings{Optimiser: Momentum}, oneWeight("loss"))
	old := state{head: make([]byte, 32)}
	for i, word := range []uint64{7, 400, 40, math.Float64bits(0.25)} {
		old.setHead(i, word)
	}
	f.state = append(old.head, floats(2, 1)...)

	if r, err := f.plan.Result(f.state); err != nil || r.Round != 6 || r.Metrics["loss"] != 0.25 {
		t.Fatal(r, err)
	}
	r := f.round(func(int, []byte) *update { return &update{examples: 100, values: floats(2.5), metrics: []float64{0}} })
	if r.Round != 7 || !(math.Abs(float32At(r.Model, 0)-3.4) <= 1e-6) {
		t.Errorf("round %d, weight %v", r.Round, float32At(r.Model, 0))
	}
	if _, err := f.plan.Result(f.state[:len(f.state)-1]); err == nil {
		t.Error("a state that is cut off opens")
	}
}

func TestFilesKeepTypes(t *testing.T) {
	b := &Bundle{Tensors: []Tensor{
		{Name: "mask", DType: "I64", Stored: "BOOL"}, {Name: "half", DType: "F32", Stored: "F16"}, {Name: "count", DType: "I64"},
		{Name: "brain", DType: "F32", Stored: "BF16", Kind: kindWeight},
	}, Local: []Tensor{{Name: "frozen", DType: "F32", Kind: kindFixed}}, fixed: floats(math.Inf(-1))}
	b.Fixed = digest(b.fixed)

	var file bytes.Buffer
	require.NoError(t, b.WriteModel(&file, floats(1, -1.5, -3, 3.14159)))
	data := "\xfd\xff\xff\xff\xff\xff\xff\xff" + "\x00\x00\x80\xff" + "\x00\xbe" + "\x49\x40" + "\x01"
	if !strings.HasSuffix(file.String(), data) || !strings.Contains(file.String(), `"count":{"dtype":"I64"`) {
		t.Errorf("%q", file.String())
	}
	if values, err := b.ReadModel(file.Bytes()); err != nil || !bytes.Equal(values, floats(1, -1.5, -3, 3.140625)) {
		t.Error(values, err)
	}
	if _, err := b.ReadModel(file.Bytes()[:file.Len()-1]); err == nil {
		t.Error("a file that is cut off is read")
	}

	require.NoError(t, b.checkFixed(file.Bytes()))
	b.Fixed = digest(floats(0))
	if b.checkFixed(file.Bytes()) == nil {
		t.Error("other frozen values pass")
	}
	if read, err := ParseBundle(b.Encode()); err != nil || !bytes.Equal(read.Encode(), b.Encode()) || len(read.Local) != 1 {
		t.Error(read, err)
	}
}

func TestEveryShortFloatComesBack(t *testing.T) {
	for bits := range uint64(1 << 16) {
		for _, name := range []string{"F16", "BF16"} {
			element := elementTypes[name]
			if x := element.decode(bits); !math.IsNaN(x) && element.encode(x) != bits {
				t.Fatalf("%s %04x is %v, and becomes %04x", name, bits, x, element.encode(x))
			}
		}
		if x := float64(math.Float32frombits(uint32(bits) << 16)); !math.IsNaN(x) && x != elementTypes["BF16"].decode(bits) {
			t.Fatalf("BF16 %04x is not %v", bits, x)
		}
	}
}
