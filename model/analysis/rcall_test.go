package analysis

import (
	"encoding/json"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/table"
)

// codedWard is the ward, with the codes by which R's data frame has died.
func codedWard(t *testing.T) (*table.Dictionary, []*table.Table) {
	d, tables := hospitals(t, "ward")
	own := &table.Dictionary{Variables: slices.Clone(d.Variables)}
	own.Find("died").Codes = []string{"0", "1"}

	return own, tables
}

// Calls as people type them have the answers of R, which testdata/calls.R has written down, under R's names.
func TestCallsAsTypedInR(t *testing.T) {
	long.SkipIfShort(t)

	var calls []struct {
		Call                    string
		Tolerance               float64 // in standard errors
		Terms                   []string
		Estimates, Errors, Test []float64
		AIC, RSquared           *float64
		Curve                   [][4]float64 // the estimate, its standard error and its limits, at three times for each group
	}
	text, err := os.ReadFile("testdata/calls.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &calls))

	d, tables := codedWard(t)
	all := pooled(tables)
	for _, c := range calls {
		a := ask(t, unlimited(t, c.Call, Context{Dictionary: d}), tables)[0]
		if strings.Contains(a.Refused, "add + strata(hospital)") { // that remedy gives R's estimates from three copies of all patients
			a.Terms = hardStudy{t, nil, all}.pooled(c.Call)
			a.Refused = ""
		}
		a.Terms = slices.DeleteFunc(a.Terms, func(t Term) bool { return math.IsNaN(float64(t.Estimate)) }) // as R's summary does
		if a.Refused != "" || len(a.Terms) != len(c.Terms) {
			t.Errorf("%s: %q, %d terms; R has %q", c.Call, a.Refused, len(a.Terms), c.Terms)
			continue
		}

		for i, term := range a.Terms {
			if term.Term != c.Terms[i] {
				t.Errorf("%s: term %d is %s, and in R %s", c.Call, i, term.Term, c.Terms[i])
			}
			near(t, c.Call+": "+term.Term, term.Estimate, c.Estimates[i], c.Tolerance*c.Errors[i])
			near(t, c.Call+": standard error of "+term.Term, term.StdError, c.Errors[i], c.Tolerance*c.Errors[i])
		}

		if c.AIC != nil {
			near(t, c.Call+": AIC", a.Glance["AIC"], *c.AIC, 1e-4)
		}

		if c.RSquared != nil {
			near(t, c.Call+": adjusted R²", a.Glance["adj.r.squared"], *c.RSquared, 1e-8)
		}

		// A study's curve is near R's. On the pooled days, its kind of confidence interval gives R's digits.
		times := []Number{100, 365, 900}
		for i, want := range c.Curve {
			got := a.Protected().CurveAt(times)[i]
			if _, err := agreement(got.Estimate, got.Bounds, Number(want[0]), Number(want[1]), Number(want[2]), Number(want[3])); err != nil {
				t.Errorf("%s: %v", c.Call, err)
			}
			if a.ConfType != "" {
				byDay := curvesByDayOn(a.ConfType, all, "days", "died", "arm").CurveAt(times)[i]
				for j, got := range []Number{byDay.Estimate, byDay.StdError, byDay.ConfLow, byDay.ConfHigh} {
					near(t, c.Call, got, want[j], 1e-7)
				}
			}
		}

		if c.Test != nil {
			got := Test{Statistic: a.Glance["statistic"], PValue: a.Glance["p.value"]}
			tolerance := 1e-6
			switch {
			case a.LogRankStrata != nil: // within three hospitals that each hold all patients, it is three times R's
				got = *ask(t, unlimited(t, c.Call, Context{Dictionary: d}), []*table.Table{all, all, all})[0].LogRankStrata
				near(t, c.Call, got.Statistic/3, c.Test[0], tolerance*c.Test[0])
				continue
			case a.TwoSample != nil:
				got = Test{Statistic: a.TwoSample.Statistic, PValue: a.TwoSample.PValue}
				if a.Subject.Kind == "wilcox.test" { // its ranks come from intervals
					tolerance = 0.04
				}
			}
			near(t, c.Call, got.Statistic, c.Test[0], tolerance*math.Abs(c.Test[0]))
			near(t, c.Call+": p", got.PValue, c.Test[1], tolerance*c.Test[1])
		}
	}
}

// An argument or a term that is not supported is never ignored.
func TestCallsThatAreNotOffered(t *testing.T) {
	for text, want := range map[string]string{
		"lm(bmi ~ age, ward, na.action = na.fail)":               "na.action = na.fail is not offered",
		"lm(bmi ~ age, data = na.omit(ward))":                    "data = na.omit(ward) is not offered",
		"lm(bmi ~ age, ward, age > 50)":                          "does not belong here",
		"lm(bmi ~ age + strata(hospital) - 1)":                   "leave out either it or - 1",
		"lm(bmi ~ 0)":                                            "nothing to estimate",
		"lm(bmi ~ age, subset = 1:100)":                          "mark them in a column",
		"survfit(Surv(months, days, died) ~ arm)":                "coxph with strata(hospital) takes",
		"survfit(Surv(days, died) ~ arm, conf.type = 'none')":    "conf.type must be log, log-log",
		"confint(glm(cbind(visits, age) ~ sex, binomial))":       "no profile likelihood intervals",
		"glm(cbind(visits, age) ~ sex, binomial, weights = bmi)": "cbind(…) with weights",
		"lm(bmi ~ age^2)":                                        "for a power write I(age^2)",
		"lm(bmi ~ poly(age, 2))":                                 "poly(…) is not offered",
		"lm(bmi ~ I(1/(age - 60)))":                              "has no finite range",
		"lm(bmi ~ cut(age, 3))":                                  "cut needs at least three different breaks",
		"lm(bmi ~ factor(hba1c))":                                "write cut(hba1c, c(…))",
		"glm(cbind(visits, days) ~ age, poisson)":                "cbind(…) is not offered",
		"polr(pain ~ age, method = 'probit')":                    "is not offered",
		"lmer(bmi ~ age + (age | visits))":                       "random slopes are not offered",
		"lmer(bmi ~ age + (1 | hospital), REML = 2)":             "REML must be TRUE or FALSE",
		"glmer(died ~ age + (1 | hospital), binomial, nAGQ = 0)": "nAGQ = 0 is not offered",
		"coxph(Surv(months, days, died) ~ age)":                  "add + strata(hospital)",
		"coxph(Surv(event = died) ~ age)":                        "needs a variable",
		"survdiff(Surv(days, died) ~ arm, rho = 1)":              "rho = 1 is not offered",
		"t.test(bmi ~ sex, alternative = 'less')":                "is not offered",
		"t.test(bmi ~ sex, mu = 1)":                              "mu does not belong here",
		"coxph(Surv(days, died) ~ age + frailty(sex))":           "frailty(…) is not offered",
		"coxph(Surv(days, died, type = 'left') ~ age)":           "unknown argument of Surv",
		"coxph(Surv(days, died) ~ age, ward, subset = agee > 3)": `unknown variable "agee"`,
	} {
		if _, err := Ask(text, Context{Dictionary: ward}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

// The disclosure rules cover derived terms and subsets as they cover variables and populations of the dictionary.
func TestDerivedTermsCannotSingleOutPatients(t *testing.T) {
	d, tables := codedWard(t)
	for _, text := range []string{
		"lm(bmi ~ I(age == 28))",
		"lm(bmi ~ I(age == 109))", // nobody
		"lm(bmi ~ as.numeric(age == 28))",
		"lm(I(bmi * (age == 28)) ~ sex)",
		"lm(bmi ~ I((111 - age)^20))",
		"lm(bmi ~ cut(age, c(0, 28, 110)))",
		"lm(bmi ~ factor(age))",
		"lm(bmi ~ 1, subset = age == 28)",
		"survfit(Surv(days, died) ~ age)",
		"t.test(bmi ~ I(age < 29))",
	} {
		if a := ask(t, question(t, text, Context{Dictionary: d}), tables)[0]; !strings.Contains(a.Refused, "too few") {
			t.Errorf("%s: refused with %q", text, a.Refused)
		}
	}

	q := question(t, "lm(log(bmi) ~ cut(age, c(0, 60, 110)), subset = sex == 'male')", Context{Dictionary: d})
	if got := q.Variables(); !slices.Equal(got, []string{"bmi", "age", "sex"}) {
		t.Errorf("the question reads %q", got)
	}
	if used := (Together{q}).Used(tables[0])[0][0]; len(used.Patients) >= tables[0].Rows {
		t.Errorf("%d of %d patients are recorded as used", len(used.Patients), tables[0].Rows)
	}
}

func TestAnswersNameTheirEvent(t *testing.T) {
	d, tables := codedWard(t)
	for text, want := range map[string]string{
		"glm(readmitted ~ age, binomial, weights = ps(arm ~ age))": "readmitted = yes",
		"survfit(Surv(days, died == 0) ~ 1)":                       "died == 0",
		"crr(Surv(days, pain) ~ age, failcode = 'mild')":           "pain = mild",
		"lm(bmi ~ age, weights = ps(arm ~ age))":                   "",
	} {
		if a := ask(t, question(t, text, Context{Dictionary: d}), tables)[0]; a.Event != want {
			t.Errorf("%s: the event is %q, want %q", text, a.Event, want)
		}
	}
}

// Surv(time) is answered in a study as if every patient had the event.
func TestUncensoredTimesInAStudy(t *testing.T) {
	d, tables := codedWard(t)
	for _, text := range []string{"survfit(Surv(days) ~ arm)", "coxph(Surv(days) ~ age)", "coxph(Surv(days) ~ age + strata(hospital))"} {
		a := ask(t, question(t, text, Context{Dictionary: d}), tables)[0]
		if a.Refused != "" || a.Glance["nevent"] == 0 || a.Glance["nevent"] != a.Glance["nobs"] {
			t.Errorf("%s: %q, %v", text, a.Refused, a.Glance)
		}
	}

	a := ask(t, question(t, "survfit(Surv(days) ~ I(age == 28))", Context{Dictionary: d}), tables)[0]
	if !strings.Contains(a.Refused, "too few") {
		t.Errorf("a small group is refused with %q", a.Refused)
	}
}

// Large frequencies would put the approximate Cox model more than a standard error from R's.
func TestCoxOfLargeFrequenciesIsRefused(t *testing.T) {
	d, tables := codedWard(t)
	for rest, refused := range map[string]bool{
		", weights = age, robust = FALSE)":                    true,
		", weights = age/50, robust = FALSE)":                 false,
		", weights = age)":                                    false,
		" + strata(hospital), weights = age, robust = FALSE)": false,
	} {
		text := "coxph(Surv(days, died) ~ arm" + rest
		a := ask(t, question(t, text, Context{Dictionary: d}), tables)[0]
		if refused != strings.Contains(a.Refused, "frequency weights") || refused != (a.Terms == nil) {
			t.Errorf("%s: %q, %+v", text, a.Refused, a.Terms)
		}
	}
}

func TestWithTakesNamedArguments(t *testing.T) {
	got, err := Parse("pool(with(expr = lm(bmi ~ age), data = mice(ward, m = 3, print = FALSE)))")
	require.NoError(t, err)
	want, err := Parse("pool(with(mice(m = 3), lm(bmi ~ age)))")
	require.NoError(t, err)

	if got.String() != want.String() {
		t.Errorf("%s, want %s", got, want)
	}
}

// A spline is one term in the tests of proportional hazards.
func TestProportionalHazardsOfASpline(t *testing.T) {
	d, tables := codedWard(t)
	a := ask(t, question(t, "coxph(Surv(days, died) ~ ns(age, 3) + strata(hospital))", Context{Dictionary: d}), tables)[0]
	if z := a.ZPH; len(z) != 6 || z[0].Term != "ns(age)" || z[0].DF != 3 || z[0].Statistic != z[1].Statistic {
		t.Errorf("%+v", z)
	}
}

// A number that orders the events makes every coefficient meaningless.
func TestCoxModelThatDiverges(t *testing.T) {
	d, tables := codedWard(t)
	for _, options := range []string{"", ", robust = TRUE"} {
		text := "coxph(Surv(days + 0 * age, died) ~ log(days) + age + strata(hospital)" + options + ")" // a plain time would be refused
		if a := ask(t, question(t, text, Context{Dictionary: d}), tables)[0]; !strings.Contains(a.Refused, "does not converge") {
			t.Errorf("%s: %q, %+v", text, a.Refused, a.Terms)
		}
	}
}

// Levels that only the alphabet has ordered decide no outcome, and the advice of the refusal can be followed.
func TestGuessedOrderDecidesNoOutcome(t *testing.T) {
	d, _ := codedWard(t)
	d.Find("arm").Guessed = true
	d.Find("pain").Guessed = true

	const ordered = `factor(pain, levels = c("none", "mild", "moderate", "severe"))`
	for _, c := range [][3]string{
		{"glm(arm ~ age, binomial)", "arm", `arm == "new"`},
		{"coxph(Surv(days, arm) ~ age)", "arm", `arm == "new"`},
		{"glm(factor(arm) ~ age, binomial)", "factor(arm)", `arm == "new"`},
		{"polr(pain ~ age)", "pain", ordered},
		{"survfit(Surv(days, pain) ~ 1)", "pain", ordered},
		{"crr(Surv(days, pain) ~ age)", "pain", ordered},
	} {
		advice := c[2]
		if _, err := Ask(c[0], Context{Dictionary: d}); err == nil || !strings.Contains(err.Error(), advice) {
			t.Errorf("%s: %v, want the advice %s", c[0], err, advice)
		}
		question(t, strings.Replace(c[0], c[1], advice, 1), Context{Dictionary: d})
	}

	question(t, "glm(died ~ arm + pain, binomial)", Context{Dictionary: d}) // a covariate names its levels
}
