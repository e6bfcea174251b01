package analysis

import (
	"math"
	"reflect"
	"testing"
)

// TestRanksTellNoAge: where patients are counted for ranks is the same, however far out somebody is.
func TestRanksTellNoAge(t *testing.T) {
	opened := func(age float64) []float64 {
		tables := invented()
		for _, rows := range tables {
			for i, x := range rows.Columns["age"] {
				rows.Columns["age"][i] = min(x, 80)
			}
		}
		tables[1].Columns["age"][17] = age
		known := learn(t, question(t, "table1(age ~ arm)", Context{Dictionary: ward}), tables)
		return known["places"]
	}
	if younger, older := opened(95), opened(109); !reflect.DeepEqual(younger, older) {
		t.Errorf("places are %v and %v", younger, older)
	}
	if reflect.DeepEqual(opened(20), opened(109)) {
		t.Error("places do not depend on the age at all: this test sees nothing")
	}
}

// TestRanksOfAWideRange: ferritin can have 100,000 values. The test is nearly R's.
func TestRanksOfAWideRange(t *testing.T) {
	dictionary, tables := hospitals(t, "transplant")
	const r = 30.6227554820446 // kruskal.test(ferritin ~ stage)
	got := ask(t, question(t, "table1(ferritin ~ stage)", Context{Dictionary: dictionary}), tables)[0].Tests[0].Ranks
	if !(math.Abs(float64(*got)-r) <= 0.5) {
		t.Errorf("%v, R says %v", *got, r)
	}
}
