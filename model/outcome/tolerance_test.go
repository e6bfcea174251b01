package outcome

import (
	"reflect"
	"testing"

	"consilium/model/table"
)

func TestToleranceOf(t *testing.T) {
	const options = " ~ ., tolerant = T"
	for call, want := range map[string]*table.Tolerance{
		"y ~ .":                   nil,
		"y ~ ., tolerant = FALSE": nil,
		"log(y)" + options:        {Outcome: []string{"y"}, Event: "log(y)"},
		"factor(y)" + options:     {Outcome: []string{"y"}, Event: "y", Role: table.AsClasses},
		"I(y > 7)" + options:      {Outcome: []string{"y"}, Event: "(y > 7)", Role: table.AsCompared},
		"Surv(t, y)" + options:    {Outcome: []string{"t", "y"}, Event: "y", Role: table.AsClasses, Times: []string{"t"}},

		"y" + options + ", subset = age > 17": {Outcome: []string{"y"}, Event: "y", Selecting: []string{"age"}},
	} {
		if got := ToleranceOf([]string{"summary(nnet(" + call + "))"}, Selection{}); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", call, got, want)
		}
	}
}

func TestCompleteVariablesStayStrict(t *testing.T) {
	questions := []string{"nnet(y ~ ., tolerant = TRUE)"}
	if got := ToleranceOf(questions, Selection{Complete: true}); got != nil {
		t.Errorf("with complete = true: got %+v, want nil", got)
	}
	if got := ToleranceOf(questions, Selection{Complete: []any{"crp"}}).Selecting; !reflect.DeepEqual(got, []string{"crp"}) {
		t.Errorf("got the strict variables %q, want crp", got)
	}
}
