package modelcmd

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
	"consilium/model/validation"
)

// survivalModel returns a model whose score is (x − 12)/4, and whose baseline hazard ends at 25 days.
func survivalModel(question, event, level string) string {
	score := `"network": {"columns": [{"name": "x", "factors": [{"variable": "x"}], "mean": 12, "sd": 4}], "weights": [0, 1]}`
	if !strings.HasPrefix(question, "nnet") {
		score = `"coefficients": [{"name": "1", "estimate": -3}, {"name": "x", "factors": [{"variable": "x"}], "estimate": 0.25}]`
	}
	return fmt.Sprintf(`{"question": %q, "scale": "hazard ratio", "outcome": {"variable": %q, "level": %q}, %s,
		"baseline": {"variable": "days", "times": [0, 10, 25], "hazards": [0, 0.1, 1.3], "followed": true},
		"dictionary": {"variables": [{"name": "x", "range": [0, 900]}]}}`, question, event, level, score)
}

// survivalRows returns, in R: i <- 0:199; x <- (i*7) %% 23; days <- ((i*13) %% 31 + 30 - x) %/% 2; died <- (i*5) %% 7 > 1. Times and
// scores have many ties. Five more rows lack a usable input, time or event.
func survivalRows(event, none string) string {
	rows := fmt.Sprintf("x,days,died\n,3,%s\n950,3,%[1]s\n4,,%[1]s\n4,-2,%[1]s\n4,3,\n", event)
	for i := range 200 {
		x, died := i*7%23, none
		if i*5%7 > 1 {
			died = event
		}
		rows += fmt.Sprintf("%d,%d,%s\n", x, (i*13%31+30-x)/2, died)
	}
	return rows
}

func scoreAt(t *testing.T, model, rows string, time float64) (*validation.Score, string) {
	dir := t.TempDir()
	f := &predictFlags{file: filepath.Join(dir, "model.json"), patients: filepath.Join(dir, "new.csv"), time: &time}
	require.NoError(t, os.WriteFile(f.file, []byte(model), 0o600))
	require.NoError(t, os.WriteFile(f.patients, []byte(rows), 0o600))

	var notes strings.Builder
	r, err := runPredict(t.Context(), &cli.App{Stdout: io.Discard, Stderr: &notes}, f)
	require.NoError(t, err)
	return r.Score, notes.String()
}

func TestPredictScoresSurvivalAsRDoes(t *testing.T) {
	// With lp <- (x-12)/4, y <- Surv(days, died) and H <- approxfun(c(0, 10, 25), c(0, 0.1, 1.3)):
	want := []float64{
		0.7091539917292, 0.6674208880773, 0.7508870953811, // concordance(y ~ lp, reverse = TRUE), ± 1.96 standard errors
		0.4566939921102,        // coxph(y ~ lp)
		133, 187.9955864440766, // sum(died[days <= 25]), sum(H(pmin(days, 25)) * exp(lp))
		0.4314776318513, 0.3313300788001, // mean(1 - exp(-H(15) * exp(lp))), 1 - summary(survfit(y ~ 1), times = 15)$surv
	}
	for _, c := range []struct{ question, variable, level, event, none string }{
		{"nnet(Surv(days, died) ~ ., decay = 1)", "died", "1", "1", "0"},
		{"coxph(Surv(days, died) ~ x + strata(hospital))", "died", "yes", "yes", "no"},
		{"coxph(Surv(event = died, time = days) ~ x)", "died", "", "1", "0"},
		{"coxph(Surv(days, died) ~ x)", "died == 2", "yes", "2", "1"},
		{`coxph(Surv(days, died == "dead") ~ x)`, `died == "dead"`, "yes", "dead", "alive"},
	} {
		s, notes := scoreAt(t, survivalModel(c.question, c.variable, c.level), survivalRows(c.event, c.none), 15)
		if s == nil || s.Survival == nil || s.Rows != 200 || s.Stray != 1 {
			t.Errorf("%s: want a score of 200 rows, without the negative time:\n%s", c.question, notes)
			continue
		}

		got := slices.Concat([]float64{s.Concordance}, s.ConcordanceInterval,
			[]float64{float64(s.Slope), float64(s.Observed), s.Expected, s.Risk.Predicted, float64(s.Risk.KaplanMeier)})
		if !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) <= 1e-7 }) {
			t.Errorf("%s: got %v, want %v", c.question, got, want)
		}
		for _, line := range []string{"C 0.71 (95 % interval 0.67 to 0.75), 133 events observed and 188.0 expected up to days = 25", "33.1 %"} {
			if !strings.Contains(notes, line) {
				t.Errorf("%s: want %q in:\n%s", c.question, line, notes)
			}
		}
	}
}

func TestASurvivalModelWithoutABaselineExpectsNoEvents(t *testing.T) {
	model := regexp.MustCompile(`"baseline".*`).ReplaceAllString(survivalModel("nnet(Surv(days, died) ~ .)", "died", "1"), "")
	_, _, notes := scoreRows(t, model, survivalRows("1", "0"), false)
	if want := "C 0.71 (95 % interval 0.67 to 0.75), 142 events observed, calibration slope 0.46"; !strings.Contains(notes, want) {
		t.Errorf("want %q in:\n%s", want, notes)
	}
}

func TestPredictSaysWhyItGivesNoScoreOfSurvival(t *testing.T) {
	const plain = "coxph(Surv(days, died) ~ x)"
	for _, c := range []struct{ question, rows, reason string }{
		{plain, survivalRows("1", "1") + strings.Repeat("5,9,0\n", 4), "as many without"},
		{plain, survivalRows("0", "0") + strings.Repeat("5,9,1\n", 4), "needs 5 patients"},
		{plain, survivalRows("2", "1"), "coded 1 and 2"},
		{plain, survivalRows("1", "0") + "5,9999,0\n", "a code"},
		{plain, "x,days,died\n" + strings.Repeat("5,3,0\n6,8,1\n", 6), "no patient was followed beyond"},
		{"coxph(Surv(days/2, days, died) ~ x)", survivalRows("1", "0"), "the form Surv(time, event)"},
		{"coxph(Surv(days, died) ~ x + strata(sex))", survivalRows("1", "0"), "no strata"},
	} {
		r, _, notes := scoreRows(t, survivalModel(c.question, "died", "1"), c.rows, false)
		if !strings.Contains(notes, c.reason) || r.Score.Survival != nil {
			t.Errorf("want the reason %q, and no score, in:\n%s", c.reason, notes)
		}
	}

	for question, rows := range map[string]string{plain: "x,died\n3,1\n", "crr(Surv(days, died) ~ x)": survivalRows("1", "0")} {
		if r, _, _ := scoreRows(t, survivalModel(question, "died", "1"), rows, false); r.Score != nil {
			t.Errorf("%s has the score %+v, want none", question, r.Score)
		}
	}
}

// The higher score always has the earlier event, and the follow-up ends before the time of the risk.
func TestUndefinedFiguresOfSurvivalAreNull(t *testing.T) {
	rows := "x,days,died\n" + strings.Repeat("20,3,1\n5,8,0\n", 6)
	s, notes := scoreAt(t, survivalModel("coxph(Surv(days, died) ~ x)", "died", "1"), rows, 15)
	text, err := json.Marshal(s)
	require.NoError(t, err)
	for _, want := range []string{`"concordance":1,`, `"calibration_slope":null`, `"kaplan_meier":null`, "No patient was followed for so long"} {
		if !strings.Contains(string(text)+notes, want) {
			t.Errorf("want %s in %s\n%s", want, text, notes)
		}
	}
}
