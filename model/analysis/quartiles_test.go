package analysis

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"consilium/model/analysis/internal/describe"
	"consilium/model/analysis/internal/engine"
	"consilium/model/table"
)

// TestQuartilesOfStudies: in a study among hospitals quartiles are near those of R (type 7), and each
// comes from an interval that holds 10 patients.
func TestQuartilesOfStudies(t *testing.T) {
	dictionary, tables := hospitals(t, "ward")
	for i, rows := range tables { // about 160 patients in two groups
		tables[i] = first(rows, 40)
	}
	const text = "table1(age + bmi + hba1c ~ arm)"
	all := pooled(tables)
	for _, c := range ask(t, question(t, text, Context{Dictionary: dictionary}), tables)[0].Table {
		arm := slices.Index(dictionary.Find("arm").Levels, c.Group) // −1 for all patients
		rows := all.Select(func(row int) bool { return arm < 0 || all.Columns["arm"][row] == float64(arm) })
		for j, q := range []*Number{c.Q1, c.Median, c.Q3} {
			want := quantile(rows.Columns[c.Variable], float64(j+1)/4)
			off := math.Abs(float64(*q)-want) / float64(*c.SD)
			t.Logf("%s %-5s %7.4g, in R %7.4g: %.2f standard deviations off", c.Variable, c.Group, *q, want, off)
			if !(off < 0.15) {
				t.Errorf("quartile %d of %s %s is %v, want about %v", j+1, c.Variable, c.Group, *q, want)
			}
		}
	}
}

func first(all *table.Table, n int) *table.Table {
	some := &table.Table{Dictionary: all.Dictionary, Rows: min(n, all.Rows), Columns: map[string][]float64{}}
	for name, values := range all.Columns {
		some.Columns[name] = values[:some.Rows]
	}
	return some
}

// TestQuartileTellsNobodysValue attacks a quartile: whichever patient changes his value within the interval
// that it comes from, it stays the same.
func TestQuartileTellsNobodysValue(t *testing.T) {
	v := table.Variable{Name: "bmi", Range: [2]float64{10, 80}, Step: 0.1}
	d := &table.Dictionary{Variables: []table.Variable{v}}
	answer := func(values []float64) (median string, in describe.Interval) {
		q := question(t, "table1(bmi)", Context{Dictionary: d})
		known := Known{}
		tables := []*table.Table{}
		for h := range 3 {
			tables = append(tables, &table.Table{
				Dictionary: d,
				Rows:       len(values) / 3,
				Columns:    map[string][]float64{"bmi": values[h*len(values)/3 : (h+1)*len(values)/3]},
			})
		}
		for q.Next(known) > 0 {
			sum := make([]float64, q.Next(known))
			for _, rows := range tables {
				for i, x := range q.Add(known, rows) {
					sum[i] += x
				}
			}
			var err error
			if known, err = q.Take(known, sum); err != nil {
				t.Fatal(err)
			}
		}
		return fmt.Sprint(*q.Answer(known)[0].Table[0].Median), describe.IntervalOf(engine.State(known), 2)
	}
	var values []float64
	for i := range 90 {
		values = append(values, 18+math.Round(float64(i*i%97)*2)/10)
	}
	told, in := answer(values)
	if !(in.Patients >= describe.MinPatients) {
		t.Fatalf("the median comes from %v patients", in.Patients)
	}
	low := v.Range[0] + 70*in.First/describe.MaxPositions
	high := v.Range[0] + 70*(in.First+in.Width)/describe.MaxPositions
	changed := 0
	for i, x := range values {
		if x <= low || x >= high {
			continue
		}
		for _, other := range []float64{math.Ceil(low*10+0.01) / 10, math.Floor(high*10-0.01) / 10} {
			values[i] = other
			if again, now := answer(values); again != told && now == in {
				t.Errorf("the median is %s when a patient has %v instead of %v, and %s before", again, other, x, told)
			} else if now == in {
				changed++
			}
		}
		values[i] = x
	}
	if changed == 0 {
		t.Error("no patient's value was tried")
	}
}
