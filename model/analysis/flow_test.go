package analysis

import (
	"math"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis/result"
	"consilium/model/formula"
	"consilium/model/table"
)

// flowAmong asks three hospitals of 40 patients each in the population, of whom some lack a value.
func flowAmong(t *testing.T, outside, incomplete [3]int) Answer {
	d := &table.Dictionary{Variables: []table.Variable{numeric("x", 0, 100, 1), numeric("y", 0, 100, 1)}}
	var tables []*table.Table
	for h := range 3 {
		x, y := make([]float64, 40), make([]float64, 40)
		for i := range x {
			x[i] = float64(i + h)
			y[i] = float64(i * i % 37)
			if i < incomplete[h] {
				x[i] = math.NaN()
				y[i] = math.NaN()
			}
		}
		tables = append(tables, &table.Table{Dictionary: d, Rows: 40, Excluded: outside[h], Columns: map[string][]float64{"x": x, "y": y}})
	}

	population, err := formula.Parse("x >= 0")
	require.NoError(t, err)
	return ask(t, question(t, "lm(y ~ x)", Context{Dictionary: d, Population: &population}), tables)[0]
}

func TestFlowOfPatients(t *testing.T) {
	for name, c := range map[string]struct {
		outside, incomplete [3]int
		exact, shown        Flow
	}{
		"all large": {
			[3]int{5, 6, 7},
			[3]int{2, 2, 3},
			Flow{Tables: 138, Outside: 18, Incomplete: 7, AtLeast: false},
			Flow{Tables: 138, Outside: 18, Incomplete: 7, AtLeast: false},
		},
		"few incomplete": {
			[3]int{5, 6, 7},
			[3]int{1, 0, 1},
			Flow{Tables: 138, Outside: 18, Incomplete: 2, AtLeast: false},
			Flow{Tables: result.Withheld, Outside: 18, Incomplete: result.Small, AtLeast: false},
		},
		"few outside": {
			[3]int{9, 4, 8},
			[3]int{},
			Flow{Tables: 137, Outside: 17, Incomplete: 0, AtLeast: true},
			Flow{Tables: 137, Outside: 17, Incomplete: 0, AtLeast: true},
		},
	} {
		a := flowAmong(t, c.outside, c.incomplete)
		if shown := a.Protected().Rows.Flow; *a.Rows.Flow != c.exact || *shown != c.shown {
			t.Errorf("%s: %+v, and for readers %+v", name, a.Rows.Flow, shown)
		}
	}
}

// A population that excludes one described patient must not show whether a hospital has that patient.
func TestTheFlowHidesOneExcludedPatient(t *testing.T) {
	with := flowAmong(t, [3]int{0, 1, 0}, [3]int{})
	without := flowAmong(t, [3]int{}, [3]int{})
	if *with.Rows.Flow != *without.Rows.Flow {
		t.Errorf("%+v with the patient, %+v without", with.Rows.Flow, without.Rows.Flow)
	}
}

func TestTheFlowHidesOnePatientWithManyRows(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{numeric("x", 0, 100, 1), numeric("y", 0, 100, 1)}}
	rows := &table.Table{Dictionary: d, Rows: 200, Repeats: true, Columns: map[string][]float64{}}
	for i := range rows.Rows {
		rows.Subjects = append(rows.Subjects, uint64(i/10))
		rows.Columns["x"] = append(rows.Columns["x"], float64(i/10))
		rows.Columns["y"] = append(rows.Columns["y"], float64(i%7))
	}

	for subset, want := range map[string]float64{"x >= 1": 0, "x >= 5": 50} {
		q := question(t, "lm(y ~ x, subset = "+subset+")", Context{Dictionary: d})
		if outside := q.flowPart(rows, q.usable(rows))[1]; outside != want {
			t.Errorf("%s: the hospital counts %v rows outside", subset, outside)
		}
	}
}
