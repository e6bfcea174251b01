package trainer

import (
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
)

func TestAPrivateTrainingThatHasNotConvergedSaysSo(t *testing.T) {
	for _, c := range []struct {
		rate, slope float64
		want        string
	}{
		{0.5, 0, ""},
		{0.001, 0, "change the weights little"},
		{0.5, -0.05, "still fell"},
		{0.5, 0.05, "rose"},
	} {
		p := privatePlan(t, func(p *Plan) {
			p.Optimiser = Adam
			p.Rate = c.rate
		})
		state := p.initialState(floats(4, -4, 0, 4, -4)) // the gradient leads these weights towards 0
		for round := 0; round <= p.LastRound(); round++ {
			state = privateRound(t, p, state, 1+c.slope*float64(round), 1, 2, 3, 4)

			report, err := p.Report(state)
			require.NoError(t, err)
			got := strings.Join(report.Warnings, " ")
			warns := strings.Contains(got, "converged")
			if round < p.Rounds && warns || round == p.LastRound() && (warns != (c.want != "") || !strings.Contains(got, c.want)) {
				t.Errorf("%+v, after round %d: %s", c, round, got)
			}
		}
	}
}

func TestGradientsBelowAdamsEpsilonAreNamed(t *testing.T) {
	for _, c := range []struct {
		gradient float64
		settings Settings
		warns    bool
	}{
		{1e-4, Settings{}, false},
		{0, Settings{}, false},
		{3e-7, Settings{}, true},
		{3e-7, Settings{AdamEpsilon: 1e-9}, false},
		{2e-8, Settings{AdamEpsilon: 1e-9}, true},
		{2e-8, Settings{AdamEpsilon: 1e-9, Range: 0.01}, false},
	} {
		tensors := []Tensor{{Name: "encoder", DType: "F32", Shape: []int{1}}, {Name: "decoder", DType: "F32", Shape: []int{1}}}
		p, err := NewPlan(Plan{Bundle: &Bundle{Method: methodFit, Tensors: tensors}, Settings: c.settings, Parties: 4, Rounds: 50})
		require.NoError(t, err)
		s, err := p.decodeState(p.initialState(nil))
		require.NoError(t, err)

		// This is Adam's second moment after 50 equal gradients.
		s.setHead(headStep, 51)
		for i, gradient := range []float64{c.gradient, 0.01} {
			putFloat(s.moments, p.Size()+i, gradient*gradient*(1-math.Pow(0.999, 50)))
		}
		if got := strings.Join(p.warningsAt(s), " "); strings.Contains(got, "those of encoder") != c.warns {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestAPrivateClassifierThatIsWorseThanGuessingSaysSo(t *testing.T) {
	p := privatePlan(t, func(*Plan) {})
	p.Scores = true
	for loss, warns := range map[float64]bool{1.77: true, 0.7: false} {
		var r curve.Report
		r.Points = []curve.Point{{Tested: 1000, Metrics: map[string]float64{"loss": loss}}}
		if got := p.describeHighLoss(r); (got != nil) != warns {
			t.Errorf("a loss of %v: %q", loss, got)
		}
	}
}
