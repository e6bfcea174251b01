package fitted

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

const logistic = `{"question": "glm(died ~ age*sex + offset(log(crp)), binomial)", "scale": "probability", "population": "(age >= 20)",
	"outcome": {"variable": "died", "level": "yes"},
	"coefficients": [{"name": "(Intercept)", "estimate": -6}, {"name": "age", "factors": [{"variable": "age"}], "estimate": 0.1},
		{"name": "sexmale", "factors": [{"variable": "sex", "level": "male"}], "estimate": -1},
		{"name": "sexother", "factors": [{"variable": "sex", "level": "other"}], "estimate": null},
		{"name": "age:sexmale", "factors": [{"variable": "age"}, {"variable": "sex", "level": "male"}], "estimate": 0.05}],
	"offset": {"variable": "crp", "function": "log"},
	"dictionary": {"variables": [{"name": "age", "unit": "years", "range": [18, 110]}, {"name": "sex", "levels": ["female", "male", "other"]},
		{"name": "crp", "range": [0.1, 500]}]}}`

const perceptron = `{"question": "nnet(bmi ~ age, hidden = 2)", "scale": "value", "outcome": {"variable": "bmi", "unit": "kg/m²"},
	"network": {"columns": [{"name": "age", "factors": [{"variable": "age"}], "mean": 50, "sd": 10}], "hidden": [2], "activation": "relu",
		"weights": [0, 1, 0, -1, 25, 2, 4]},
	"dictionary": {"variables": [{"name": "age", "range": [18, 110]}]}}`

func read(t testing.TB, text string) *Model {
	t.Helper()
	m, err := Read([]byte(text))
	require.NoError(t, err)
	return m
}

func TestPredict(t *testing.T) {
	m := read(t, logistic)
	const missing = "NaN"
	p := func(score float64) string { return fmt.Sprintf("%.6g", 1/(1+math.Exp(-score))) }
	want := []string{p(-6 + 6), p(-6 + 6 - 1 + 3 + math.Log(2)), missing, missing, missing, missing}
	nan := math.NaN()
	rows := &table.Table{
		Dictionary: m.Dictionary,
		Rows:       6,
		Columns: map[string][]float64{
			"age": {60, 60, nan, 60, 60, 19}, "sex": {0, 1, 0, nan, 2, 0}, "crp": {1, 2, 1, 1, 1, 1},
		},
	}
	for i, got := range m.Predict(rows) {
		if fmt.Sprintf("%.6g", got) != want[i] {
			t.Errorf("patient %d: %v, want %s", i+1, got, want[i])
		}
	}
	if outside := m.Outside(rows); !slices.Equal(outside, []bool{false, false, false, false, false, true}) {
		t.Errorf("outside the population: %v", outside)
	}
	if m = read(t, strings.Replace(logistic, "age >= 20", "admitted > 3", 1)); m.Outside(rows) != nil || !(m.Predict(rows)[5] > 0) {
		t.Error("nobody can tell who was admitted")
	}
	m = read(t, perceptron) // 25 + 2·max(z, 0) + 4·max(−z, 0)
	rows = &table.Table{Dictionary: m.Dictionary, Rows: 3, Columns: map[string][]float64{"age": {70, 40, nan}}}
	if got := fmt.Sprint(m.Predict(rows)); got != "[29 29 NaN]" {
		t.Errorf("network: %s", got)
	}
}

func TestDescribe(t *testing.T) {
	for text, want := range map[string][2]string{
		logistic:   {"logit(p) = -6 + 0.1·age - 1·[sex = male] + 0.05·age·[sex = male] + log(crp)", "probability p of died = yes"},
		perceptron: {"expected bmi = a network with layers of [2] hidden units, of age", "expected bmi, in kg/m²"},
	} {
		if m := read(t, text); m.Formula != want[0] || m.Predicts != want[1] {
			t.Errorf("%s\n%s", m.Formula, m.Predicts)
		}
	}
}

func TestBadModels(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{`"scale": "probability"`, `"scale": "probabilty"`, `unknown scale "probabilty"; did you mean "probability"?`},
		{`"question"`, `"qestion"`, `unknown field "qestion"`},
		{`{"variable": "age"}`, `{"variable": "aeg"}`, `unknown variable "aeg"; did you mean "age"?`},
		{`"level": "male"`, `"level": "mail"`, `unknown level of sex "mail"; did you mean "male"?`},
		{`"function": "log"`, `"function": "lg"`, `unknown function "lg"`},
		{`"range": [18, 110]`, `"range": [18]`, `variable "age": range: write two values`},
		{`"name": "crp", "range"`, `"name": "age", "range"`, `variable "age": it appears twice`},
		{`(age >= 20)`, `(age >= 20`, `population: column`},
		{`"coefficients"`, `"network": {"activation": "tanh"}, "coefficients"`, "coefficients or a network"},
		{`[0.1, 500]}]}}`, `[0.1, 500]}]}} {}`, "more text after the end"},
		{`"activation": "relu"`, `"activation": "rely"`, `unknown activation "rely"; did you mean "relu"?`},
		{`"hidden": [2]`, `"hidden": [3]`, "it has 7 weights, and its layers need 10"},
		{`"hidden": [2]`, `"hidden": [-1]`, "sizes do not fit"},
		{`"sd": 10`, `"sd": 0`, "positive standard deviation"},
	} {
		text := logistic
		if !strings.Contains(text, c.old) {
			text = perceptron
		}
		if _, err := Read([]byte(strings.Replace(text, c.old, c.new, 1))); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", c.new, err, c.want)
		}
	}
}

