package analysis

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// withYoungPatient returns four hospitals whose patients are 40 or older and exit within 1,800 days, but for one patient of 28.
func withYoungPatient(seed uint64, days, hiv float64) (*table.Dictionary, []*table.Table) {
	d := &table.Dictionary{Variables: []table.Variable{
		numeric("days", 0, 8000, 1), levels("died", "no", "yes"), numeric("age", 18, 110, 1), numeric("hiv", 0, 1, 1),
	}}

	random := rand.New(rand.NewPCG(seed, 5))
	var tables []*table.Table
	for h := range 4 {
		rows := &table.Table{Dictionary: d, Rows: 150, Columns: map[string][]float64{}}
		for i := range rows.Rows {
			row := []float64{float64(1 + random.IntN(1800)), float64(random.IntN(2)), float64(40 + random.IntN(50)), float64(random.IntN(2))}
			if h+i == 0 {
				row = []float64{days, 0, 28, hiv}
			}
			for j, v := range d.Variables {
				rows.Columns[v.Name] = append(rows.Columns[v.Name], row[j])
			}
		}
		tables = append(tables, rows)
	}
	return d, tables
}

func TestConditionsInsideANumberAreGroups(t *testing.T) {
	for text, refused := range map[string]bool{
		"survfit(Surv(days + 4000*(age == 28 & hiv == 1), died) ~ 1)":         true,
		"survfit(Surv(days + 4000*(age < 41)*(age != 40)*hiv, died) ~ 1)":     true,
		"coxph(Surv(days + 4000*(age == 28)*hiv, died) ~ age)":                true,
		"lm(I(days + 4000*(age == 28 & hiv == 1)) ~ died)":                    true,
		"survfit(Surv(days - (days - 365)*(days > 365), died) ~ 1)":           false,
		"survfit(Surv(days + 30*(age > 60)*(hiv == 1), died) ~ 1, times = 9)": false,
	} {
		var reasons []string
		for hiv := range 2 {
			d, tables := withYoungPatient(1, 700, float64(hiv))
			reasons = append(reasons, ask(t, question(t, text, Context{Dictionary: d}), tables)[0].Refused)
		}
		if reasons[0] != reasons[1] || strings.Contains(reasons[0], "too few patients") != refused {
			t.Errorf("%s: %q", text, reasons)
		}
	}
}

// TestDerivedTimeSinglesOutNobody sets the patient apart without a small condition. No sum may then count an exit beyond all others.
func TestDerivedTimeSinglesOutNobody(t *testing.T) {
	for _, c := range []struct {
		text string
		days float64
		step float64 // of the derived time
	}{
		{"survfit(Surv(days + 4000*exp(-(age - 28)^2)*hiv, died) ~ 1)", 700, 1e-5},
		{"survfit(Surv(days + 4000*((age > 60 | age == 28 & hiv == 1) - (age > 60)), died) ~ 1)", 700, 1},
		{"survfit(Surv(days, died) ~ 1, subset = days < 1000 | age == 28 & hiv == 1)", 4700, 1},
		{"coxph(Surv(days + 4000*exp(-(age - 28)^2)*hiv, died) ~ age)", 700, 1e-5},
	} {
		for seed := range uint64(3) {
			d, tables := withYoungPatient(seed, c.days, 1)
			q := question(t, c.text, Context{Dictionary: d})
			known := Known{}
			for q.Next(known) > 0 {
				known = afterSum(t, q, known, tables)
				for p := range slices.Chunk(known["pieces"], 3) {
					if p[0]*c.step > 1800 {
						t.Fatalf("%s: the piece %v begins after all other exits", c.text, p)
					}
				}
			}

			a := q.Answer(known)[0]
			if a.Refused != "" || known["positions"] != nil || known["event positions"] != nil {
				t.Fatalf("%s: %q, %v", c.text, a.Refused, known)
			}
			if end := known["pieces"][len(known["pieces"])-2] * c.step; end >= 4000 {
				t.Errorf("%s: the table ends at %v", c.text, end)
			}
		}
	}
}

