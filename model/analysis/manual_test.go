package analysis

import (
	"math"
	"testing"

	"consilium/internal/test/cases"
	"consilium/model/table"
)

// Examples of R's own manual pages, with what R prints there.

// dealt gives rows to three hospitals in turn.
func dealt(d *table.Dictionary, columns map[string][]float64) []*table.Table {
	tables := make([]*table.Table, 3)
	for h := range tables {
		tables[h] = &table.Table{Dictionary: d, Columns: map[string][]float64{}}
		for name, values := range columns {
			for i := h; i < len(values); i += len(tables) {
				tables[h].Columns[name] = append(tables[h].Columns[name], values[i])
			}
			tables[h].Rows = len(tables[h].Columns[name])
		}
	}
	return tables
}

// near compares with as many digits as R prints.
func near(t *testing.T, what string, got Number, want, off float64) {
	t.Helper()
	if !(math.Abs(float64(got)-want) <= off) {
		t.Errorf("%s is %v, R says %v", what, got, want)
	}
}

// TestMantelHaenszel is mantelhaen.test(UCBAdmissions): departments are the strata.
func TestMantelHaenszel(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{levels("admitted", "yes", "no"), levels("gender", "male", "female")}}
	var departments []*table.Table
	for _, n := range [][4]int{{512, 313, 89, 19}, {353, 207, 17, 8}, {120, 205, 202, 391}, {138, 279, 131, 244}, {53, 138, 94, 299},
		{22, 351, 24, 317}} {
		rows := &table.Table{Dictionary: d, Columns: map[string][]float64{}}
		for cell, count := range n {
			for range count {
				rows.Rows++
				rows.Columns["admitted"] = append(rows.Columns["admitted"], float64(cell%2))
				rows.Columns["gender"] = append(rows.Columns["gender"], float64(cell/2))
			}
		}
		departments = append(departments, rows)
	}
	m := ask(t, question(t, "table(admitted, gender, strata(hospital))", Context{Dictionary: d}), departments)[0].MantelHaenszel
	near(t, "odds ratio", m.Estimate, 0.9046968, 5e-8)
	near(t, "conf.low", m.Conf[0], 0.7719074, 5e-8)
	near(t, "conf.high", m.Conf[1], 1.0603298, 5e-8)
	near(t, "statistic", *m.Statistic, 1.4269, 5e-5)
	near(t, "p", m.PValue, 0.2323, 5e-5)
}

// TestLeukaemia is survfit and survdiff of Surv(time, status) ~ x, data = aml.
func TestLeukaemia(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{numeric("time", 0, 200, 1), levels("status", "alive", "dead"),
		levels("x", "maintained", "not")}}
	columns := map[string][]float64{
		"time":   {9, 13, 13, 18, 23, 28, 31, 34, 45, 48, 161, 5, 5, 8, 8, 12, 16, 23, 27, 30, 33, 43, 45},
		"status": {1, 1, 0, 1, 1, 0, 1, 1, 0, 1, 0, 1, 1, 1, 1, 1, 0, 1, 1, 1, 1, 1, 1},
		"x":      {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1},
	}
	all := pooled(dealt(d, columns))
	a := curvesByDay(all, "time", "status", "x")
	for i, want := range [][2]float64{{31, 18}, {23, 8}} {
		near(t, "median", a.Median[i].Estimate, want[0], 0)
		near(t, "conf.low", a.Median[i].ConfLow, want[1], 0)
		if !math.IsNaN(float64(a.Median[i].ConfHigh)) {
			t.Errorf("conf.high is %v, R says NA", a.Median[i].ConfHigh)
		}
	}

	// Within three hospitals that each hold all patients, the statistic is three times R's.
	q := question(t, "survfit(Surv(time, status) ~ x)", Context{Dictionary: d})
	near(t, "log-rank", ask(t, Together{q}.Unlimited(), []*table.Table{all, all, all})[0].LogRankStrata.Statistic/3, 3.4, 0.05)
}

// TestSeveralGroups is oneway.test(count ~ spray, data = InsectSprays).
func TestSeveralGroups(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{numeric("count", 0, 100, 1), levels("spray", "A", "B", "C", "D", "E", "F")}}
	columns := map[string][]float64{"count": {
		10, 7, 20, 14, 14, 12, 10, 23, 17, 20, 14, 13, 11, 17, 21, 11, 16, 14, 17, 17, 19, 21, 7, 13,
		0, 1, 7, 2, 3, 1, 2, 1, 3, 0, 1, 4, 3, 5, 12, 6, 4, 3, 5, 5, 5, 5, 2, 4,
		3, 5, 3, 5, 3, 6, 1, 1, 3, 2, 6, 4, 11, 9, 15, 22, 15, 16, 13, 10, 26, 26, 24, 13,
	}}
	for i := range columns["count"] {
		columns["spray"] = append(columns["spray"], float64(i/12))
	}
	a := ask(t, unlimited(t, "table1(count ~ spray)", Context{Dictionary: d}), dealt(d, columns))[0]
	near(t, "Welch", *a.Tests[0].Welch, 7.999e-12, 5e-16)
}

// TestStrata: an intercept for each hospital gives the coefficients and errors of a model in which the
// hospitals are a category.
func TestStrata(t *testing.T) {
	d := &table.Dictionary{Variables: append([]table.Variable{levels("site", "a", "b", "c")}, ward.Variables...)}
	tables := invented()
	for h, rows := range tables {
		for i := range rows.Rows {
			rows.Columns["site"] = append(rows.Columns["site"], float64(h))
			rows.Columns["visits"][i] += float64(10 * h)
		}
	}
	c := Context{Dictionary: d}
	for _, model := range [][2]string{{"lm(bmi ~ age + sex + ", ")"}, {"glm(died ~ age + sex + ", ", binomial)"},
		{"glm(visits ~ age + offset(log(months)) + ", ", poisson)"}} {
		strata := ask(t, unlimited(t, model[0]+"strata(hospital)"+model[1], c), tables)[0]
		dummies := ask(t, unlimited(t, model[0]+"site"+model[1], c), tables)[0]
		for i, term := range strata.Terms {
			cases.Same(t, model[0]+term.Term, fields(t, term), fields(t, dummies.Terms[1+i]))
		}
		for name, x := range strata.Glance {
			near(t, model[0]+name, x, float64(dummies.Glance[name]), 1e-6*math.Abs(float64(x)))
		}
	}
}
