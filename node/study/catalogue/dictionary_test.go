package catalogue

import (
	"testing"

	"consilium/model/table"
)

func TestAPrivateDraftIsRecognisedWithAndWithoutNumbers(t *testing.T) {
	category := table.Variable{Name: "sex", Levels: []string{"F", "other"}}
	for _, c := range []struct {
		dictionary *table.Dictionary
		want       bool
	}{
		{nil, false},
		{&table.Dictionary{Missing: []string{"", "NA"}, Variables: []table.Variable{category, {Name: "age", Range: [2]float64{0, 110}}}}, false},
		{&table.Dictionary{Variables: []table.Variable{category, {Name: "age", Range: table.NoRange}}}, true},
		{&table.Dictionary{Missing: table.FixedMissing, Variables: []table.Variable{category}}, true},
	} {
		if got := LacksRanges(c.dictionary); got != c.want {
			t.Errorf("LacksRanges(%+v) = %v, want %v", c.dictionary, got, c.want)
		}
	}
}
