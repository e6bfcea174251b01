package analysis

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/cases"
	"consilium/model/analysis/internal/num"
)

// families have one question of each further kind of regression.
var families = []string{
	"glm(died ~ ns(age, 3) + sex, binomial)", "polr(pain ~ age + sex)", "multinom(pain ~ age + sex)", "glm.nb(visits ~ age + sex)",
	"glmnet(died ~ age + bmi, binomial, alpha = 0, lambda = 0.1)", "logistf(died ~ age + sex)", "confint(glm(died ~ age, binomial))",
	"glmer(died ~ age + (1 | weight), binomial)", "lmer(bmi ~ age + (1 | weight))",
}

// Further regressions are asked by the same rules as the first ones, and nothing is summed before these are kept.
func TestFamiliesKeepTheRules(t *testing.T) {
	for _, text := range families {
		tables := invented()
		tables[2] = someRows(tables[2], func(i int) bool { return i < 4 })
		a := ask(t, question(t, text, Context{Dictionary: ward}), tables)[0]
		if !strings.HasPrefix(a.Refused, "too few patients: 2 hospitals have at least 5") || a.Terms != nil {
			t.Errorf("%s: %+v", text, a)
		}
		tables = invented()
		for h := range tables { // nine patients smoke
			for i := range tables[h].Rows {
				tables[h].Columns["smoker"][i] = num.Indicator(i < 3)
			}
		}
		rare := strings.Replace(text, "age", "smoker + age", 1)
		if strings.Contains(text, "ns(") {
			rare = strings.Replace(text, "sex", "smoker", 1)
		}
		if a := ask(t, question(t, rare, Context{Dictionary: ward}), tables)[0]; !strings.Contains(a.Refused, "concerns too few patients") {
			t.Errorf("%s: %+v", rare, a)
		}
		if a := ask(t, question(t, text, Context{Dictionary: ward}), invented())[0]; a.Refused != "" || a.Terms == nil {
			t.Errorf("%s: %+v", text, a)
		}
	}
}

// A level of an outcome that a few patients have ends the question; one that nobody has is not in it.
func TestOutcomesWithRareLevels(t *testing.T) {
	for _, text := range []string{"polr(pain ~ age + sex)", "multinom(pain ~ age + sex)"} {
		for few, want := range map[int]string{3: "pain = severe concerns too few patients", 0: ""} {
			tables := invented()
			for h := range tables {
				for i, x := range tables[h].Columns["pain"] {
					tables[h].Columns["pain"][i] = min(x, 2)
					if i < few {
						tables[h].Columns["pain"][i] = 3
					}
				}
			}
			a := ask(t, question(t, text, Context{Dictionary: ward}), tables)[0]
			if !strings.HasPrefix(a.Refused, want) || want == "" && (a.Refused != "" || strings.Contains(fmt.Sprint(a.Terms), "severe")) {
				t.Errorf("%s, %d severe at each: %+v", text, few, a)
			}
		}
	}
}

// Columns that say the same are named by all of them, and what separates the outcomes has no estimate, but for Firth's.
func TestFamiliesWithoutAnOptimum(t *testing.T) {
	tables := invented()
	for _, rows := range tables {
		rows.Columns["weight"] = slices.Clone(rows.Columns["age"])
		for i, x := range rows.Columns["smoker"] {
			if x == 2 {
				rows.Columns["died"][i] = 1
				rows.Columns["pain"][i] = 3
				rows.Columns["visits"][i] = 0
			}
		}
	}
	c := Context{Dictionary: ward}
	for _, text := range []string{
		"polr(pain ~ age + weight)", "multinom(pain ~ age + weight)", "glm.nb(visits ~ age + weight)", "logistf(died ~ age + weight)",
		"confint(glm(died ~ age + weight, binomial))", "glmer(died ~ age + weight + (1 | months), binomial)",
		"lmer(bmi ~ age + weight + (1 | months))",
	} {
		a := ask(t, question(t, text, c), tables)[0]
		if !strings.HasPrefix(a.Refused, "there is no unique fit: of age, weight one follows") {
			t.Errorf("%s: %+v", text, a)
		}
	}
	for _, text := range []string{
		"polr(pain ~ smoker + age)", "multinom(pain ~ smoker + age)", "glm.nb(visits ~ smoker + age)",
		"confint(glm(died ~ smoker + age, binomial))",
	} {
		a := ask(t, question(t, text, c), tables)[0]
		if a.Refused != "" || !strings.Contains(a.Note, "smokercurrent has no estimate: it predicts some patients' outcomes perfectly") {
			t.Errorf("%s: %q %s", text, a.Refused, a.Note)
		}
	}
	firth := ask(t, question(t, "logistf(died ~ smoker + age)", c), tables)[0]
	if x := firth.Terms[2]; !(x.Estimate > 1 && x.StdError < 3 && x.ConfLow > 0) {
		t.Errorf("Firth's estimate is %+v", x)
	}
	ridge := ask(t, question(t, "glmnet(died ~ smoker + age + weight, binomial, alpha = 0, lambda = 0.1)", c), tables)[0]
	if ridge.Refused != "" || !(math.Abs(float64(ridge.Terms[3].Estimate-ridge.Terms[4].Estimate)) <= 1e-9) {
		t.Errorf("ridge regression divides an effect between equal columns: %+v", ridge)
	}
}

