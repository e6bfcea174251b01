package describe

import (
	"math"
	"testing"

	"consilium/model/analysis/result"
)

// The lady tasting tea, as R's documentation of fisher.test has it.
func TestFisherSmall(t *testing.T) {
	tea := fisher([]float64{3, 1, 1, 3})
	want := []float64{6.408309, 0.4857143, 0.2117329, 621.9337505}
	for i, got := range []result.Number{tea.Estimate, tea.PValue, tea.Conf[0], tea.Conf[1]} {
		if !(math.Abs(float64(got)/want[i]-1) < 1e-6) {
			t.Errorf("figure %d is %v, R says %v", i, got, want[i])
		}
	}

	if got := fisher([]float64{0, 5, 4, 3}).Estimate; got != 0 {
		t.Errorf("with an empty cell the odds ratio is %v, want 0", got)
	}
}
