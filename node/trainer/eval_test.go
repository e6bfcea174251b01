package trainer

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// contributions plays a step, and lists the hospitals that have a vector in each round of its evaluation, with the round's name.
func (f *federation) contributions(answer func(number int, model []byte) *update) (rounds []string) {
	f.Helper()
	f.step(func(step string, number int, model []byte) *update {
		a := answer(number, model)
		s, _ := f.plan.decodeState(f.state)
		if SumsMetrics(step) {
			if number == 1 {
				rounds = append(rounds, f.plan.Aggregate(f.state)[64:]+" ")
			}
			a.hospital = number
			if v, _ := f.plan.encode(s, a); v != nil {
				rounds[len(rounds)-1] += fmt.Sprint(number)
			}
		}
		return a
	})
	return rounds
}

func TestNobodyAddsZerosToAMetric(t *testing.T) {
	nan := math.NaN()
	metrics := [5][]float64{1: {1, 1, nan, 7, 1}, 2: {2, 2, 2, nan, 2}, 3: {3, 3, 3, nan, 3}, 4: {4, nan, 4, nan, 4}}
	f := newFederation(t, Settings{}, oneWeight("loss", "dice", "recall", "rare", "error"))

	got := f.contributions(func(number int, model []byte) *update {
		return &update{examples: 100, values: model, testExamples: 10, metrics: metrics[number]}
	})
	if want := []string{"/evaluation-1 1234", "/evaluation-2 123", "/evaluation-3 234"}; !slices.Equal(got, want) {
		t.Errorf("rounds %q, want %q", got, want)
	}
	if r := observe(t, f.plan, f.state); fmt.Sprint(r.Metrics) != "map[dice:2 error:2.5 loss:2.5 recall:3]" {
		t.Error(r.Metrics)
	}
}

// The accuracy of four hospitals beside the confusion matrix of three would reveal the accuracy of the fourth.
func TestAccuracyHasTheSetOfTheScores(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*update)
		rounds  []string
		metrics string
	}{
		"no scores": {
			func(a *update) {
				a.scores = nil
				a.labels = nil
			},
			[]string{"/evaluation-1 123", "/evaluation-1 123", "/evaluation-2 1234"}, "map[accuracy:2 loss:2.5]",
		},
		"no accuracy": {
			func(a *update) { a.metrics[1] = math.NaN() }, []string{"/evaluation-1 1234", "/evaluation-1 1234"}, "map[loss:2.5]",
		},
	} {
		b := oneWeight("loss", "accuracy")
		b.Classes = 3
		f := newFederation(t, Settings{}, b)
		got := f.contributions(func(number int, model []byte) *update {
			a := classified(model, 0, [9]int{20, 0, 0, 0, 20})
			a.metrics = []float64{float64(number), float64(number)}
			if number == 4 {
				c.change(a)
			}
			return a
		})

		if metrics := fmt.Sprint(observe(t, f.plan, f.state).Metrics); !slices.Equal(got, c.rounds) || metrics != c.metrics {
			t.Errorf("%s at one hospital: rounds %q, metrics %s", name, got, metrics)
		}
	}
}

// Whichever hospital has the three patients of a small cell, every revealed sum is the same.
func TestSumsOfAnEvaluationNameNoHospital(t *testing.T) {
	var revealed []string
	for owner := 1; owner <= 4; owner++ {
		b := oneWeight("loss")
		b.Classes = 3
		f := newFederation(t, Settings{}, b)

		var sums []int64
		f.step(func(_ string, number int, model []byte) *update {
			a := classified(model, 1, [9]int{20, 0, 0, 0, 20})
			if number == owner {
				a = classified(model, 1, [9]int{20, 3, 0, 0, 17})
			}

			s, _ := f.plan.decodeState(f.state)
			a.hospital = number
			v, _ := f.plan.encode(s, a)
			if number == 1 {
				sums = append(sums, make([]int64, len(v))...)
			}
			for i, x := range v {
				sums[len(sums)-len(v)+i] += x
			}
			return a
		})
		revealed = append(revealed, fmt.Sprint(sums))
	}

	if len(slices.Compact(revealed)) != 1 {
		t.Errorf("the sums depend on the hospital:\n%q", revealed)
	}
}

func TestAFlagThatAnotherHospitalHasSetRevealsNothing(t *testing.T) {
	f := newFederation(t, Settings{}, oneWeight("loss"))
	f.step(func(step string, number int, model []byte) *update {
		a := &update{examples: 100, values: model, testExamples: 10, metrics: []float64{1}}
		if step == StepMeasure && number > 2 { // they never had the metric
			a.testExamples = 0
		}
		return a
	})

	if r := observe(t, f.plan, f.state); len(r.Metrics) > 0 || r.Round != 1 || !r.Evaluated {
		t.Errorf("%+v", r.Result)
	}
}

func TestARestartedHospitalContributesWhatItFlagged(t *testing.T) {
	plan := planOf(t, Plan{})
	keep := t.TempDir()
	restart := func() *Trainer { return start(t, plan, "a1", func(c *Config) { c.Keep = keep }) }
	h := restart()
	state, err := h.Start()
	require.NoError(t, err)
	state = sum(t, state, []*Trainer{h})
	update, err := h.Update(state)
	require.NoError(t, err)
	state, err = h.Apply(state, update)
	require.NoError(t, err)

	if r, _ := plan.Result(sum(t, state, []*Trainer{restart()})); r.Metrics["loss"] != 0.5 {
		t.Errorf("after a restart: %+v", r)
	}

	require.NoError(t, os.Truncate(filepath.Join(keep, measurementFile), 50))
	if v, err := restart().Update(state); v != nil || err != nil {
		t.Errorf("with a torn file it does not abstain: %v, %v", v, err)
	}
}