// TestSearchCountsNoDescribedPatient asks whether the patient of 28 has HIV, with age as the time. One part of each question leaves that
// patient alone in a stretch of the axis, and another part chooses by the diagnosis. Either part alone leaves the search exact.
func TestSearchCountsNoDescribedPatient(t *testing.T) {
	for text, isExact := range map[string]bool{
		"survfit(Surv(pmin(age, 45), died) ~ 1, subset = hiv == 1)":               false,
		"survfit(Surv(100 - pmax(100 - age, 55), died) ~ 1, subset = hiv == 1)":   false,
		"survfit(Surv(age, died) ~ 1, subset = hiv == 1 & (age < 29 | age > 70))": false,
		"coxph(Surv(age+0*days, died) ~ sqrt((age-35)^2-40), subset = hiv == 1)":  false,
		"coxph(Surv(pmin(age, 45), died) ~ I(days + sqrt(hiv - 0.5)))":            false,
		"survfit(Surv(pmin(days, 365), died) ~ 1)":                                true,
		"survfit(Surv(days/365.25, died) ~ 1, subset = hiv == 1)":                 true,
		"survfit(Surv(days, died) ~ 1, subset = days > 30)":                       true,
	} {
		d, tables := withYoungPatient(1, 700, 1)
		q := question(t, text, Context{Dictionary: d})
		known := Known{}
		for q.Next(known) > 0 {
			known = afterSum(t, q, known, tables)
			for p := range slices.Chunk(known["pieces"], 3) {
				if !isExact && p[2] == 1 {
					t.Errorf("%s: the piece %v has one exit", text, p)
				}
			}
		}
		if known["pieces"] == nil || (known["derived"] == nil) != isExact {
			t.Errorf("%s: the pieces are %v, and derived is %v", text, known["pieces"], known["derived"])
		}
	}
}

// TestOutlierOfARecordedTimeIsNotLocated moves one patient about beyond all others, at either end of a recorded column. The hospitals
// have to learn the same in every round, and never count fewer than 10 exits at that end.
func TestOutlierOfARecordedTimeIsNotLocated(t *testing.T) {
	for _, c := range []struct {
		text, column string
		places       []float64
	}{
		{"survfit(Surv(age, died) ~ 1, subset = hiv == 1)", "age", []float64{18, 28, 35}},
		{"survfit(Surv(age + 40, died) ~ 1, subset = hiv == 1)", "age", []float64{18, 28, 35}},
		{"survfit(Surv(age, died) ~ hiv)", "age", []float64{95, 104, 110}},
		{"survfit(Surv(days/365.25, died) ~ 1, subset = hiv == 1)", "days", []float64{2500, 4700, 8000}},
		{"coxph(Surv(age, died) ~ hiv)", "age", []float64{18, 28, 35}},
		{"coxph(Surv(days, died) ~ age, subset = hiv == 1)", "days", []float64{2500, 4700, 8000}},
	} {
		for seed := range long.Seeds(t, 2, 20) {
			var views [][]Known
			for _, place := range c.places {
				d, tables := withYoungPatient(seed, 700, 1)
				tables[0].Columns[c.column][0] = place

				q := question(t, c.text, Context{Dictionary: d})
				known := Known{}
				var rounds []Known
				for q.Next(known) > 0 {
					known = afterSum(t, q, known, tables)
					if p := known["pieces"]; len(p) > 0 && min(p[2], p[len(p)-1]) < FewestPatients {
						t.Errorf("%s, at %v: the pieces are %v", c.text, place, p)
					}
					rounds = append(rounds, known)
				}
				a := q.Answer(known)[0]
				isCoarse := long.IsFresh() && strings.Contains(a.Refused, "too coarse") // decided after the last sum, so the views are whole
				if a.Refused != "" && !isCoarse || known["derived"] != nil {
					t.Errorf("%s: %q, derived %v", c.text, a.Refused, known["derived"])
				}
				views = append(views, rounds)
			}

			if !reflect.DeepEqual(views[0], views[1]) || !reflect.DeepEqual(views[0], views[2]) {
				t.Errorf("%s, seed %d: the hospitals can tell %v apart", c.text, seed, c.places)
			}
		}
	}
}

