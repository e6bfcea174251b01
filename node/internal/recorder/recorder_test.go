package recorder

import (
	"testing"

	"consilium/model"
	"consilium/node/rounds"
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
