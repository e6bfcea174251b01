package analysis

import (
	"strings"
	"testing"
)

// TestBendsAsR is anova() of models with splines::ns. The knots are only near R's, since quantiles come from intervals.
func TestBendsAsR(t *testing.T) {
	dictionary, tables := hospitals(t, "ward")
	for text, want := range map[string][2]float64{ // the tests of any effect, and of non-linearity
		"coxph(Surv(days, died) ~ ns(age, 3) + strata(hospital))": {64.94994317616465, 0.18306587373035654},
		"glm(died ~ ns(age, 3) + strata(hospital), binomial)":     {42.230700856075885, 0.7524755866913324},
		"lm(bmi ~ ns(log(months), 3))":                            {0.7706421538632967, 0.28425658472505044},
	} {
		a := ask(t, question(t, text, Context{Dictionary: dictionary}), tables)[0]
		near(t, text, a.Splines[0].Whole.Statistic, want[0], 0.01*want[0])
		near(t, text, a.Splines[0].Bend.Statistic, want[1], 0.01*want[0])
	}
}

// What has no knots has a straight line, and with an interaction there is no single curve.
func TestSplinesOfFewValues(t *testing.T) {
	dictionary, tables := hospitals(t, "ward")
	for text, want := range map[string]struct{ knots, curve int }{
		"lm(bmi ~ ns(visits, 6))": {3, 9}, "lm(bmi ~ ns(age))": {0, 10},
		"lm(bmi ~ ns(age, 3):sex)": {2, 0}, "lm(bmi ~ ns(age, 3)*sex)": {2, 10},
	} {
		a := ask(t, question(t, text, Context{Dictionary: dictionary}), tables)[0]
		if s := a.Splines[0]; a.Refused != "" || len(s.Knots) != want.knots || len(s.Curve) != want.curve {
			t.Errorf("%s: %s, %+v", text, a.Refused, s)
		}
	}
	for text, want := range map[string]string{
		"lm(bmi ~ ns(sex, 3))":                                             "column 10: sex is a category",
		"lm(bmi ~ ns(age, 3) + ns(age, 2))":                                "column 23: ns(age) appears twice",
		"lm(bmi ~ ns(age, knots = c(20, 50), Boundary.knots = c(30, 80)))": "column 10: the knots must be distinct",
		"lm(bmi ~ ns(age, dg = 3))":                                        "column 21: (dg = 3) does not belong here",
		"lm(bmi ~ ns(age, Boundary.knots = 30))":                           "column 10: Boundary.knots must be two numbers",
		"nnet(died ~ ns(age, 3))":                                          "column 13: nnet does not take ns(x, df): say where",
	} {
		if _, err := Ask(text, Context{Dictionary: dictionary}); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

// An option far beyond its limit is refused before anything of that size is built.
func TestHugeOptionsAreRefusedAtOnce(t *testing.T) {
	for _, text := range []string{"lm(bmi ~ ns(age, df = 3000000000000))", "lm(bmi ~ ns(age, 3000000000000))",
		"nnet(died ~ age, hidden = 3000000000000)", "pool(with(mice(m = 3000000000000), lm(bmi ~ age)))"} {
		_, err := Ask(text, Context{Dictionary: ward})
		if want := "got 3"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error with %q", text, err, want)
		}
	}
}
