package analysis

import (
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/model/table"
)

// Contrasts change the coefficients, and not the predictions or the effects within groups.
func TestContrastsAreTheSameModel(t *testing.T) {
	const text = "lm(bmi ~ pain*sex + age)"
	d, tables := codedWard(t)
	want := ask(t, question(t, text, Context{Dictionary: d}), tables)[0]

	d.Find("pain").Ordered = true
	*d.Find("sex") = table.Variable{Name: "sex", Levels: []string{"1", "2"}, AsNumber: true}
	got := ask(t, question(t, text, Context{Dictionary: d}), tables)[0]

	var names []string
	for _, term := range got.Terms {
		names = append(names, term.Term)
	}
	all := strings.Join(names, " ")
	if all != "(Intercept) pain.L pain.Q pain.C sex age pain.L:sex pain.Q:sex pain.C:sex" || got.Note != "" {
		t.Fatalf("%s; %s", all, got.Note)
	}

	predicted := want.Model.Predict(tables[0])
	tables[0].Dictionary = d
	for i, x := range got.Model.Predict(tables[0]) {
		if !(math.Abs(x-predicted[i]) < 1e-6) && !(math.IsNaN(x) && math.IsNaN(predicted[i])) {
			t.Fatalf("patient %d: %v, and with treatment contrasts %v", i, x, predicted[i])
		}
	}
	for i, effect := range want.Effects {
		near(t, effect.Where, got.Effects[i].Estimate, float64(effect.Estimate), 1e-6)
		near(t, effect.Where, got.Effects[i].StdError, float64(effect.StdError), 1e-6)
	}
}

// An answer says where it differs from what R does by default.
func TestNotesOnDifferencesFromR(t *testing.T) {
	d, tables := codedWard(t)
	*d.Find("sex") = table.Variable{Name: "sex", Levels: []string{"1", "2"}}
	*d.Find("arm") = table.Variable{Name: "arm", Levels: []string{"0", "1"}}

	for text, want := range map[string]string{
		"lm(bmi ~ arm + factor(sex))":                      "",
		"lm(bmi ~ age, weights = weight)":                  "For frequency weights write robust = FALSE",
		"lm(bmi ~ age, weights = weight, robust = TRUE)":   "",
		"lm(bmi ~ age, weights = I(weight - 1))":           "negative weight",
		"glm(cbind(visits, age - visits) ~ bmi, binomial)": "",
		"lm(bmi ~ age + offset(hba1c))":                    "outcome less the offset",
		"lm(bmi ~ ns(age, 2))":                             "where R takes the extremes",
	} {
		a := ask(t, question(t, text, Context{Dictionary: d}), tables)[0]
		if !strings.Contains(a.Note, want) || want == "" && a.Note != "" {
			t.Errorf("%s: the note is %q, want %q", text, a.Note, want)
		}
	}
}

// The disclosure rules count rows, so that large frequencies neither enlarge a small group nor let one row dominate a large one.
func TestFrequenciesCannotSingleOutPatients(t *testing.T) {
	d, tables := codedWard(t)
	const heavy = "age + 100000*(age == 28)"
	for text, want := range map[string]string{
		"polr(pain ~ I(age == 28), weights = age*100)":                 "too few",
		"glm(cbind(visits*100, age) ~ I(age == 28), binomial)":         "too few",
		"polr(pain ~ sex, weights = " + heavy + ")":                    "",
		"multinom(pain ~ sex, weights = " + heavy + ")":                "",
		"glm(cbind(visits, " + heavy + ") ~ sex, binomial)":            "",
		"glmer(died ~ (1 | hospital), binomial, weights = age^9/1e15)": "",
	} {
		if a := ask(t, question(t, text, Context{Dictionary: d}), tables)[0]; a.Refused == "" || !strings.Contains(a.Refused, want) {
			t.Errorf("%s: refused with %q", text, a.Refused)
		}
	}

	tables[0].Columns["weight"] = slices.Repeat([]float64{0.01}, tables[0].Rows)
	tables[0].Columns["weight"][0] = 1000
	d.Find("weight").Range[1] = 1000
	a := ask(t, question(t, "polr(pain ~ sex, weights = weight)", Context{Dictionary: d}), tables)[0]
	if !strings.Contains(a.Refused, "more than a tenth of the weight") {
		t.Errorf("one heavy row is refused with %q", a.Refused)
	}
}

// (1 | a:b) has a group for each combination.
func TestRandomInterceptOfCombinations(t *testing.T) {
	d, tables := codedWard(t)
	d.Variables = append(d.Variables, numeric("both", 0, 99, 1))
	for _, rows := range tables {
		rows.Columns["both"] = slices.Clone(rows.Columns["pain"])
		for i, smoker := range rows.Columns["smoker"] {
			rows.Columns["both"][i] += 10 * smoker
		}
	}

	want := ask(t, question(t, "lmer(days ~ age + (1 | both))", Context{Dictionary: d}), tables)[0]
	got := ask(t, question(t, "lmer(days ~ age + (1 | smoker:pain))", Context{Dictionary: d}), tables)[0]
	if got.Refused != "" || !slices.Equal(got.Terms, want.Terms) || got.Glance["groups"] != want.Glance["groups"] {
		t.Errorf("%+v, want %+v", got, want)
	}
}

// The means of a Cox model are those of R's fit$means.
func TestMeansOfACoxModel(t *testing.T) {
	d, tables := codedWard(t)
	a := ask(t, question(t, "coxph(Surv(days, died) ~ age + sex)", Context{Dictionary: d}), tables)[0]
	if len(a.Means) != 2 || a.Means[1] != 0 {
		t.Fatalf("%v", a.Means)
	}
	near(t, "the mean age", a.Means[0], 67.3880952, 1e-6)
}

// The curves that readers see keep the scale of their confidence intervals.
func TestReadersCurvesKeepTheConfType(t *testing.T) {
	d, tables := codedWard(t)
	a := ask(t, question(t, `survfit(Surv(days, died) ~ arm, conf.type = "plain")`, Context{Dictionary: d}), tables)[0].Protected()

	p := a.Curve[3]
	near(t, "the upper limit", p.ConfHigh, float64(2*p.Estimate-p.ConfLow), 1e-12)
}
