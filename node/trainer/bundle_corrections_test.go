package trainer

import (
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
)

// packedRegression returns the bundle of a program with standardise=True, as it is read from its file.
func packedRegression(t *testing.T, corrections ...string) *Bundle {
	b := &Bundle{Method: methodFit, Untrained: "hash", Tensors: []Tensor{{Name: "w", DType: "F32"}}, Inputs: []string{"sex"}, Outcome: "days"}
	b.options.Corrections = corrections
	b, err := ParseBundle(b.Encode())
	require.NoError(t, err)

	b.coding = &coding{ranges: map[string][2]float64{"days": {0, 300}}}
	b.preprocessing = preprocessing{Pooled: map[string]analysis.Statistics{"days": {Mean: 8, SD: 2}}}.encode()
	return b
}

func TestAPackedProgramGetsOnlyItsOwnCorrections(t *testing.T) {
	for _, want := range [][]string{nil, {standardisedOutcome}} {
		for _, inspect := range []bool{false, true} {
			frame := packedRegression(t, want...).startFrame(Start{Inspect: inspect})
			if !slices.Equal(frame.Corrections, want) {
				t.Errorf("the program is offered %v, want %v", frame.Corrections, want)
			}
		}
	}

	wantError(t, packedRegression(t, standardisedOutcome).matches(&initialModel{}), "its library is older")
	_, err := ParseBundle([]byte("corrections = ['later']"))
	wantError(t, err, "upgrade the node")
}

func TestTheLibraryKnowsTheSameCorrections(t *testing.T) {
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
from consilium._node import corrections, launch
assert all(corrections.request(launch.start(), name) for name in corrections.ALL)
list(consilium.rounds([("w", np.zeros(1, "f4"))]))
`, Config{})
	require.NoError(t, err)

	if got := s.plan.options.Corrections; !slices.Equal(got, knownCorrections) {
		t.Errorf("the packed program has %v, want %v", got, knownCorrections)
	}
}

func TestAModelRecordsTheScaleOfItsOutcome(t *testing.T) {
	old := packedRegression(t)
	corrected := packedRegression(t, standardisedOutcome)
	for b, want := range map[*Bundle]string{old: `{"factor":150,"offset":150}`, corrected: `{"factor":2,"offset":8}`} {
		if got := b.metadata()[keyScale]; got != want {
			t.Errorf("the scale is %s, want %s", got, want)
		}
		require.NoError(t, b.checkOptionsOf(b.metadata()))
	}

	wantError(t, corrected.checkOptionsOf(old.metadata()), "scale the outcome differently")
	wantError(t, old.checkOptionsOf(corrected.metadata()), "scale the outcome differently")
}

func TestAModelOfCountsRecordsThatItsOutcomeIsUnscaled(t *testing.T) {
	raw := packedRegression(t, rawOutcome)
	if got := raw.metadata()[keyScale]; got != `{"factor":1,"offset":0}` {
		t.Errorf("the scale is %s, want none", got)
	}
	require.NoError(t, raw.checkOptionsOf(raw.metadata()))
	wantError(t, raw.checkOptionsOf(packedRegression(t).metadata()), "scale the outcome differently")
	wantError(t, packedRegression(t).checkOptionsOf(raw.metadata()), "scale the outcome differently")
}

func TestAStandardisedOutcomeBringsItsRate(t *testing.T) {
	p, err := NewPlan(Plan{Bundle: packedRegression(t, standardisedOutcome), Parties: 3})
	require.NoError(t, err)
	if p.Rate != 0.01 {
		t.Errorf("the rate is %v, want 0.01", p.Rate)
	}
}

func TestAnEarlierPackOfAStandardisedRegressionIsWarnedOf(t *testing.T) {
	for name, c := range map[string]struct {
		metric      string
		corrections []string
		warns       bool
	}{
		"earlier":    {"absolute_error", nil, true},
		"current":    {"absolute_error", []string{standardisedOutcome}, false},
		"classifier": {"accuracy", nil, false},
	} {
		f := newJudged(t, "", "loss", c.metric)
		f.plan.options.Standardised = []string{"age"}
		f.plan.options.Corrections = c.corrections
		if warnings := f.report().Warnings; strings.Contains(strings.Join(warnings, " "), "Pack it again") != c.warns {
			t.Errorf("%s: got %q", name, warnings)
		}
	}
}
