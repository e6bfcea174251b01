package study

import (
	"errors"
	"testing"

	"github.com/BurntSushi/toml"

	"consilium/internal/test/require"
)

func TestOnlyATrainingWithoutNoiseNeedsAChoice(t *testing.T) {
	for text, want := range map[string]bool{
		"task = 'synthetic'":                                       true,
		"task = 'synthetic'\nscheme = 'spdz'":                      true,
		"program.file = 'p.toml'":                                  true,
		"analysis.A = 'nnet(y ~ x)'":                               true,
		"analysis.A = 'nnet(y ~ x)'\nreveal = 'answer'":            true,
		"analysis = {A = 'table1(x)', B = 'summary(nnet(y ~ x))'}": true,

		"task = 'synthetic'\nprivacy.epsilon = 3":         false,
		"analysis.A = 'nnet(y ~ x)'\nprivacy.epsilon = 3": false,
		"analysis.A = 'glm(y ~ nnet, binomial)'":          false,
		"program = {file = 'p.toml', validate = true}":    false,
	} {
		var s Study
		_, err := toml.Decode(text, &s)
		require.NoError(t, err)
		if err := s.CheckChosen(false); (err != nil) != want {
			t.Errorf("%q: got %v, want a refusal: %v", text, err, want)
		}

		require.NoError(t, s.CheckChosen(true))
		s.Exact = true
		require.NoError(t, s.CheckChosen(false))
	}
}

func TestAStudyCannotBeBothPrivateAndExact(t *testing.T) {
	if _, err := Parse([]byte("task = 'synthetic'\nexact = true\nprivacy.epsilon = 3\n"), nil); !errors.Is(err, ErrExactWithNoise) {
		t.Errorf("got %v, want %v", err, ErrExactWithNoise)
	}
}
