package cases

import (
	"slices"
	"testing"
)

// object is a part of a JSON object, or an empty one.
func object(v any, path ...string) map[string]any {
	o, _ := v.(map[string]any)
	for _, key := range path {
		o, _ = o[key].(map[string]any)
	}
	return o
}

func termTests(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	Same(t, "nobs", glance(got[0])["nobs"], r["nobs"])
	for i, want := range []map[string]any{r, object(r["coxph"])} {
		Same(t, "covariance", got[i]["covariance"], object(want["vcov"])["rows"])
		Same(t, "term.tests", got[i]["term.tests"], want["wald"])
	}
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

func propensity(t testing.TB, got []map[string]any, r map[string]any, coarse bool) {
	t.Helper()
	for i, estimand := range []string{"ATE", "ATT"} {
		told, want := object(got[i]["weights"]), object(r[estimand])
		Same(t, estimand+"/terms", got[i]["terms"], want["glm"])
		Same(t, estimand+"/propensity", told["propensity"], r["propensity"])
		Same(t, estimand+"/sum.weights", told["sum.weights"], want["sum.weights"])
		Same(t, estimand+"/effective.n", told["effective.n"], want["effective.n"])
		if !coarse {
			Same(t, estimand+"/largest.weight", told["largest.weight"], want["largest.weight"])
		}
	}
	Same(t, "coxph", got[2]["terms"], object(r["ATE"])["coxph"])
	lines, _ := got[3]["balance"].([]any)
	for variable, items := range object(r["ATE"], "balance") {
		for item, want := range object(items) {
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
