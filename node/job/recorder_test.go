package job

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/model"
	"consilium/node/rounds"
	"consilium/node/study"
)

func TestTheEvaluationOfANetworkIsNoStepOfTheModel(t *testing.T) {
	for _, c := range []struct {
		asks   bool
		trains int
		want   string
	}{
		{true, 7, "a step of the model"},
		{true, 0, "how good the model is"},
		{false, 0, "a step of the model"}, // a task does not count its rounds of training
	} {
		if got := describeSum(&rounds.RoundReport{Step: model.StepTrain, Trains: c.trains}, c.asks); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestOnlyExactQuestionsHaveTwoWordsPerValue(t *testing.T) {
	const (
		text       = "name = 'a'\ndictionary = 'd.toml'\n[analysis]\nage = 'lm(age ~ 1)'\n"
		dictionary = "[variable]\nage = { range = [0, 120] }\n"
	)
	for privacy, want := range map[string]int{"": 3, "[privacy]\nepsilon = 1\n": 6} {
		s, err := study.Parse([]byte(text+privacy), func(string) ([]byte, error) { return []byte(dictionary), nil })
		require.NoError(t, err)
		if got := countValues(6, s); got != want {
			t.Errorf("with %q, six words count as %d values, want %d", privacy, got, want)
		}
	}
}
