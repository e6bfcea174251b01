package trainer

import (
	"errors"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/curve"
	"consilium/model/disclosure"
	"consilium/model/privacy"
	"consilium/protocol"
)

func columnOf(values []float64) ownColumn {
	c := ownColumn{Name: "x", Count: int64(len(values)), Uncommon: disclosure.Uncommon(values)}
	for _, x := range values {
		c.Mean += x / float64(c.Count)
	}
	for _, x := range values {
		c.Variance += (x - c.Mean) * (x - c.Mean) / float64(c.Count)
	}
	return c
}

// scalingHospitals returns hospitals whose trials have found these values in the column x.
func scalingHospitals(t *testing.T, values ...[]float64) (hospitals []*Trainer) {
	b := oneWeight("loss")
	b.options.Scalers = scalerColumns{{"x"}}
	plan, err := NewPlan(Plan{Bundle: b, Parties: len(values), SmallestSet: 3})
	require.NoError(t, err)
	for i, own := range values {
		h := New(t.Context(), plan, Config{Number: i + 1})
		h.summedScalers = scalerInputs{{Columns: []ownColumn{columnOf(own)}, Rows: len(own)}}
		hospitals = append(hospitals, h)
	}
	return hospitals
}

// fitScalers plays the remaining sums, and returns the state with its figures.
func fitScalers(t *testing.T, state []byte, hospitals []*Trainer) ([]byte, [][]scaledColumn) {
	for {
		s, err := hospitals[0].decodeState(state)
		require.NoError(t, err)
		if figures := decodePreprocessing(s.section(sectionPreprocessing)).Scalers; figures != nil {
			return state, figures
		}
		state, err = poolingRound(t, state, hospitals)
		require.NoError(t, err)
	}
}

func indicator(ones int) []float64 {
	return append(slices.Repeat([]float64{1}, ones), make([]float64, 100-ones)...)
}

