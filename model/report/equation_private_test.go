package report

import (
	"strings"
	"testing"

	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/privacy"
)

func TestAPrivateEquationNamesTheQuestionThatEstimatesEffects(t *testing.T) {
	for _, c := range []struct {
		scale    fitted.Scale
		outcome  string
		patients int
		rate     analysis.Number
		want     string
	}{
		{fitted.Probability, "died", 2000, 0.3, "--ask 'glm(died ~ INPUTS, binomial)' --privacy 3"},
		{fitted.Probability, "died", 1999, 0.3, "--ask 'glm(died ~ INPUTS, binomial)'"},
		{fitted.Probability, "died", 4000, 0.97, "--ask 'glm(died ~ INPUTS, binomial)'"},
		{fitted.Probability, "stay > 7", 500, 0.3, "--ask 'glm((stay > 7) ~ INPUTS, binomial)'"},
		{fitted.Value, "cost", 5000, 0, "--ask 'lm(cost ~ INPUTS)' --privacy 3"},
		{fitted.Hazard, "Surv(days, died)", 9000, 0, "--ask 'coxph(Surv(days, died) ~ INPUTS)'"},
	} {
		a := regressionWith(t, c.scale, `"missing": "mean", "weights": [0, 1.7, 0.0403, 0.25, 0.15, 1]`)
		a.Question = "nnet(" + c.outcome + " ~ .)"
		a.Glance = map[string]analysis.Number{"risk.observed": c.rate}
		a.Model.Patients = c.patients
		if got := equationText(a, false); strings.Contains(got, "--ask") {
			t.Errorf("an exact equation is called shrunken:\n%s", got)
		}

		a.Model.Privacy = &privacy.Guarantee{}
		got := equationText(a, false)
		if !strings.Contains(got, c.want+"\n") || strings.Contains(got, "an exact study") == strings.Contains(c.want, "--privacy") {
			t.Errorf("got\n%s\nwant %s, which is called exact unless it is private", got, c.want)
		}
	}
}