// Counts that vary no more than Poisson's have the figures of his regression.
func TestCountsWithoutTheta(t *testing.T) {
	tables := invented()
	c := Context{Dictionary: ward}
	for _, rows := range tables {
		for i := range rows.Columns["visits"] {
			rows.Columns["visits"][i] = float64(3 + i%2)
		}
	}
	a := ask(t, question(t, "glm.nb(visits ~ age)", c), tables)[0]
	poisson := ask(t, question(t, "glm(visits ~ age, poisson)", c), tables)[0]
	if !strings.HasPrefix(a.Note, "The counts vary no more than Poisson's") {
		t.Fatalf("%+v", a)
	}
	cases.Same(t, "terms", fields(t, a.Terms), fields(t, poisson.Terms))
}

// Three hospitals have no random intercepts, and groups that do not differ have the figures of the model without them.
func TestRandomIntercepts(t *testing.T) {
	for _, text := range []string{"glmer(died ~ age + (1 | hospital), binomial)", "lmer(bmi ~ age + (1 | hospital))"} {
		a := ask(t, question(t, text, Context{Dictionary: ward}), invented())[0]
		if !strings.Contains(a.Refused, "3 hospitals have patients") {
			t.Errorf("%s: %+v", text, a)
		}
	}
	dictionary, tables := hospitals(t, "transplant")
	c := Context{Dictionary: dictionary}
	for mixed, plain := range map[string]string{ // lme4 says that these fits are singular
		"lmer(karnofsky ~ sex*stage + (1 | hospital))":      "lm(karnofsky ~ sex*stage)",
		"glmer(rejected ~ sex + (1 | physician), binomial)": "glm(rejected ~ sex, binomial)",
	} {
		a := ask(t, question(t, mixed, c), tables)[0]
		b := ask(t, question(t, plain, c), tables)[0]
		if !(a.Glance["sd"] <= 1e-6) {
			t.Errorf("%s: groups differ by %v", mixed, a.Glance["sd"])
		}
		for i, term := range a.Terms {
			near(t, mixed+" "+term.Term, term.Estimate, float64(b.Terms[i].Estimate), 1e-5*float64(term.StdError))
			near(t, mixed+" "+term.Term, term.StdError, float64(b.Terms[i].StdError), 1e-5*float64(term.StdError))
		}
	}
}

func TestFamilyErrors(t *testing.T) {
	for text, want := range map[string]string{
		"polr(died ~ age)":                                                "column 6: died has two levels: use glm(died ~ …, binomial)",
		"multinom(pain ~ age + strata(hospital))":                         "column 23: multinom does not take strata(hospital)",
		"polr(pain ~ age + offset(log(months)))":                          "column 19: polr does not take offset()",
		"glm.nb(bmi ~ age)":                                               "column 8: bmi is not a count in the dictionary",
		"glm.nb(visits ~ age, weights = weight)":                          "column 30: glm.nb does not take weights",
		"glmnet(died ~ age, alpha = 0, lambda = 1)":                       "column 8: died is a category",
		"glmnet(died ~ age, binomial)":                                    "column 1: only ridge regression is supported: add alpha = 0",
		"glmnet(died ~ age, binomial, alpha = 0)":                         "column 1: set the strength of the penalty with lambda",
		"logistf(died ~ age + strata(hospital))":                          "column 22: logistf does not take strata(hospital)",
		"confint(died ~ age)":                                             "column 1: confint expects a regression",
		"glmer(died ~ age, binomial)":                                     "column 1: the formula needs exactly one random intercept",
		"glmer(died ~ (1 | months) + (1 | hospital), binomial)":           "column 1: the formula needs exactly one random intercept",
		"glmer(died ~ age + (1 | hospital) + strata(hospital), binomial)": "column 37: glmer does not take strata(hospital)",
		"glmer(died ~ age + (age | hospital), binomial)":                  "column 25: random slopes are not offered",
		"glm(died ~ age + (1 | hospital), binomial)":                      "column 21: (1 | hospital) is for glmer and lmer",
		"glmer(died ~ age + (1 | hospital), binomial, robust = TRUE)":     "column 53: glmer does not take robust",
	} {
		if _, err := Ask(text, Context{Dictionary: ward}); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

// TestRidgeOfNumbers is coef(glmnet(X, hba1c, alpha = 0, lambda = 0.5, thresh = 1e-25)).
func TestRidgeOfNumbers(t *testing.T) {
	dictionary, tables := hospitals(t, "ward")
	c := Context{Dictionary: dictionary}
	a := ask(t, question(t, "glmnet(hba1c ~ age + bmi, alpha = 0, lambda = 0.5)", c), tables)[0]
	for i, want := range []float64{6.56316841066386, 0.00406583568480, 0.00744784903582} {
		near(t, a.Terms[i].Term, a.Terms[i].Estimate, want, 1e-9)
	}
	plain := ask(t, question(t, "glmnet(hba1c ~ age + bmi, alpha = 0, lambda = 0)", c), tables)[0]
	linear := ask(t, question(t, "lm(hba1c ~ age + bmi)", c), tables)[0]
	for i, term := range linear.Terms {
		near(t, term.Term, plain.Terms[i].Estimate, float64(term.Estimate), 1e-9)
		near(t, term.Term, plain.Terms[i].StdError, float64(term.StdError), 1e-9)
	}
}

// TestErrorsOfRandomIntercepts: they come from the exact second derivatives, here found by differences in R.
func TestErrorsOfRandomIntercepts(t *testing.T) {
	dictionary, tables := hospitals(t, "ward")
	c := Context{Dictionary: dictionary}
	a := ask(t, question(t, "glmer(readmitted ~ age + hba1c + smoker + (1 | hospital), binomial)", c), tables)[0]
	near(t, "sd", a.Glance["sd.std.error"], 0.22044946, 5e-6)
	near(t, "age", a.Terms[1].StdError, 0.0083242228, 1e-8)
	near(t, "hba1c", a.Terms[2].StdError, 0.0767571972, 1e-7)
}
