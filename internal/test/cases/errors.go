package cases

import (
	"slices"
	"testing"
)

// This file has the comparisons for cases about standard errors and weights: Wald tests, robust and clustered errors, and propensity
// scores. The package comment explains their parameters.

// object follows a path of keys through decoded JSON, and returns the object there, or nil.
func object(v any, path ...string) map[string]any {
	o, _ := v.(map[string]any)
	for _, key := range path {
		o, _ = o[key].(map[string]any)
	}
	return o
}

// termTests compares the covariance and the Wald tests of a glm and a Cox model, and the treatment's effect among smokers.
func termTests(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	Same(t, "nobs", glance(got[0])["nobs"], r["nobs"])
	for i, want := range []map[string]any{r, object(r["coxph"])} {
		Same(t, "covariance", got[i]["covariance"], object(want["vcov"])["rows"])
		Same(t, "term.tests", got[i]["term.tests"], want["wald"])
	}
	// R's second.group has that effect, and the terms of the model from which R took it, which are not compared.
	among := object(r["second.group"])
	delete(among, "terms")
	for _, e := range got[0]["effects"].([]any) {
		if e := object(e); e["term"] == "armnew" && e["where"] == "smoker = current" {
			Same(t, "effects", e, among)
			return
		}
	}
	t.Error("nobody learns what the treatment does in those who smoke")
}

func weights(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	told := object(got[0]["weights"])
	Same(t, "terms", got[0]["terms"], r["terms"])
	Same(t, "nobs", glance(got[0])["nobs"], r["nobs"])
	Same(t, "sum.weights", told["sum.weights"], r["sum.weights"])
	Same(t, "effective.n", told["effective.n"], []any{r["effective.n"]})
}

func riskRatios(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	Same(t, "terms", got[0]["terms"], r["terms"])
	Same(t, "nobs", glance(got[0])["nobs"], r["nobs"])
	Same(t, "nevent", glance(got[0])["nevent"], r["nevent"])
}

func robust(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	for i, want := range r["terms"].([]any) {
		Same(t, got[i]["question"].(string), got[i]["terms"], want)
	}
}

func clustered(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	for i, model := range []string{"glm", "coxph"} {
		Same(t, model, got[i]["terms"], object(r[model])["terms"])
		Same(t, model+"/clusters", object(got[i]["errors"])["clusters"], r["clusters"])
	}
}

// propensity compares four answers: a glm weighted for the ATE and for the ATT, a weighted Cox model, and the balance of the covariates.
func propensity(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	for i, estimand := range []string{"ATE", "ATT"} {
		told := object(got[i]["weights"])
		want := object(r[estimand])
		Same(t, estimand+"/terms", got[i]["terms"], want["glm"])
		Same(t, estimand+"/propensity", told["propensity"], r["propensity"])
		Same(t, estimand+"/sum.weights", told["sum.weights"], want["sum.weights"])
		Same(t, estimand+"/effective.n", told["effective.n"], want["effective.n"])

		// The largest weight is known only by a bound.
		if bound, largest := told["largest.weight"].(float64), want["largest.weight"].(float64); !(largest <= bound && largest >= 0.7*bound) {
			t.Errorf("%s: the largest weight is bounded by %v, but is %v", estimand, bound, largest)
		}
	}
	Same(t, "coxph", got[2]["terms"], object(r["ATE"])["coxph"])
	lines, _ := got[3]["balance"].([]any)
	for variable, items := range object(r["ATE"], "balance") {
		for item, want := range object(items) {
			// R names a row of a category by variable and level together.
			found := slices.IndexFunc(lines, func(line any) bool {
				level, _ := object(line)["level"].(string)
				return object(line)["variable"] == variable && (variable == item || variable+level == item)
			})
			if found < 0 {
				t.Errorf("nobody learns how %s is balanced", item)
				continue
			}
			Same(t, item, lines[found], want)
		}
	}
}
