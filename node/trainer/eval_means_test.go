package trainer

import (
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// The first outcome is ranked perfectly and the second in reverse. Every third label of the second is unknown, and has a score that
// would spoil either.
func TestUnknownLabelsAreSkippedForTheirOutcome(t *testing.T) {
	const n = 120
	scores := make([]float64, 2*n)
	labels := make([]float64, 2*n)
	for i := range n {
		scores[i] = 0.2 + 0.6*float64(i%2)
		labels[i] = float64(i % 2)
		scores[n+i] = 1 - scores[i]
		labels[n+i] = labels[i]
		if i%3 == 0 {
			scores[n+i] = scores[i]
			labels[n+i] = -1
		}
	}

	b := oneWeight("auc_1", "auc_2")
	b.Scores = true
	f := newFederation(t, Settings{}, b)
	f.step(func(_ string, number int, model []byte) *update {
		own := slices.Clone(labels)
		if number == 4 { // it never records the second outcome, and still trains
			copy(own[n:], slices.Repeat([]float64{-1}, n))
		}
		u := &update{examples: 100, testExamples: n, values: model}
		var err error
		u.scores, u.labels, err = f.plan.readScores(floats(slices.Concat(scores, own)...), 2*n)
		require.NoError(t, err)
		return u
	})

	r := observe(t, f.plan, f.state)
	if second, told := r.Metrics["auc_2"]; r.Metrics["auc_1"] != 1 || second != 0 || !told || r.Tested != 3*n || r.Hospitals != 4 {
		t.Errorf("%v of %d test examples, and %d hospitals train", r.Metrics, r.Tested, r.Hospitals)
	}

	if predicted, _, err := readClasses(floats(0, 1, 2, 0, -1, -100), 3, 3); err != nil || len(predicted) != 1 {
		t.Errorf("of three classes %v are kept: %v", predicted, err)
	}
}

func TestAMetricBeyondItsWordsIsNamed(t *testing.T) {
	var log strings.Builder
	plan := newFederation(t, Settings{}, oneWeight("loss", "cost", "undefined")).plan
	h := New(t.Context(), plan, Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})

	u := &update{testExamples: 100, metrics: []float64{1, 1e9, math.NaN()}}
	h.warnOfAbstentions(u)
	if said := log.String(); strings.Count(said, "too large") != 1 || !strings.Contains(said, "metric=cost") || plan.hasMetric(u, 1) {
		t.Error(said)
	}
}

func TestNamesAreBoundedAndDistinct(t *testing.T) {
	long := strings.Repeat("x", maxTensorName+1)
	for _, c := range []struct {
		want   string
		change func(*Bundle)
	}{
		{`two metrics are named "loss"`, func(b *Bundle) { b.Metrics = []string{"loss", "loss"} }},
		{"from 1 to 100", func(b *Bundle) { b.Metrics = []string{long} }},
		{`two tensors are named "w"`, func(b *Bundle) { b.Local = []Tensor{{Name: "w", DType: "F32", Kind: kindOwn}} }},
		{"from 1 to 500", func(b *Bundle) { b.Tensors[0].Name = long }},
	} {
		b := oneWeight()
		c.change(b)
		if err := b.check(); err == nil || !strings.Contains(err.Error(), c.want) || len(err.Error()) > 200 {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}
