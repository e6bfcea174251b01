package nnet

import (
	"testing"

	"consilium/model/analysis/internal/adaptive"
	"consilium/model/fitted"
	"consilium/model/table"
)

func TestTheNoteNamesTheLevelsThatAPrivateModelDoesNotTellApart(t *testing.T) {
	for want, c := range map[string]struct{ levels, indicated []string }{
		"Inputs: state (3 levels, of which C is too rare for a weight of its own).": {[]string{"A", "B", "C"}, []string{"A", "B"}},

		"Inputs: state (3 levels).":                                {[]string{"A", "B", "C"}, []string{"A", "B", "C"}},
		"Inputs: state (4 levels, of which B and D count as one).": {[]string{"A", "B", "C", "D"}, []string{"A", "C"}},
		"Inputs: state (6 levels, of which 5 count as one).":       {[]string{"A", "B", "C", "D", "E", "F"}, []string{"A"}},
	} {
		var columns []fitted.Standardised
		for _, level := range c.indicated {
			columns = append(columns, fitted.Standardised{Factors: []fitted.Factor{{Variable: "state", Level: level}}})
		}
		f := adaptive.Fit{Problem: adaptive.Problem{Inputs: []*table.Variable{{Name: "state", Levels: c.levels}}}}
		if got, _ := describeFeatures(f, &fitted.Network{Columns: columns}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
