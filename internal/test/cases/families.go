package cases

import (
	"math"
	"slices"
	"testing"
)

// This file has the comparisons for splines, mixed models and the further families of regression. The package comment explains their
// parameters.

// splines compares a spline with given knots and one with given degrees of freedom. A study places the knots of the second at quantiles
// that it knows only from intervals, so they move a little, and its curve may differ from R's by 0.3 standard errors.
func splines(t testing.TB, got []map[string]any, r map[string]any, coarse bool) {
	t.Helper()
	for i, name := range []string{"knots.given", "df.given"} {
		want := r[name].(map[string]any)
		s := got[i]["splines"].([]any)[0].(map[string]any)
		moved := coarse && name == "df.given"
		for _, w := range want["curve"].([]any) {
			w := w.(map[string]any)
			found := false
			for _, g := range s["curve"].([]any) {
				if g := g.(map[string]any); g["at"] == w["at"] {
					found = true
					if !moved {
						Same(t, name+"/curve", g, w)
					} else if off := math.Abs(g["estimate"].(float64) - w["estimate"].(float64)); off > 0.3*w["std.error"].(float64) {
						t.Errorf("%s at %v is off by %v", name, w["at"], off)
					}
				}
			}
			if !found {
				t.Errorf("%s says nothing at %v", name, w["at"])
			}
		}
		if moved {
			continue
		}
		for _, field := range []string{"knots", "boundary", "lr", "lr.nonlinear"} {
			Same(t, name+"/"+field, s[field], want[field])
		}
		Same(t, name+"/terms", got[i]["terms"], want["terms"])
		Same(t, name+"/logLik", glance(got[i])["logLik"], want["logLik"])
	}
}

// coefficients compares terms by their names, and the figures beside them wherever they stand. Where R's own digits depend on its
// optimiser, fewer are compared.
func coefficients(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	for name, want := range r {
		switch name {
		case "terms":
			sameTerms(t, got[0]["terms"].([]any), want.([]any), 0)
		case "levels", "largest.ml.std.error":
		default:
			Same(t, name, glance(got[0])[name], want)
		}
	}
}

// mixed compares glmer and lmer. Their last digits are those of R's optimiser.
func mixed(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	const off = 1e-3
	for i, name := range []string{"glmer", "lmer"} {
		want := r[name].(map[string]any)
		sameTerms(t, got[i]["terms"].([]any), want["terms"].([]any), off)
		for _, figure := range []string{"nobs", "groups", "sd", "sigma", "sd.std.error", "logLik", "logLik.REML"} {
			if w, ok := want[figure].(float64); ok {
				near(t, name+"/"+figure, glance(got[i])[figure], w, off*math.Abs(w))
			}
		}
	}
}

// sameTerms checks that estimates and standard errors are within off standard errors of R's. With off = 0 it compares as Same does.
func sameTerms(t testing.TB, got, want []any, off float64) {
	t.Helper()
	for _, w := range want {
		w := w.(map[string]any)
		at := slices.IndexFunc(got, func(g any) bool { return g.(map[string]any)["term"] == w["term"] })
		if at < 0 {
			t.Errorf("there is no term %v", w["term"])
			continue
		}
		g := got[at].(map[string]any)
		if off > 0 {
			se := w["std.error"].(float64)
			near(t, w["term"].(string), g["estimate"], w["estimate"], off*se)
			near(t, w["term"].(string)+" std.error", g["std.error"], se, off*se)
			continue
		}
		for _, others := range []string{"std.error.logistf", "confint.low", "confint.high"} { // R's results by other methods
			delete(w, others)
		}
		// A p-value that R has rounded to 0 allows no relative comparison.
		if w["p.profile"] == 0.0 {
			delete(w, "p.profile")
		}
		Same(t, w["term"].(string), g, w)
	}
}
