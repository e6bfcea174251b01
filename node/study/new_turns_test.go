package study

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestWhichStudiesStartInTurns(t *testing.T) {
	const question = "dictionary = 'dictionary.toml'\n[analysis]\nQ = 'lm(age ~ weight)'\n"
	const network = "dictionary = 'dictionary.toml'\n[analysis]\nQ = 'nnet(age ~ weight"
	readDictionary := func(string) ([]byte, error) {
		return []byte("[variable]\nage = { label = 'age', range = [18, 110] }\nweight = { label = 'weight', range = [30, 200] }\n"), nil
	}

	for name, c := range map[string]struct {
		text    string
		liars   int
		private bool
		want    bool
	}{
		"a question":     {text: question, want: true},
		"a task":         {text: "task = 'synthetic'\n"},
		"on shares":      {text: "reveal = 'coefficients'\n" + question},
		"a chosen stall": {text: question + "[deadlines]\nstall = 1000\n"},
		"f = 1":          {text: question, liars: 1},
		"with privacy":   {text: question, private: true},
		"DP-SGD":         {text: network + ")'\n[privacy]\nepsilon = 3\n"},
		"adaptive":       {text: network + ", adaptive = TRUE, revision = 6)'\n[privacy]\nepsilon = 3\n"},
	} {
		s, err := Parse([]byte("name = 'test'\n"+c.text), readDictionary)
		require.NoError(t, err)
		if c.private {
			s.Privacy = &Privacy{}
		}

		if got := CanStartInTurns(s, protocol.Thresholds{Parties: 6, Liars: c.liars}); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
