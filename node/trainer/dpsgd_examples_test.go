package trainer

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/health"
	"consilium/protocol"
)

// examplesPlan is for the test program with some settings. All its examples are in every sample.
func examplesPlan(t *testing.T, settings map[string]any) *Plan {
	settings["clips"] = true
	return privatePlan(t, func(p *Plan) {
		p.Tensors = []Tensor{{Name: "w", DType: "F32", Shape: []int{4}}}
		p.Metrics = []string{"loss"}
		p.Tied = nil
		p.options.PerExample = true
		p.Sampling = 1
		p.Settings.Settings = settings
	})
}

func TestTheNodeCountsAndSamplesAScriptsOwnExamples(t *testing.T) {
	p := examplesPlan(t, map[string]any{"examples": 70})
	withTable := func(cfg *Config) { cfg.layout = tableLayout{Test: strings.Repeat("0", 1000)} }
	first := p.initialState(make([]byte, 16))

	count, err := start(t, p, "a1", withTable).UpdatePrivately(first, [32]byte{}, 0)
	require.NoError(t, err)
	if got := p.dp.count.Decode(count[p.Parties]); !(math.Abs(got-70) <= 0.01) {
		t.Errorf("the count is %v, want 70", got)
	}

	// Another trainer stands for a restart, after which the number has to come from the program again.
	step, err := start(t, p, "a1", withTable).UpdatePrivately(privateRound(t, p, first, 0, 1, 2, 3), [32]byte{}, 0)
	require.NoError(t, err)
	if got := p.dp.gradient.Decode(step[p.Parties]) / p.dp.Clip; !(math.Abs(got-70) <= 0.01) {
		t.Errorf("the sample has %v examples, want 70", got)
	}

	r, err := p.Report(first)
	require.NoError(t, err)
	if text := strings.Join(r.Warnings, " "); !strings.Contains(text, "Epsilon = 8 protects each example") ||
		strings.Contains(strings.ToLower(text), "each patient") {
		t.Errorf("the results say: %s", text)
	}
}

func TestALibraryThatCountsNoExamplesIsRefused(t *testing.T) {
	for _, examples := range []int{0, maxPrivateExamples + 1} {
		p := examplesPlan(t, map[string]any{"examples": examples})
		_, err := start(t, p, "a1", nil).UpdatePrivately(p.initialState(make([]byte, 16)), [32]byte{}, 0)
		if err == nil || !strings.Contains(err.Error(), "does not count") {
			t.Errorf("%d examples: got %v, want a refusal", examples, err)
		}
	}
}

func TestAPrivateTrainingWaitsWhileItsProgramFailsOnAllPatients(t *testing.T) {
	data := filepath.Join(t.TempDir(), "scans")
	p := examplesPlan(t, map[string]any{"examples": 70, "needs": data})
	h := start(t, p, "a1", nil)
	counted := privateRound(t, p, p.initialState(make([]byte, 16)), 0, 1, 2, 3)

	update, err := h.UpdatePrivately(counted, [32]byte{}, 0)
	if _, isOutage := errors.AsType[*health.OutageError](err); update != nil || !isOutage || !errors.Is(err, errFailsOnAll) {
		t.Fatalf("got %d words and %v, want an outage", len(update), err)
	}

	require.NoError(t, os.WriteFile(data, nil, 0o600))
	_, err = h.UpdatePrivately(counted, [32]byte{}, 0)
	require.NoError(t, err)
}

func withBoundedScaler(p *Plan) {
	p.options.PerExample = true
	p.options.Scalers = scalerColumns{{"age"}}
	p.options.ScalerBounds = [][2]float64{{20, 100}}
}

// agesOf returns a hospital's answer with so many ages of 40 and of 60, and some at the upper bound.
func agesOf(hospital int, each, oldest float64) *update {
	bounded := [3]float64{2*each + oldest, -each/2 + oldest, -each/2 - each + oldest}
	return &update{hospital: hospital, examples: int64(bounded[0]), scaled: []ownColumn{{Bounded: bounded}}}
}

func TestAPrivateScalerSharesTheNoisyCount(t *testing.T) {
	p := privatePlan(t, withBoundedScaler)
	first := p.initialState(floats(0, 0, 0, 0, 0))
	s, err := p.decodeState(first)
	require.NoError(t, err)
	_, blocks := p.layout(s)
	encode := func(u *update) protocol.Vector {
		v, err := encodeBlocks(blocks, u)
		require.NoError(t, err)
		return v
	}

	square := 0.0
	without := encode(agesOf(1, 5000, 0))
	for i, word := range encode(agesOf(1, 5000, 1)) {
		square += math.Pow(float64(word-without[i]), 2)
	}
	if bound := float64(privacy.Bound(p.dp.Charge.Rho, p.dp.Noises)); !(math.Sqrt(square) <= bound && math.Sqrt(square) > bound/2) {
		t.Errorf("the most extreme example moves the sum by %v, and the count is charged for %v", math.Sqrt(square), bound)
	}

	var sum protocol.Vector
	for hospital := 1; hospital <= 4; hospital++ {
		sum = addWithNoise(t, p, sum, encode(agesOf(hospital, 5000, 0)), [32]byte{byte(hospital)})
	}
	next, err := p.Apply(first, sum)
	require.NoError(t, err)
	s, err = p.decodeState(next)
	require.NoError(t, err)
	age := decodePreprocessing(s.section(sectionPreprocessing)).Scalers[0][0]
	if age.Mean == 50 || !(math.Abs(age.Mean-50) <= 0.5 && math.Abs(age.Variance-100) <= 10 && math.Abs(float64(s.examples())-40_000) <= 400) {
		t.Errorf("got %+v and %d examples, want noisy figures near 50, 100 and 40,000", age, s.examples())
	}
	if step, _, _ := p.Next(next); step != StepTrain {
		t.Errorf("the step after the count is %q", step)
	}
}

func TestAPrivateScalerKeepsToItsPackedBounds(t *testing.T) {
	p := privatePlan(t, withBoundedScaler)
	packed, err := ParseBundle(p.Encode())
	require.NoError(t, err)

	for _, c := range []struct {
		column  ownColumn
		isValid bool
	}{
		{ownColumn{Bounds: &[2]float64{20, 100}, Bounded: [3]float64{9, -9, 9}}, true},
		{ownColumn{Bounds: &[2]float64{20, 100}, Bounded: [3]float64{9, 10, 9}}, false},
		{ownColumn{Bounds: &[2]float64{20, 97}}, false},
		{ownColumn{}, false},
	} {
		if err := packed.options.checkBounds(scalerInputs{{Columns: []ownColumn{c.column}}}); (err == nil) != c.isValid {
			t.Errorf("%+v: got %v", c.column, err)
		}
	}

	for want, change := range map[string]func(*Bundle){
		"bounds=":          func(b *Bundle) { b.options.ScalerBounds = nil },
		"consilium.pooled": func(b *Bundle) { b.Pooled = []string{"age"} },
		"per_example":      func(b *Bundle) { b.options.PerExample = false },
	} {
		b := *packed
		change(&b)
		if _, err := NewPlan(Plan{Bundle: &b, Privacy: p.Privacy}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
