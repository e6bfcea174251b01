package report

import (
	"strings"
	"testing"

	"consilium/model/analysis"
	"consilium/model/fitted"
)

func TestAPrivateSurvivalModelShowsItsBaselineAndConcordance(t *testing.T) {
	a := regressionWith(t, fitted.Hazard, `"missing": "mean", "weights": [0, 1.7, 0.0403, 0.25, 0.15, 1]`)
	a.Model.Baseline = &fitted.Baseline{Variable: "days", Times: []float64{0, 30, 365}, Hazards: []float64{0, 0.123456, 0.5}}
	if got := Text(a, nil); strings.Contains(got, "hazard ratio") {
		t.Errorf("the equation has a column of ratios:\n%s", got)
	}

	a.Rows = &analysis.Rows{Used: 2000, About: true}
	a.Glance = map[string]analysis.Number{"nobs.test": 0, "concordance": 0.7012, "concordance.conf.low": 0.651, "concordance.conf.high": 0.76}
	for _, want := range []string{"concordance 0.70 (95 % interval 0.65 to 0.76), estimated", "By days, H is 0 at 0, 0.1235 at 30, 0.5 at 365"} {
		if got := Text(a, nil); !strings.Contains(got, want) {
			t.Errorf("%q is missing in:\n%s", want, got)
		}
	}
}
