package analysis

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/fitted"
	"consilium/model/table"
)

// modelFile asks a question in a study, and returns its model as another machine reads it.
func modelFile(t *testing.T, text string, all *table.Table) *fitted.Model {
	t.Helper()
	a := ask(t, question(t, text, Context{Dictionary: all.Dictionary}), inThirds(all))[0]
	if a.Model == nil {
		t.Fatalf("%s has no model: %s", text, a.Refused)
	}

	file, err := a.Model.Text()
	require.NoError(t, err)
	m, err := fitted.Read(file)
	require.NoError(t, err)
	return m
}

// newPatients reads patients of the given arms and ages, as predict does.
func newPatients(t *testing.T, m *fitted.Model, arms, ages []float64) *table.Table {
	t.Helper()
	text := "arm,age\n"
	for i, arm := range arms {
		text += fmt.Sprintf("%c,%v\n", 'a'+int(arm), ages[i])
	}

	rows, report, _, err := table.ReadWithLayout([]byte(text), &table.Mapping{File: "new", Lenient: true, Totals: "keep"}, m.Dictionary)
	require.NoError(t, err)
	require.NoError(t, report.Err())
	return rows
}

// At the optimum the residuals are orthogonal to every function that the model's columns span. Here that includes the arm, and the age
// or its band.
func TestSplinesAndCutsPredict(t *testing.T) {
	all := trial{365, false, inDays, 900, 0.4, 1}.simulate(1)
	older := func(age float64) float64 { return num.Indicator(age > 60) }
	for terms, spanned := range map[string]func(age float64) float64{
		"ns(age, 3)*arm":        func(age float64) float64 { return age },
		"ns(age, 1) + arm":      func(age float64) float64 { return age },
		"ns(log(age), 2) + arm": math.Log,
		"ns(age, knots = c(50, 70), Boundary.knots = c(45, 75)) + arm":             func(age float64) float64 { return age },
		"cut(age, c(-Inf, 50, 60, Inf))*arm":                                       older,
		"cut(age/10, c(4, 6, 8), include.lowest = TRUE) + arm":                     older,
		`cut(age, c(30, 61, 90), labels = c("young", "old"), right = FALSE) + arm`: older,
	} {
		m := modelFile(t, "glm(died ~ "+terms+", binomial)", all)
		sums := [3]float64{}
		for i, p := range m.Predict(newPatients(t, m, all.Columns["arm"], all.Columns["age"])) {
			residual := all.Columns["died"][i] - p
			sums = [3]float64{sums[0] + residual, sums[1] + residual*all.Columns["arm"][i], sums[2] + residual*spanned(all.Columns["age"][i])}
		}
		if !(math.Abs(sums[0])+math.Abs(sums[1])+math.Abs(sums[2]) < 1e-4) {
			t.Errorf("%s: the residuals have the sums %v", m.Formula, sums)
		}
	}

	m := modelFile(t, "glm(died ~ cut(age, c(30, 60, 90)), binomial)", all)
	if p := m.Predict(newPatients(t, m, []float64{0, 0, 0, 0}, []float64{30, 31, 90, 91})); !math.IsNaN(p[0]) || !(p[1] < p[2]) ||
		!math.IsNaN(p[3]) {
		t.Errorf("at and beyond the outer breaks: %v", p)
	}
}

// TestRiskAsR compares with 1 - summary(survfit(coxph(…), newdata), times) on the patients of [followed].
func TestRiskAsR(t *testing.T) {
	d, tables := followed()
	all := &table.Table{Dictionary: d, Columns: map[string][]float64{}}
	for _, rows := range tables {
		for name, column := range rows.Columns {
			all.Columns[name] = append(all.Columns[name], column...)
		}
		all.Rows += rows.Rows
	}
	for i, arm := range all.Columns["arm"] { // in R: days <- ceiling(days / (1 + arm))
		all.Columns["days"][i] = math.Ceil(all.Columns["days"][i] / (1 + arm))
	}

	m := modelFile(t, "coxph(Surv(days, died) ~ arm)", all)
	arms := newPatients(t, m, []float64{0, 1}, []float64{0, 0})
	for time, inR := range map[float64][2][2]float64{ // the risk of each arm, and its standard error
		0:    {{0.0000, 0.0000}, {0.0000, 0.0000}},
		100:  {{0.0248, 0.0049}, {0.0972, 0.0156}},
		365:  {{0.1070, 0.0140}, {0.3693, 0.0273}},
		700:  {{0.3004, 0.0285}, {0.7666, 0.0296}},
		1000: {{0.5084, 0.0329}, {0.9445, 0.0193}},
	} {
		risks, err := m.Risk(arms, time)
		require.NoError(t, err)
		for arm, want := range inR {
			if !(math.Abs(risks[arm]-want[0]) <= want[1]/2) {
				t.Errorf("at day %v the risks are %v, R says %v", time, risks, inR)
			}
		}
	}

	if _, err := m.Risk(arms, 1900); err == nil || !strings.Contains(err.Error(), "known for days from 0 to") {
		t.Errorf("after the follow-up: %v", err)
	}
	if _, err := modelFile(t, "coxph(Surv(days, died) ~ arm + strata(hospital))", all).Risk(arms, 100); err == nil {
		t.Error("a stratified model has one baseline hazard")
	}
}

// Without censoring before the last day, the risks on that day add up to about the events. That holds with a level that has no
// estimate, too, and the file's points are at least ten events apart.
func TestRiskOnTheLastDay(t *testing.T) {
	for _, emptyLevel := range []bool{false, true} {
		all := changed(trial{90, false, inDays, 900, 0.3, 0.5}, 2, func(_ int, time, died float64) (float64, float64) {
			return max(time, 90*(1-died)), died
		})
		all.Dictionary.Variables[2] = levels("arm", "a", "b", "c")
		for i, died := range all.Columns["died"] {
			if emptyLevel && died == 0 && i%5 == 0 {
				all.Columns["arm"][i] = 2
			}
		}

		m := modelFile(t, "coxph(Surv(time, died) ~ arm + ns(age, 2))", all)
		risks, err := m.Risk(newPatients(t, m, all.Columns["arm"], all.Columns["age"]), 90)
		require.NoError(t, err)
		expected := 0.
		observed := num.Sum(all.Columns["died"])
		for i, risk := range risks {
			if all.Columns["arm"][i] != 2 {
				expected += risk
			}
		}
		if !(math.Abs(expected-observed) < 0.01*observed) {
			t.Errorf("%v events are expected and %v observed", expected, observed)
		}

		for i, to := range m.Baseline.Times[1:] {
			events := 0.
			for row, time := range all.Columns["time"] {
				events += all.Columns["died"][row] * num.Indicator(time > m.Baseline.Times[i] && time <= to)
			}
			if events > 0 && events < FewestPatients {
				t.Errorf("the step of the baseline hazard at %v has %v events", to, events)
			}
		}
	}
}
