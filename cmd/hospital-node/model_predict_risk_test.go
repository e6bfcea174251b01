package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestPredictGivesTheRiskAtATime(t *testing.T) {
	const cox = `{"question": "coxph(Surv(days, died) ~ age)", "scale": "hazard ratio", "outcome": {"variable": "died", "level": "yes"},
		"coefficients": [{"name": "(Intercept)", "estimate": -6}, {"name": "age", "factors": [{"variable": "age"}], "estimate": 0.1}],
		"baseline": {"variable": "days", "step": 1, "times": [0, 730], "hazards": [0, 0.4]},
		"dictionary": {"variables": [{"name": "age", "range": [18, 110]}]}}`
	dir := t.TempDir()
	model := filepath.Join(dir, "model.json")
	patients := filepath.Join(dir, "new.csv")
	require.NoError(t, os.WriteFile(model, []byte(cox), 0o600))
	require.NoError(t, os.WriteFile(patients, []byte("id,age\na,60\nb,70\n"), 0o600))

	out := typeCommand(t, 0, "predict", "--model", model, "--time", "365", patients)
	for _, want := range []string{"prediction,bound_low,bound_high", "a,60,0.181269", "b,70,0.419379"} { // 1 − exp(−0.2) and 1 − exp(−0.2e)
		if !strings.Contains(out, want) {
			t.Errorf("%s is missing in:\n%s", want, out)
		}
	}

	out = typeCommand(t, 4, "predict", "--model", model, "--time", "731", patients, "--json")
	if want := "from 0 to 730"; !strings.Contains(out, want) {
		t.Errorf("got %v, want it to contain %q", out, want)
	}
}

// The clients show only the warnings of the report.
func TestPredictWarnsOfAValueOutOfRange(t *testing.T) {
	const linear = `{"question": "lm(bmi ~ age)", "scale": "value", "outcome": {"variable": "bmi"},
		"coefficients": [{"name": "age", "factors": [{"variable": "age"}], "estimate": 0.1}],
		"dictionary": {"variables": [{"name": "age", "range": [18, 110]}]}}`
	dir := t.TempDir()
	model := filepath.Join(dir, "model.json")
	patients := filepath.Join(dir, "new.csv")
	require.NoError(t, os.WriteFile(model, []byte(linear), 0o600))
	require.NoError(t, os.WriteFile(patients, []byte("id,age\na,60\nb,17\nc,70\n"), 0o600))

	const want = `"warnings":["age: 1 of 3 values is below 18, and not used (line 3).`
	if out := typeCommand(t, 0, "predict", "--model", model, patients, "--json"); !strings.Contains(out, want) {
		t.Errorf("got %v, want it to contain %q", out, want)
	}
}
