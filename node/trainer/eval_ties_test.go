package trainer

import (
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/model/loop"
)

func TestTheLossDecidesBetweenEqualAUCs(t *testing.T) {
	hospitals := scriptedHospitals{isScored: true, loss: func(round int) float64 { return math.Abs(float64(round) - 7) }}
	for breaksTies, want := range map[bool][2]int{true: {7, 10}, false: {0, 3}} {
		l := sgdLoop(20, 100, 1)
		l.BreaksTies = breaksTies
		b := scriptBundle(t, l, "loss", "auc")
		b.Scores = true

		p, final := hospitals.train(t, Plan{Bundle: b, Rule: curve.Rule{Metric: "auc", Patience: 3, ForAll: true, Fullest: true}})
		r, err := p.Report(final)
		require.NoError(t, err)
		if got := [2]int{r.Chosen, r.Round()}; got != want || strings.Contains(r.Text(), "rounded to two decimals") == breaksTies {
			t.Errorf("breaks_ties = %v: the kept and the last round are %v, want %v, and a warning only without it:\n%s", breaksTies, got, want,
				r.Text())
		}
	}
}

// The AUC rises by less than a hundredth until round 5, while the loss is least in round 1.
func TestTheThirdDecimalOfAnAUCChoosesTheEpoch(t *testing.T) {
	hospitals := scriptedHospitals{isScored: true, loss: func(round int) float64 { return math.Abs(float64(round) - 1) }}
	hospitals.score = func(round, i int) float64 {
		return float64(i%50)/50 + float64(i/50)*(0.3-0.001*math.Abs(float64(round)-5))
	}
	l := sgdLoop(20, 100, 1)
	l.FineAUC = true
	b := scriptBundle(t, l, "loss", "auc")
	b.Scores = true

	p, final := hospitals.train(t, Plan{Bundle: b, Rule: curve.Rule{Metric: "auc", Patience: 3, ForAll: true, Fullest: true}})
	r, err := p.Report(final)
	require.NoError(t, err)
	if r.Chosen != 5 || r.Round() != 8 {
		t.Errorf("round %d of %d is kept, want 5 of 8:\n%s", r.Chosen, r.Round(), r.Text())
	}
}

func TestNoLossOutweighsAHundredthOfAUC(t *testing.T) {
	p := &Plan{Bundle: &Bundle{Metrics: []string{"loss", "auc"}, Scores: true, Loop: &loop.Loop{BreaksTies: true}}}
	figure := func(auc, loss float64) float64 {
		return p.withTieBroken(auc, curve.Point{Metrics: map[string]float64{"loss": loss}})
	}

	for _, least := range []bool{false, true} {
		p.Rule = curve.Rule{Metric: "auc", Least: least}
		if p.Rule.Better(figure(0.71, 1e9), figure(0.7, -1e9)) == least || !p.Rule.Better(figure(0.7, 0.5), figure(0.7, 0.500001)) {
			t.Errorf("least = %v: want the AUC to decide first, and then the lower loss", least)
		}
	}
}

func TestOnlyANewPackThatChoosesByAnAUCHasFourDecimals(t *testing.T) {
	for name, c := range map[string]struct {
		bundle Bundle
		best   string
		want   bool
	}{
		"a new pack":         {best: "auc", want: true},
		"another metric":     {best: "loss"},
		"no metric":          {},
		"a pack of 0.16.0":   {best: "auc", bundle: Bundle{Untrained: "00", Loop: &loop.Loop{}}},
		"a pack of 0.17.0":   {best: "auc", bundle: Bundle{Untrained: "00", Loop: &loop.Loop{BreaksTies: true}}},
		"a pack that has it": {best: "auc", bundle: Bundle{Untrained: "00", Loop: &loop.Loop{FineAUC: true}}, want: true},
	} {
		c.bundle.Metrics, c.bundle.Scores = []string{"loss", "auc"}, true
		c.bundle.takeLoop(&loop.Loop{Best: c.best})
		if got := strings.Contains(string(c.bundle.Encode()), "fine_auc"); got != c.want {
			t.Errorf("%s: the pack has the key: %v, want %v", name, got, c.want)
		}
		if c.bundle.Loop.BreaksTies != (name == "a pack of 0.17.0") {
			t.Errorf("%s: breaks_ties has become %v", name, c.bundle.Loop.BreaksTies)
		}
		if !c.bundle.Loop.HasStepsOf(&loop.Loop{Best: c.best}) {
			t.Errorf("%s: the script no longer has the steps of its pack", name)
		}
	}
}
