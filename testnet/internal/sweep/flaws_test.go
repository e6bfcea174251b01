package sweep

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/testnet/internal/cohort"
)

func TestARunWarnsOfAUselessModel(t *testing.T) {
	c, err := cohort.FromTask(t.Context(), "synthetic", "", 4, 1)
	require.NoError(t, err)

	for rate, isUseless := range map[string]bool{"1": false, "60": true} {
		f := synthetic(t, 4, 1, "")
		text := "name = 'net'\ndictionary = 'd.toml'\nanalysis.net = 'nnet(disease ~ age + chol + thalach, rounds = 2, rate = " + rate + ")'\n"
		f.Study, err = study.Parse([]byte(text), func(string) ([]byte, error) { return c.DictionaryText() })
		require.NoError(t, err)
		_, err = f.Study.Settle(f.Thresholds)
		require.NoError(t, err)
		f.Learner = NewQuestions(f.Study.Questions(), c.Tables)

		cautions := finished(t, f).Cautions
		if slices.Contains(cautions, "the result is no better than a constant prediction, judged by its loss") != isUseless {
			t.Errorf("rate %s: %q", rate, cautions)
		}
	}
}
