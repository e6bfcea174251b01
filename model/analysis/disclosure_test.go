package analysis

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

var renal = &table.Dictionary{Variables: []table.Variable{
	numeric("age", 18, 110, 1), numeric("lab", 0, 300, 0), numeric("dialysis", 0, 1, 1), numeric("w", 0, 10, 0), levels("sex", "f", "m"),
}}

// renalTables returns four hospitals of patients from 20 to 80 years. change may alter each patient.
func renalTables(patients int, change func(hospital, row int, p map[string]float64)) (tables []*table.Table) {
	r := rand.New(rand.NewPCG(1, 1))
	for hospital := range 4 {
		rows := &table.Table{Dictionary: renal, Rows: patients, Columns: map[string][]float64{}}
		for row := range patients {
			p := map[string]float64{"age": math.Round(20 + 60*r.Float64()), "lab": 100 + 10*r.NormFloat64(),
				"dialysis": num.Indicator(row < 8), "w": 1 + r.Float64()/10, "sex": float64(row % 2)}
			change(hospital, row, p)
			for name, x := range p {
				rows.Columns[name] = append(rows.Columns[name], x)
			}
		}
		tables = append(tables, rows)
	}
	return tables
}

func wantRefusal(t *testing.T, text string, tables []*table.Table, reason string) {
	t.Helper()
	got := ask(t, question(t, text, Context{Dictionary: renal}), tables)[0].Refused
	if (got == "") != (reason == "") || !strings.Contains(got, reason) {
		t.Errorf("%s is refused with %q, want %q", text, got, reason)
	}
}

func TestSplinesCannotSingleOutPatients(t *testing.T) {
	tables := renalTables(100, func(hospital, row int, p map[string]float64) {
		if hospital == 0 && row == 0 {
			p["age"] = 100
		}
		if p["sex"] == 1 && p["age"] > 60 && row > 1 {
			p["age"] -= 30
		}
	})
	const ends = ", Boundary.knots = c(18, 110))"

	wantRefusal(t, "lm(lab ~ ns(age, knots = c(40, 60)"+ends+")", tables, "")
	wantRefusal(t, "lm(lab ~ ns(age, 3))", tables, "")
	wantRefusal(t, "lm(lab ~ ns(age, knots = c(50, 90, 95)"+ends+")", tables, "between the knots 90 and 95")
	wantRefusal(t, "lm(lab ~ ns(age, knots = c(50, 50.2, 50.4)"+ends+")", tables, "between the knots 50 and 50.2")
	wantRefusal(t, "lm(lab ~ sex * ns(age, knots = c(40, 60)"+ends+")", tables, "above the knot 60 where sex = m")

	// Percentiles of 48 patients leave 8 in each interval.
	wantRefusal(t, "lm(lab ~ ns(age, 6))", renalTables(12, func(int, int, map[string]float64) {}), "knot")

	// All patients beyond the last knot have the same age, except one.
	heaped := renalTables(100, func(hospital, row int, p map[string]float64) {
		if row < 20 {
			p["age"] = 90 + 10*num.Indicator(hospital == 0 && row == 0)
		}
	})
	wantRefusal(t, "lm(lab ~ ns(age, knots = c(50, 85)"+ends+")", heaped, "above the knot 85")
}

func TestKnotsAreCheckedOnShares(t *testing.T) {
	rows := renalTables(100, func(int, int, map[string]float64) {})[0]
	for _, closed := range []bool{false, true} {
		q := question(t, "lm(lab ~ ns(age, knots = c(50, 90), Boundary.knots = c(18, 110)))",
			Context{Dictionary: renal, Coefficients: true, Closed: closed})

		var few []bool
		for _, s := range q.Sparse(rows) {
			few = append(few, s.Needed == 0)
		}
		if why := q.Answer(q.Checked(Known{}, few))[0].Refused; !strings.Contains(why, "above the knot 90") {
			t.Errorf("refused with %q", why)
		}
	}
}

func TestWeightsAreCheckedInTheGroupsOfNumbers(t *testing.T) {
	const text = "lm(lab ~ dialysis, weights = w)"
	wantRefusal(t, text, renalTables(100, func(int, int, map[string]float64) {}), "")

	for _, dominated := range []float64{0, 1} {
		tables := renalTables(100, func(hospital, row int, p map[string]float64) {
			if p["dialysis"] == dominated {
				p["w"] /= 1000
			}
			if hospital == 0 && row == []int{50, 0}[int(dominated)] {
				p["w"] = 1
			}
		})
		wantRefusal(t, text, tables, "a tenth of the weight where dialysis")
	}
}

func TestOnlySmallCountsAreShownAsBelowFive(t *testing.T) {
	a := Answer{
		Table: []Cell{
			{
				Variable: "stroke", Level: "no", Group: "usual", N: result.Withheld, Missing: result.Withheld,
			}, {Variable: "stroke", Level: "no", N: 376},
			{
				Variable: "stroke", Level: "yes", Group: "usual", N: result.Withheld, Missing: result.Withheld,
			}, {Variable: "stroke", Level: "yes", N: 24},
			{Variable: "lab", Group: "usual", N: result.Withheld, Missing: result.Withheld}, {Variable: "lab", N: 400},
		},
		Imputation: &result.Imputation{M: 5, Complete: 302, Filled: map[string]Count{"lab": 1}},
	}.Protected()

	for _, c := range a.Table {
		if c.N == result.Small {
			t.Errorf("%s %s of group %q is shown as %v", c.Variable, c.Level, c.Group, c.N)
		}
	}
	if a.Filled["lab"] != result.Small || a.Complete != result.Withheld {
		t.Errorf("%v values are imputed and %v patients complete", a.Filled["lab"], a.Complete)
	}
}

func TestAStandardDeviationHiddenByNoiseIsLeftOut(t *testing.T) {
	tables := renalTables(250, func(_, _ int, p map[string]float64) { p["lab"] = 100 + p["w"] })
	q := question(t, "table1(lab + age ~ sex)", Context{Dictionary: renal})

	for _, c := range askNoisy(t, Noise{Cost: 1, Certain: 3, Hospitals: 4}, tables, 1, q)[0].Table {
		if hidden := math.IsNaN(float64(*c.SD)); hidden != (c.Variable == "lab") {
			t.Errorf("%s of group %q has the standard deviation %v", c.Variable, c.Group, *c.SD)
		}
	}
}