func afterSum(t *testing.T, q *Question, known Known, tables []*table.Table) Known {
	t.Helper()
	sum := make([]float64, q.Next(known))
	for _, rows := range tables {
		for i, x := range q.Add(known, rows) {
			sum[i] += x
		}
	}

	known, err := q.Take(known, sum)
	require.NoError(t, err)
	return known
}

// TestNoCurveEndsWithOnePatient follows one patient for 20 years. Neither the curve nor the model's file may show readers that.
func TestNoCurveEndsWithOnePatient(t *testing.T) {
	d, tables := withYoungPatient(1, 7300, 0)
	curve := ask(t, question(t, "survfit(Surv(days, died) ~ 1)", Context{Dictionary: d}), tables)[0].Protected().Curve
	baseline := ask(t, question(t, "coxph(Surv(days, died) ~ age)", Context{Dictionary: d}), tables)[0].Model.Baseline

	for _, end := range []float64{float64(curve[len(curve)-1].Time), baseline.Times[len(baseline.Times)-1]} {
		followed := 0
		for _, rows := range tables {
			followed += rows.CountPatients(func(row int) bool { return rows.Columns["days"][row] >= end })
		}
		if followed < FewestPatients || followed > 2*FewestPatients {
			t.Errorf("%d patients were followed to day %v", followed, end)
		}
	}
}

// TestTailHidesItsEvents gives a plateau one to four late events. Readers have to see the same in each case.
func TestTailHidesItsEvents(t *testing.T) {
	views := map[string]bool{}
	for late := 1; late < result.MinCount; late++ {
		all := changed(trial{1826, true, inDays, 300, 0.5, 1}, 1, func(row int, _, _ float64) (float64, float64) {
			if row < 120 {
				return float64(1 + row), 1
			}
			return float64(500 + 10*(row-120)), num.Indicator(slices.Contains([]int{150, 200, 240, 270}[:late], row))
		})

		shown := ask(t, question(t, "survfit(Surv(time, died) ~ 1, times = c(1000, 1826))", Context{Dictionary: all.Dictionary}),
			inThirds(all))[0].Protected()
		if end := shown.Curve[len(shown.Curve)-1]; end.Event != result.Small || !(shown.Summary[1].Bounds[0] >= 0.5) {
			t.Errorf("the curve ends with %+v, and at five years it is %+v", end, shown.Summary[1])
		}

		text, _ := json.Marshal(shown)
		again, _ := json.Marshal(shown.Protected())
		if string(again) != string(text) {
			t.Errorf("a second protection makes\n%s of\n%s", again, text)
		}
		views[string(text)] = true
	}
	if len(views) != 1 {
		t.Errorf("readers tell %d of the counts from 1 to 4 apart", len(views))
	}
}

// A patient who exits before a common first day is counted, but Cox's exposures must not tell when.
func TestExitBeforeACommonFirstDayIsNotLocated(t *testing.T) {
	var views []Known
	for _, age := range []float64{18, 35} {
		d, tables := withYoungPatient(1, 700, 1)
		for _, rows := range tables {
			for i := range 30 {
				rows.Columns["age"][i] = 40
			}
		}
		tables[0].Columns["age"][0] = age

		q := question(t, "coxph(Surv(age, died) ~ hiv)", Context{Dictionary: d})
		known := Known{}
		for q.Next(known) > 0 {
			known = afterSum(t, q, known, tables)
		}
		if refused := q.Answer(known)[0].Refused; refused != "" {
			t.Fatal(refused)
		}
		views = append(views, known)
	}

	if !reflect.DeepEqual(views[0], views[1]) {
		t.Error("the hospitals can tell the two ages apart")
	}
}
