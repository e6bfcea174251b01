package analysis

import (
	"math"
	"reflect"
	"testing"
)

// TestRanksTellNoAge: where patients are counted for ranks is the same, however far out somebody is. In a demonstration it tells his
// age.
func TestRanksTellNoAge(t *testing.T) {
	opened := func(exact bool, age float64) []float64 {
		tables := invented()
		for _, rows := range tables {
			for i, x := range rows.Columns["age"] {
				rows.Columns["age"][i] = min(x, 80)
			}
		}
		tables[1].Columns["age"][17] = age
		known := learn(t, question(t, "table1(age ~ arm)", Context{Dictionary: ward, Exact: exact}), tables)
		return known["places"]
	}
	for _, exact := range []bool{true, false} {
		younger := opened(exact, 95)
		older := opened(exact, 109)
		if reflect.DeepEqual(younger, older) == exact {
			t.Errorf("exact: %t: places are %v and %v", exact, younger, older)
		}
	}
}

// TestRanksOfAWideRange: ferritin can have 100,000 values. With each counted the test is R's, and nearly so in places.
func TestRanksOfAWideRange(t *testing.T) {
	dictionary, tables := hospitals(t, "transplant")
	const r = 30.6227554820446 // kruskal.test(ferritin ~ stage)
	for exact, off := range map[bool]float64{true: 1e-9, false: 0.5} {
		got := ask(t, question(t, "table1(ferritin ~ stage)", Context{Dictionary: dictionary, Exact: exact}), tables)[0].Tests[0].Ranks
		if !(math.Abs(float64(*got)-r) <= off) {
			t.Errorf("exact: %t: %v, R says %v", exact, *got, r)
		}
	}
}