// FuzzRead checks that an accepted model can be used and written, and that its text is read as the same model.
func FuzzRead(f *testing.F) {
	f.Add([]byte(logistic))
	f.Add([]byte(perceptron))
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := Read(data)
		if err != nil {
			return
		}
		rows := &table.Table{Dictionary: m.Dictionary, Rows: 3, Columns: map[string][]float64{}}
		for _, v := range m.Dictionary.Variables {
			rows.Columns[v.Name] = []float64{v.Range[0], 1, math.NaN()}
		}
		if n := len(m.Predict(rows)); n != rows.Rows {
			t.Fatalf("%d predictions", n)
		}
		text, err := m.Text()
		require.NoError(t, err)
		again, err := Read(text)
		if err != nil {
			t.Fatalf("%s\nis written as\n%s\n%v", data, text, err)
		}
		if second, err := again.Text(); err != nil || string(second) != string(text) {
			t.Fatalf("%s\nis read and written as\n%s\n%v", text, second, err)
		}
	})
}

const cox = `{"question": "coxph(Surv(years, died) ~ ns(age, 2))", "scale": "hazard ratio", "outcome": {"variable": "died", "level": "yes"},
	"coefficients": [{"name": "ns(age)1", "estimate": 1,
		"factors": [{"variable": "age", "function": "ns", "spline": {"knots": [60], "boundary": [40, 80], "column": 1}}]}],
	"baseline": {"variable": "years", "step": 1, "times": [0, 2, 3], "hazards": [0, 0.2, 0.5]},
	"dictionary": {"variables": [{"name": "age", "range": [18, 110]}]}}`

func TestRiskChangesOnlyAtTheStepsOfTime(t *testing.T) {
	m := read(t, cox)
	atBoundary := &table.Table{Dictionary: m.Dictionary, Rows: 1, Columns: map[string][]float64{"age": {40}}}
	for time, hazard := range map[float64]float64{0: 0, 1: 0.1, 2.9: 0.2, 3: 0.5} {
		risks, err := m.Risk(atBoundary, time)
		require.NoError(t, err)
		if !(math.Abs(risks[0]-(1-math.Exp(-hazard))) <= 1e-12) {
			t.Errorf("at %v the risk is %v", time, risks[0])
		}
	}
}

func TestDamagedSplinesAndBaselinesAreRefused(t *testing.T) {
	for _, c := range [][2]string{
		{`"column": 1`, `"column": 3`}, {`[60]`, `[80]`}, {`"function": "ns"`, `"function": "log"`}, {`"knots"`, `"of": "exp", "knots"`},
		{`[0, 2, 3]`, `[0, 3, 3]`}, {`0.2, 0.5]`, `0.2]`}, {`0.2, 0.5]`, `0.5, 0.2]`}, {`"hazard ratio"`, `"count"`},
	} {
		if _, err := Read([]byte(strings.Replace(cox, c[0], c[1], 1))); err == nil {
			t.Errorf("%s is accepted", c[1])
		}
	}
}

func TestRiskBoundsAndWarnings(t *testing.T) {
	m := &Model{Scale: Hazard, Coefficients: []Coefficient{{Estimate: new(float64)}}, Dictionary: &table.Dictionary{},
		Baseline: &Baseline{Variable: "days", Times: []float64{0, 100, 200, 900}, Hazards: []float64{0, 0.2, 0.2, 0.8}}}
	patient := &table.Table{Dictionary: m.Dictionary, Rows: 1}

	for time, interpolated := range map[float64]bool{50: true, 100: false, 150: false, 500: true, 900: true, 901: false} {
		low, high := m.RiskBounds(patient, time)
		if (low != nil) != interpolated || time == 500 && !(low[0] < -math.Expm1(-0.2) && high[0] > -math.Expm1(-0.8)) {
			t.Errorf("at %v the bounds are %v and %v", time, low, high)
		}
		if warnings := m.RiskWarnings(time); (warnings != nil) != (time > 200 && time <= 900) { // as release 0.4.0 stored it
			t.Errorf("at %v: %q", time, warnings)
		}
	}

	m.Baseline.Followed = true
	m.Baseline.Ceiling = 1
	if _, high := m.RiskBounds(patient, 900); high == nil || !(high[0] >= -math.Expm1(-1)) || m.RiskWarnings(900) != nil {
		t.Errorf("at the end of the follow-up: %v, %q", high, m.RiskWarnings(900))
	}
}
