package analysis

import (
	"slices"
	"strings"
	"testing"

	"consilium/model/disclosure"
	"consilium/model/table"
)

// many are hospitals of 30 patients each, of whom so many are smokers with severe pain.
func many(here ...int) []*table.Table {
	var tables []*table.Table
	for h, n := range here {
		rows := invented()[h%3].Select(func(row int) bool { return row < 30 })
		for i := range rows.Rows {
			rows.Patients = append(rows.Patients, uint64(1000*h+i))
			rows.Columns["pain"][i] = 0
			if i%7 == h%7 { // a few who do not smoke, at each hospital
				rows.Columns["pain"][i] = 3
				rows.Columns["smoker"][i] = 0
			}
		}
		for i := range n {
			rows.Columns["smoker"][i] = 2
			rows.Columns["pain"][i] = 3
		}
		rows.Secrets = disclosure.Secrets{Key: []byte{byte(h)}}
		tables = append(tables, rows)
	}
	return tables
}

const scatteredQuestion = `glm(smoker == "current" and pain == "severe" ~ age, binomial)`

// One or two patients at each of many hospitals are answered about as soon as 10 are left without any one hospital's.
func TestScatteredPatients(t *testing.T) {
	for _, c := range []struct {
		here     []int
		answered bool
	}{
		{[]int{2, 2, 2, 2, 2, 2}, true}, {[]int{2, 2, 2, 2, 2, 1}, false}, {slices.Repeat([]int{1}, 12), true},
		{slices.Repeat([]int{1}, 11), false}, // two could be those of one hospital
		{[]int{1, 0, 2, 1, 0, 2, 2, 1, 0, 2, 1, 0}, true}, {[]int{5, 4, 2, 2, 1, 1}, true}, {[]int{9, 4, 2, 2, 1, 0}, false},
	} {
		a := ask(t, question(t, scatteredQuestion, Context{Dictionary: ward}), many(c.here...))[0]
		if c.answered != (a.Refused == "") || a.Refused != "" && !strings.Contains(a.Refused, "concerns too few patients") {
			t.Errorf("%v: %s", c.here, a.Refused)
		}
	}
}

// Somebody describes one patient. Nothing that hospitals learn is another thing with him than without him, whatever else they know.
func TestScatteredPatientIsNotRead(t *testing.T) {
	for _, others := range [][]int{make([]int, 12), {0, 0, 0, 0, 0, 0}, {2, 2, 1, 1, 1, 0, 0, 0}} {
		him := slices.Clone(others)
		him[len(him)-1]++
		q := question(t, scatteredQuestion, Context{Dictionary: ward})
		without := learn(t, q, many(others...))
		with := learn(t, q, many(him...))
		for name := range with {
			if !slices.Equal(without[name], with[name]) {
				t.Errorf("%v: %s is %v without him, and %v with him", others, name, without[name], with[name])
			}
		}
		if with["scattered"] == nil || with["rows"] != nil {
			t.Errorf("%v: %v", others, with)
		}
	}
}