func TestAScalerHasThePooledMomentsInAnyUnit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for _, c := range []struct{ mean, sd float64 }{{0, 1}, {-5e5, 0.1}, {1e-9, 1e-10}, {1.7e18, 1e16}} {
		values := make([][]float64, 4)
		for i := range values {
			for range 20 + 70*i {
				values[i] = append(values[i], c.mean+c.sd*(random.NormFloat64()+float64(i)))
			}
		}
		hospitals := scalingHospitals(t, values...)
		_, figures := fitScalers(t, hospitals[0].initialState(nil), hospitals)

		got, want := figures[0][0], columnOf(slices.Concat(values...))
		if got.Count != want.Count || !(math.Hypot((got.Mean-want.Mean)/c.sd, got.Variance/want.Variance-1) < 1e-7) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestAScalerDescribesNoSmallGroup(t *testing.T) {
	for name, c := range map[string]struct {
		ones        []int
		rowsOfFirst int // patient
		isRefused   bool
	}{
		"just enough":            {[]int{50, 5, 5}, 1, false},
		"an empty level":         {[]int{0, 0, 0}, 1, false},
		"one patient":            {[]int{0, 1, 0}, 1, true},
		"all but one patient":    {[]int{100, 99, 100}, 1, true},
		"nine beside a hospital": {[]int{50, 5, 4}, 1, true},
		"two hospitals":          {[]int{50, 50, 0}, 1, true},
		"a mark of one hospital": {[]int{100, 0, 0}, 1, true},
		"three patients' visits": {[]int{20, 20, 20}, 20, true},
	} {
		hospitals := scalingHospitals(t, indicator(c.ones[0]), indicator(c.ones[1]), indicator(c.ones[2]))
		for _, h := range hospitals {
			h.cfg.layout.Test = strings.Repeat("0", 100)
			for row := range 100 {
				h.cfg.layout.Patients = append(h.cfg.layout.Patients, max(0, row+1-c.rowsOfFirst))
			}
		}

		state := hospitals[0].initialState(nil)
		if v, _ := hospitals[0].Update(state); slices.Min(v) < 0 || slices.Max(v) > 1 {
			t.Errorf("%s: the first update has more than flags: %v", name, v)
		}
		_, err := poolingRound(t, state, hospitals)
		if (err != nil) != c.isRefused || err != nil && !strings.Contains(err.Error(), `for "x"`) {
			t.Errorf("%s: the first sum ends with %v", name, err)
		}
	}
}

func TestAScalersSumsCoverOneSet(t *testing.T) {
	hospitals := scalingHospitals(t, indicator(20), indicator(30), indicator(40), indicator(50), nil)
	plan := hospitals[0].Plan
	plan.Helpers = 1
	present := append(slices.Clone(hospitals[:3]), helperOf(t, plan))
	state, err := poolingRound(t, plan.initialState(nil), present)
	require.NoError(t, err)

	if v, err := hospitals[3].Update(state); v != nil || err != nil || plan.PoolingHospitals(state) != 4 {
		t.Errorf("a latecomer adds %v (%v), and the sum needs %d members", v, err, plan.PoolingHospitals(state))
	}
	if _, err := poolingRound(t, state, present[1:]); err == nil {
		t.Error("a sum over another set is used")
	}
	if _, err := plan.Apply(state, protocol.Vector{1, 1, 1, 0, 0, 300, math.MaxInt64, 0, 0, 0, 0, 0}); !errors.Is(err, model.ErrFalseUpdate) {
		t.Errorf("an impossible mean gives %v", err)
	}
	if _, figures := fitScalers(t, state, present); !(math.Abs(figures[0][0].Mean-0.3) < 1e-12) {
		t.Errorf("got %+v, want a mean of 0.3", figures)
	}
}

func TestAScalerStaysWithItsModel(t *testing.T) {
	hospitals := scalingHospitals(t, indicator(20), indicator(30), indicator(40))
	plan := hospitals[0].Plan
	state, want := fitScalers(t, plan.initialState(nil), hospitals)
	path, file := writeModel(t, plan, state)

	for _, plan.Validate = range []bool{false, true} {
		later := New(t.Context(), plan, Config{Start: path})
		first, err := later.Start()
		require.NoError(t, err)
		if _, got := fitScalers(t, first, []*Trainer{later}); !reflect.DeepEqual(got, want) {
			t.Errorf("a later study has %v, want %v", got, want)
		}
	}

	plan.options.Scalers = scalerColumns{{"y"}}
	_, validation := New(t.Context(), plan, Config{Start: path}).Start()
	if _, prediction := plan.ReadTrained(file); validation != errNoScalers || prediction != errNoScalers {
		t.Errorf("with other columns: %v, and %v", validation, prediction)
	}

	plan.Method = methodFit
	if _, err := NewPlan(Plan{Bundle: plan.Bundle, Privacy: &privacy.Settings{}}); err == nil || !strings.Contains(err.Error(), "Scaler") {
		t.Errorf("with differential privacy: %v", err)
	}
}

// scalingProgram learns the means of two scalers. Its rows are the three arguments of arange and the number of columns. It hides
// scikit-learn, which takes long to import.
const scalingProgram = `
import sys
sys.modules["sklearn"] = None
import consilium, numpy as np
*span, columns = map(int, consilium.start()["rows"].split())
x = np.arange(*span)[:, None].repeat(columns, 1)
first = consilium.StandardScaler().fit(x)
second = consilium.StandardScaler().fit(-x)
for task in consilium.rounds([("w", np.zeros(2, "f4"))]):
    task.answer([np.array([first.mean_[0], second.mean_[0]]) / 10], len(x))
`

func TestAProgramGetsItsScalersDespiteRestarts(t *testing.T) {
	s, err := packPython(t, "numpy", scalingProgram, Config{Rows: []byte("0 20 1 1")})
	require.NoError(t, err)
	s.plan.Parties = 3
	keep := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	hospital := func(number int, rows string) *Trainer {
		cfg := s.config(number, keep[number-1])
		cfg.Rows = []byte(rows)
		h := New(t.Context(), s.plan, cfg)
		t.Cleanup(h.Close)
		return h
	}

	state := s.plan.initialState(nil)
	small := hospital(3, "0 9 1 1")
	if _, err := small.Update(state); err == nil {
		t.Error("a hospital that is too small for the count enters the set")
	}
	small.Close()
	all := []*Trainer{hospital(1, "0 20 1 1"), hospital(2, "20 40 1 1"), hospital(3, "40 81 1 2")}
	if _, err := poolingRound(t, state, all); !errors.As(err, &otherColumnsError{}) {
		t.Errorf("a further column gives %v", err)
	}
	all[2].Close()
	all[2] = hospital(3, "40 81 1 1")
	state, err = poolingRound(t, state, all)
	require.NoError(t, err)

	refusesOtherRows := func(when string) {
		h := hospital(3, "41 82 1 1")
		defer h.Close()
		if _, err := h.Update(state); !errors.Is(err, errScalerInputVaries) {
			t.Errorf("other rows %s give %v", when, err)
		}
	}
	all[2].Close()
	refusesOtherRows("between the sums")
	all[2] = hospital(3, "80 39 -1 1")
	state, _ = fitScalers(t, state, all)
	state = sum(t, sum(t, state, all), all)
	if r, _ := s.plan.Result(state); !(math.Hypot(float32At(r.Model, 0)-4, float32At(r.Model, 1)+4) < 1e-5) {
		t.Errorf("the model is %v and %v, want 4 and -4", float32At(r.Model, 0), float32At(r.Model, 1))
	}
	all[2].Close()
	refusesOtherRows("in the training")
}

func TestPackingRefusesAScalerThatCannotBeSummed(t *testing.T) {
	for want, change := range map[string][2]string{
		"from one launch":   {"fit(-x)", "fit(np.random.default_rng().permutation(x)[:500])"},
		"depend on another": {"fit(-x)", "fit(first.transform(x))"},
		"contains figures":  {`np.zeros(2, "f4")`, "first.scale_"},
	} {
		_, err := packPython(t, "numpy", strings.Replace(scalingProgram, change[0], change[1], 1), Config{Rows: []byte("0 999 1 1")})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestARestartedLoopIsNamedInTheResults(t *testing.T) {
	plan := planOf(t, Plan{Rounds: 9})
	keep := t.TempDir()
	state := plan.initialState(nil)
	for restarts := range 2 {
		h := start(t, plan, "a", func(cfg *Config) { cfg.Keep = keep })
		for range 3 {
			state = sum(t, state, []*Trainer{h})
		}
		h.Close()

		var r curve.Report
		require.NoError(t, r.AddRemarks(keep, "a"))
		if len(r.Remarks) != restarts || restarts > 0 && !strings.Contains(r.Remarks[0].Text, "anew in round 3") {
			t.Errorf("after %d restarts: %v", restarts, r.Remarks)
		}
	}
}
