package cases

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// checks has the comparison for each case, by its name. The package comment explains the parameters. A case without an entry is compared by
// figures.
var checks = map[string]func(t testing.TB, got []map[string]any, r map[string]any, coarse bool){
	"heart-crosstab":            crosstab,
	"heart-odds-ratios":         regression,
	"heart-table1":              table1,
	"transplant-ranks":          ranks,
	"transplant-rare":           regression,
	"ward-cox":                  hazardRatios,
	"transplant-cause-specific": causeSpecific,
	"transplant-cox-clustered":  cox,
	"transplant-fine-gray":      fineGray,
	"transplant-incidence":      incidence,
	"ward-cox-checks":           cox,
	"ward-cox-weights":          cox,
	"ward-cox-pooled":           pooled,
	"ward-cox-strata":           cox,
	"ward-late-entry":           cox,
	"ward-kaplan-meier":         kaplanMeier,
	"ward-logistic-by-hospital": withinHospitals,
	"ward-poisson-offset":       regression,
	"ward-tests":                termTests,
	"ward-weights":              weights,
	"ward-ranks":                ranks,
	"ward-relative-risk":        riskRatios,
	"ward-robust":               robust,
	"transplant-robust":         robust,
	"transplant-clustered":      clustered,
	"transplant-propensity":     propensity,
	"ward-splines":              splines,
	"ward-ordinal":              coefficients,
	"ward-multinomial":          coefficients,
	"ward-negative-binomial":    coefficients,
	"ward-ridge":                coefficients,
	"ward-mixed":                mixed,
	"transplant-firth":          coefficients,
	"transplant-profile":        coefficients,
	"transplant-mixed":          mixed,
}

// Check compares the answers to all questions of the case with R's. answers is a list of analysis.Answer, or its decoded JSON. coarse is
// set for the answers of a real study, whose curves are known only in intervals.
func (c Case) Check(t testing.TB, answers any, coarse bool) {
	t.Helper()
	if coarse {
		answers = withSummary(answers, c.Expected)
	}
	text, err := json.Marshal(answers)
	require.NoError(t, err)
	var got []map[string]any
	require.NoError(t, json.Unmarshal(text, &got))
	if len(got) != len(c.Ask) {
		t.Fatalf("%s: %d answers to %d questions", c.Name, len(got), len(c.Ask))
	}
	for _, answer := range got {
		if why := answer["refused"]; why != nil {
			t.Fatalf("%s: %v is refused: %v", c.Name, answer["question"], why)
		}
	}
	check := checks[c.Name]
	if check == nil {
		check = figures
	}
	check(t, got, c.Expected, coarse)
}

// Same compares a decoded JSON value with R's, recursively, and ignores fields that R's lacks. Estimates must be within 10⁻⁴ standard
// errors. Confidence limits and p-values may have a relative error of 10⁻⁵, and all other numbers of 10⁻⁶. path names the value in
// messages, and selects the tolerance.
func Same(t testing.TB, path string, got, want any) {
	t.Helper()
	switch want := want.(type) {
	case map[string]any:
		g, _ := got.(map[string]any)
		for key, value := range want {
			if se, ok := want["std.error"].(float64); ok && key == "estimate" {
				if x, ok := g[key].(float64); !ok || math.Abs(x-value.(float64)) > 1e-4*se {
					t.Errorf("%s/estimate is %v, R says %v with a standard error of %v", path, g[key], value, se)
				}
				continue
			}
			Same(t, path+"/"+key, g[key], value)
		}
	case []any:
		g, _ := got.([]any)
		if len(g) != len(want) {
			t.Errorf("%s is %v, R says %v", path, got, want)
			return
		}
		for i := range want {
			Same(t, fmt.Sprint(path, "/", i), g[i], want[i])
		}
	case float64:
		tolerance := 1e-6
		if strings.Contains(path, "conf") || strings.Contains(path, "ratio.") || strings.Contains(path, "p.") {
			tolerance = 1e-5
		}
		if g, ok := got.(float64); !ok || math.Abs(g-want) > tolerance*math.Abs(want) {
			t.Errorf("%s is %v, R says %v", path, got, want)
		}
	default:
		if got != want {
			t.Errorf("%s is %v, R says %v", path, got, want)
		}
	}
}

// glance returns an answer's single figures, such as nobs and logLik.
func glance(answer map[string]any) map[string]any {
	g, _ := answer["glance"].(map[string]any)
	return g
}

func regression(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	Same(t, "glance", got[0]["glance"], r["glance"])
	Same(t, "terms", got[0]["terms"], r["terms"])
	if dispersion := r["pearson.dispersion"]; dispersion != nil {
		Same(t, "pearson.dispersion", glance(got[0])["pearson.dispersion"], dispersion)
	}
}

func withinHospitals(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	Same(t, "nobs", glance(got[0])["nobs"], r["nobs"])
	Same(t, "logLik", glance(got[0])["logLik"], r["logLik"])
	Same(t, "terms", got[0]["terms"], r["terms"])
}

// figures compares the terms of the first answer, and its single figures.
func figures(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	for name, want := range r {
		if name == "terms" {
			Same(t, name, got[0][name], want)
		} else {
			Same(t, name, glance(got[0])[name], want)
		}
	}
}

func hazardRatios(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	for i, ties := range []string{"efron", "breslow"} {
		want := r["strata.hospital."+ties].(map[string]any)
		g := glance(got[i])
		logLik := want["logLik"].([]any)
		Same(t, ties+"/terms", got[i]["terms"], want["terms"])
		Same(t, ties+"/nobs", g["nobs"], want["nobs"])
		Same(t, ties+"/nevent", g["nevent"], want["nevent"])
		Same(t, ties+"/logLik", g["logLik"], logLik[1])
		// R gives the log-likelihood of the null model and of the fit. Twice their difference is the likelihood-ratio statistic.
		Same(t, ties+"/statistic", g["statistic"], 2*(logLik[1].(float64)-logLik[0].(float64)))
	}
}

func crosstab(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	for i, name := range []string{"sex", "cp"} {
		want := r[name].(map[string]any)
		Same(t, name, got[i]["levels"], []any{want["rows"], want["columns"]})
		for _, figure := range []string{"statistic", "parameter", "p.value", "statistic.uncorrected"} {
			if want[figure] != nil {
				Same(t, name+"/"+figure, glance(got[i])[figure], want[figure])
			}
		}
		for _, figure := range []string{"counts", "expected", "fisher", "odds.ratio"} {
			if want[figure] != nil {
				Same(t, name+"/"+figure, got[i][figure], want[figure])
			}
		}
	}
	Same(t, "mantel.haenszel", got[2]["mantel.haenszel"], r["sex"].(map[string]any)["mantel.haenszel.by.hospital"])
}
