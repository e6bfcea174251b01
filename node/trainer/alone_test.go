package trainer

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/model/privacy"
)

// The program's loss is 2 + |round − 3|/4 at this hospital.
func TestACopyThatTrainsAloneKeepsItsOwnBestRound(t *testing.T) {
	for best, want := range map[string]float64{"loss": 2, "": 2.5} {
		settings := Settings{Settings: map[string]any{"how": "overfits", "at": "a3"}}
		plan := planOf(t, Plan{Rounds: 5, SmallestSet: 3, Rule: curve.Rule{Metric: best, Least: true}, Settings: settings})
		hospital := start(t, plan, "a3", func(cfg *Config) { cfg.Number = 3 })
		untrained, err := hospital.Start()
		require.NoError(t, err)

		own, err := hospital.TrainAlone(untrained)
		require.NoError(t, err)
		if own.Alone["loss"] != want || own.Points[0].Metrics["loss"] != 2.75 {
			t.Errorf("best %q: got %+v, want %v alone and 2.75 for the joint model", best, own, want)
		}
	}
}

func TestAloneIsRefusedWithPrivacy(t *testing.T) {
	b := fitBundle(1)
	b.options.Alone = true
	_, err := NewPlan(Plan{Bundle: b, Parties: 4, Privacy: &privacy.Settings{}})
	if err == nil || !strings.Contains(err.Error(), "alone=True") {
		t.Errorf("got %v, want a refusal of alone=True", err)
	}
}
