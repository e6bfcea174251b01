package analysis

import (
	"testing"

	"consilium/model/analysis/internal/describe"
	"consilium/model/analysis/internal/engine"
)

// The search for quartiles begins with how many of each group are in a sixteenth of the range. Of somebody who is alone there,
// that would tell the group (the break quartiles-unswapped). After swapping it does so for about one of five.
func TestNobodyIsAloneInHisPartOfTheRange(t *testing.T) {
	told := 0
	for him := range 60 {
		var first [2]float64 // of those who died, how many are youngest, where he lives and where he died
		for died := range first {
			tables := invented()
			for _, rows := range tables {
				for i, age := range rows.Columns["age"] {
					rows.Columns["age"][i] = max(age, 40)
				}
			}
			tables[1].Columns["age"][him] = 20
			tables[1].Columns["died"][him] = float64(died)
			b := question(t, "table1(age ~ died)", Context{Dictionary: ward}).spec.Method.(describe.Table1)
			q := b.Quartiles(engine.State{"sums": {90, 90, 90, 0, 0, 90, 0, 0}})
			for _, rows := range tables {
				first[died] += q.Step(q.Start(engine.State{})).Local(rows)[6*describe.BinsPerRound]
			}
		}
		if first[0] != first[1] {
			told++
		}
	}
	if told > 20 {
		t.Errorf("the histogram reveals the outcome of %d of 60 patients, want at most 20", told)
	}
}
