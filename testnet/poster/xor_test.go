package poster

import (
	"log/slog"
	"math"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
)

// Three steps are too few for right answers, but their weights and losses equal those in the clear.
func TestXOR(t *testing.T) {
	r, err := XOR(t.Context(), XOROptions{
		Bits:       512,
		Iterations: 3,
		Seed:       5,
		Logger:     slog.New(slog.DiscardHandler),
		Tell:       func(int, float64, time.Duration) {},
	})
	require.NoError(t, err)
	if r.WeightsMaxDiff > r.Bound || r.Bound > 1e-6 || r.WeightsMaxDiff == 0 {
		t.Errorf("weights are %v from those in the clear, the bound is %v", r.WeightsMaxDiff, r.Bound)
	}
	if len(r.Loss) != 3 || !(r.Loss[2] < r.Loss[0]) {
		t.Errorf("losses %v", r.Loss)
	}
	for i, p := range r.Predictions {
		if !(math.Abs(p-r.Clear[i]) <= 1e-8) {
			t.Errorf("input %v gives %v, in the clear %v", r.Inputs[i], p, r.Clear[i])
		}
	}
}

// What a run says that it has learnt is about that run.
func TestLessonsQuoteTheRun(t *testing.T) {
	x := &xorExhibit{XORReport: &XORReport{Loss: make([]float64, 7), Decryptions: 882, WeightsMaxDiff: 3e-9}}
	lessons := strings.Join(x.lessons(), " ")
	for _, want := range []string{"revealed 7.", "within 3e-09", "882 of them"} {
		if !strings.Contains(lessons, want) {
			t.Errorf("%q is not in: %s", want, lessons)
		}
	}
}
