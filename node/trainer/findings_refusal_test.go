package trainer

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
)

var noMean = difference("loss", "The loss is no mean.")

func TestAKnownDifferenceIsRefusedUnlessItIsAccepted(t *testing.T) {
	for _, c := range []struct {
		faults []Finding
		accept []string
		want   string
	}{
		{[]Finding{warning("The gradient is zero. [loss]"), uncheckedNoTable, faultOfOwnScale}, nil, ""},
		{[]Finding{noMean}, nil, "loss: The loss is no mean.\n" + `To train in spite of that, give consilium.fit accept=["loss"]`},
		{[]Finding{noMean}, []string{"loss"}, ""},
		{[]Finding{noMean, faultOfOwnStatistics}, []string{"loss"}, `accept=["loss", "rows"]`},
		{[]Finding{faultOfOwnTestRows}, []string{"rows"}, "metric: One test patient"},
		{[]Finding{fitted{Kind: "classes"}.fault()}, nil, "rows: The classes"},
	} {
		b := fitBundle(1)
		b.Findings, b.options.Accept = c.faults, c.accept
		if err := b.Refusal(); c.want == "" && err != nil || c.want != "" && !(errors.Is(err, ErrDiffers) && strings.Contains(err.Error(), c.want)) {
			t.Errorf("%q, accepting %q: %v, want %q", c.faults, c.accept, err, c.want)
		}
		b.Method = ""
		require.NoError(t, b.Refusal())
	}
}

func TestBatchNormNeedsAChoiceWhateverIsAccepted(t *testing.T) {
	b := fitBundle(1)
	b.needsNorm, b.options.Accept = true, differenceNames
	for _, choice := range []string{"eval", "group", "joint"} {
		wantError(t, b.Refusal(), "\n    norm=\""+choice)
	}
}

func TestAPackKeepsWhatItAccepts(t *testing.T) {
	packed := planOf(t, Plan{}).Bundle
	packed.options.Accept, packed.options.ChoosesJointNorm = []string{"loss", "norm"}, true
	b, err := ParseBundle(packed.Encode())
	require.NoError(t, err)
	if !slices.Equal(b.Accepted(), packed.Accepted()) || !b.options.ChoosesJointNorm {
		t.Errorf("the pack has %+v", b.options)
	}

	packed.options.Accept = []string{"all"}
	_, err = ParseBundle(packed.Encode())
	wantError(t, err, `accept names "all"`)
}

func TestJointNormsUnderSGDHaveToBeAccepted(t *testing.T) {
	for _, c := range []struct {
		optimiser           string
		accept              []string
		isStored, isRefused bool
	}{
		{optimiser: Adam},
		{optimiser: "sgd", isRefused: true},
		{optimiser: Momentum, accept: []string{"loss"}, isRefused: true},
		{optimiser: "sgd", accept: []string{"norm"}},
		{optimiser: "sgd", isStored: true},
	} {
		b := withNorms()
		b.options.Accept, b.options.ChoosesJointNorm = c.accept, !c.isStored
		_, err := NewPlan(Plan{Bundle: b, Parties: 3, Optimiser: c.optimiser})
		if (err != nil) != c.isRefused || errors.Is(err, ErrDiffers) != c.isRefused {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestABatchNormOfTheInputsIsJointUnaskedOrRefused(t *testing.T) {
	for want, plan := range map[string]Plan{
		"":                         {Optimiser: "sgd"},
		"Leave out local_steps":    {LocalSteps: 2},
		"consilium.StandardScaler": {Privacy: &privacy.Settings{Epsilon: 3, Delta: 1e-5, Noises: 3}},
	} {
		for _, isStated := range []bool{false, true} {
			plan.Bundle, plan.Parties = withNorms(), 3
			plan.JointNorms.OfInputs, plan.options.ChoosesJointNorm = true, isStated
			if _, err := NewPlan(plan); want == "" || isStated && plan.LocalSteps > 1 {
				require.NoError(t, err)
			} else {
				wantError(t, err, want)
			}
		}
	}
}

func TestATransformerThatTheTrialsHaveClearedIsNoDifference(t *testing.T) {
	hospitals := [][]fitted{{{Kind: "transformer", Class: "PCA", Digest: "a"}}, {{Kind: "transformer", Class: "PCA", Digest: "b"}}}
	for _, hasPassed := range []bool{false, true} {
		if got := findUnlikeFitted(hospitals, hasPassed); slices.ContainsFunc(got, Finding.isDifference) == hasPassed {
			t.Errorf("the trials have passed: %v, and the findings are %q", hasPassed, got)
		}
	}
}

func TestAveragesOfBatchNormMustBeFinite(t *testing.T) {
	p, err := NewPlan(Plan{Bundle: withNorms(), Parties: 2})
	require.NoError(t, err)
	for _, last := range []float64{1, math.NaN(), math.Inf(-1)} {
		body := floats(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0)
		putFloat(body, 10, last)
		header := replyHeader{Examples: 30, Norms: 10}
		header.Bytes = 44
		if _, err := p.readUpdate(bytes.NewReader(body), header, true); last == 1 {
			require.NoError(t, err)
		} else {
			wantError(t, err, "the averages of BatchNorm")
		}
	}
}
