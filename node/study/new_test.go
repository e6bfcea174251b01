package study

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/protocol"
)

func TestAScriptsBestAndPatienceGetTheDefaultsOfTheKeys(t *testing.T) {
	const packed = "method = 'fit'\nmetrics = ['loss', 'dice']\n[loop]\nepochs = 9\nbest = 'dice'\npatience = 3\n" +
		"[[tensor]]\nname = 'w'\ndtype = 'F32'\nkind = 'weight'\n"
	read := func(string) ([]byte, error) { return []byte(packed), nil }
	federation := Federation{Thresholds: protocol.Thresholds{Parties: 1}}

	for keys, want := range map[string]curve.Rule{
		"":                        {Metric: "dice", Patience: 3, InEpochs: true, Fullest: true, ForAll: true},
		"best = 'loss'":           {Metric: "loss", Least: true, Patience: 3, InEpochs: true, Fullest: true, ForAll: true},
		"patience = 7":            {Metric: "dice", Patience: 7, Fullest: true, ForAll: true},
		"best = 'last'":           {},
		"program.validate = true": {},
	} {
		s, err := Parse([]byte("name = 'a'\nprogram.file = 'p.toml'\n"+keys), read)
		require.NoError(t, err)
		s, err = Complete(s, federation, read)
		require.NoError(t, err)
		plan, err := s.ExternalPlan(federation.Thresholds)
		require.NoError(t, err)
		if plan.Rule != want {
			t.Errorf("with %q the rule is %+v, want %+v", keys, plan.Rule, want)
		}
	}
}
