package plain

import (
	"testing"

	"consilium/model/table"
)

func TestAComparedOutcomeKeepsItsComparison(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{{Name: "num"}, {Name: "age"}}}
	for outcome, want := range map[string]string{
		"num > 0": "num above 0", "I(num <= 2.5)": "num of at most 2.5", `num != "none"`: "num other than none", "num": "num",
	} {
		if got := Read("nnet("+outcome+" ~ age)", d).Outcome; got != want {
			t.Errorf("%s reads %q, want %q", outcome, got, want)
		}
	}
}
