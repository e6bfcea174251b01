package report

import (
	"math"
	"strings"
	"testing"

	"consilium/model/analysis"
	"consilium/model/analysis/result"
)

// People see a curve instead of its columns.
func TestBentEffectIsACurve(t *testing.T) {
	a := analysis.Answer{
		Question: "glm(arm ~ ns(age, 3) + sex, binomial)",
		Rows:     &analysis.Rows{Used: 420},
		Terms: []analysis.Term{{Term: "(Intercept)", Ratio: "odds"}, {Term: "ns(age)1", Estimate: 1.265, Ratio: "odds"},
			{Term: "sexmale", Estimate: 0.2, StdError: 0.1, ConfLow: 0.004, ConfHigh: 0.396, PValue: 0.4, Ratio: "odds"}},
		FollowUp: result.FollowUp{Splines: []analysis.Spline{{Term: "ns(age)", Reference: 65,
			Knots: []analysis.Number{62, 73}, Boundary: []analysis.Number{45, 90},
			Whole: &analysis.Test{PValue: 0.0001}, Bend: &analysis.Test{PValue: 0.8628}}}},
	}
	for at := 45.; at <= 90; at += 5 {
		x := (at - 65) / 20
		wide := math.Abs(at-65) / 40
		a.Splines[0].Curve = append(a.Splines[0].Curve, analysis.Effect{At: analysis.Number(at), Estimate: analysis.Number(x),
			ConfLow: analysis.Number(x - wide), ConfHigh: analysis.Number(x + wide)})
	}
	tests := "any effect, p < 0.001; non-linearity, p = 0.863; knots 62 and 73; straight beyond 45 and 90."
	for what, text := range map[string]string{"text": Text(a, ward), "page": pageOf(t, a)} {
		if !strings.Contains(strings.ReplaceAll(text, "&lt;", "<"), tests) || !strings.Contains(text, "compared with this") {
			t.Errorf("the %s has no tests or no table:\n%s", what, text)
		}
	}
	page := pageOf(t, a)
	for _, want := range []string{"Treatment is more frequent with higher age", "<svg", "Each value is compared with 65."} {
		if !strings.Contains(strings.ToLower(page), strings.ToLower(want)) {
			t.Errorf("the page does not say %q", want)
		}
	}
	if strings.Contains(page, "ns(age)1") {
		t.Error("the page tells a column of the spline")
	}
}

// Thresholds are not items. Without a p value the summary cannot say what is related.
func TestShortOfOtherRegressions(t *testing.T) {
	odds := func(name string, p float64) analysis.Term {
		return analysis.Term{Term: name, Estimate: 1, PValue: analysis.Number(p), Ratio: "odds"}
	}
	ordinal := analysis.Answer{Question: "polr(arm ~ age)", Terms: []analysis.Term{odds("age", 0.01), {Term: "usual|new", PValue: 0.01}}}
	if page := pageOf(t, ordinal); !strings.Contains(page, "Treatment is higher with higher age.") || strings.Contains(page, "usual|new") {
		t.Errorf("the page of an ordinal regression says:\n%s", page)
	}
	ridge := analysis.Answer{Question: "glmnet(arm ~ age, alpha = 0, lambda = 1)", Terms: []analysis.Term{odds("age", math.NaN())}}
	if page := pageOf(t, ridge); strings.Contains(page, "In short") {
		t.Error("the page says what a ridge regression does not know")
	}
}
