package analysis

import (
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/cases"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// weighing gives each patient of the invented hospitals a weight.
func weighing(of func(hospital, row int) float64) []*table.Table {
	tables := invented()
	for h, rows := range tables {
		weights := make([]float64, rows.Rows)
		for i := range weights {
			weights[i] = of(h, i)
		}
		rows.Columns["weight"] = weights
	}
	return tables
}

// A patient with the weight 3 is three patients who are alike, and one with the weight 0 is nobody.
func TestWeightsAreRepeatedRows(t *testing.T) {
	tables := weighing(func(h, row int) float64 { return float64((h + row) % 4) })
	repeated := make([]*table.Table, len(tables))
	for h, rows := range tables {
		repeated[h] = &table.Table{Dictionary: ward, Columns: map[string][]float64{}}
		for i, weight := range rows.Columns["weight"] {
			for range int(weight) {
				repeated[h].Rows++
				for name, column := range rows.Columns {
					repeated[h].Columns[name] = append(repeated[h].Columns[name], column[i])
				}
			}
		}
	}
	c := Context{Dictionary: ward}
	for _, text := range []string{"glm(died ~ age + arm, binomial", "lm(bmi ~ age*smoker",
		"glm(visits ~ age + offset(log(months)), poisson",
		"glm(died ~ age + arm + strata(hospital), binomial", "lm(bmi ~ age + strata(hospital)"} {
		got := ask(t, question(t, text+", weights = weight)", c), tables)[0]
		want := ask(t, question(t, text+")", c), repeated)[0]
		for i, term := range got.Terms {
			if !(math.Abs(float64(term.Estimate-want.Terms[i].Estimate)) <= 1e-6*float64(term.StdError)) {
				t.Errorf("%s: %s is %v, and with repeated rows %v", text, term.Term, term.Estimate, want.Terms[i].Estimate)
			}
		}
		if got.Rows.Used != 135 || got.Rows.LeftOut["weight"] != 45 || float64(got.Weights.Sum) != float64(repeated[0].Rows*3) {
			t.Errorf("%s: %+v, %+v", text, got.Rows, got.Weights)
		}
	}
}

// Somebody who wants one patient's values gives him nearly all of the weight. Then nothing is summed with it.
func TestWeightsChooseNobody(t *testing.T) {
	him := func(h, row int) float64 {
		if h == 1 && row == 7 {
			return 10
		}
		return 0.01 * float64(1+row%5)
	}
	for name, tables := range map[string][]*table.Table{
		"one patient": weighing(him),
		"one where smoker = current": weighing(func(h, row int) float64 {
			if invented()[h].Columns["smoker"][row] != 2 {
				return 3 + float64(row%3)
			}
			return him(h, row+7-slices.Index(invented()[h].Columns["smoker"], 2))
		}),
	} {
		for _, text := range []string{"lm(bmi ~ age + smoker, weights = weight)", "glm(died ~ smoker, binomial, weights = weight)"} {
			q := question(t, text, Context{Dictionary: ward})
			known := learn(t, q, tables)
			if a := q.Answer(known)[0]; !strings.HasPrefix(a.Refused, "one patient has more than a tenth of the weight") || a.Terms != nil {
				t.Errorf("%s: %s: %+v", name, text, a)
			}
			if known["moments"] != nil || known["weighting/totals"] != nil {
				t.Errorf("%s: %s: sums are known: %v", name, text, known)
			}
		}
	}
	a := ask(t, question(t, "lm(bmi ~ age + smoker, weights = weight)", Context{Dictionary: ward}),
		weighing(func(_, row int) float64 { return 1 + float64(row%5) }))[0]
	if a.Refused != "" {
		t.Errorf("ordinary weights: %s", a.Refused)
	}
}

// Clusters hide among others as patients do, and few of them have a note.
func TestClusters(t *testing.T) {
	physicians := func(each int) []*table.Table {
		return weighing(func(_, row int) float64 { return float64(row%each) / 100 })
	}
	q := question(t, "lm(bmi ~ age + sex, cluster = weight)", Context{Dictionary: ward})
	if a := ask(t, q, physicians(4))[0]; !strings.HasPrefix(a.Refused, "weight has too few clusters: fewer than 10 are left") {
		t.Errorf("12 clusters: %+v", a)
	}
	if a := ask(t, q, physicians(6))[0]; a.Errors.Clusters != 18 || !strings.Contains(a.Note, "18 clusters are few") {
		t.Errorf("18 clusters: %+v", a)
	}
	if a := ask(t, q, physicians(10))[0]; a.Errors.Clusters != 30 || a.Note != "" {
		t.Errorf("30 clusters: %+v", a)
	}
	// Where each patient is a cluster, errors are those of robust = TRUE.
	alone := ask(t, q, physicians(60))[0]
	robust := ask(t, question(t, "lm(bmi ~ age + sex, robust = TRUE)", Context{Dictionary: ward}), physicians(60))[0]
	cases.Same(t, "terms", fields(t, alone.Terms), fields(t, robust.Terms))
}

func TestErrorsOfRegressions(t *testing.T) {
	for text, want := range map[string]string{
		"glm(died ~ age, binomial, cluster = hospital)":           "column 37: there are too few hospitals for cluster-robust",
		"glm(died ~ age, poisson)":                                "column 5: died is binary: use binomial",
		"glm(died ~ age, binomial, weights = sex)":                "column 37: sex is a category, but a number is needed here",
		"glm(died ~ age, binomial, weights = psm(arm ~ age))":     "column 37: psm(…) is not offered",
		"glm(died ~ arm, binomial, weights = ps(arm ~ agee))":     `column 46: unknown variable "agee"; did you mean "age"?`,
		"glm(died ~ arm, binomial, weights = ps(smoker ~ age))":   "column 40: smoker has 3 levels",
		"lm(bmi ~ arm, weights = ps(arm ~ age, estimand = ATX))":  "column 50: estimand must be ATE, ATT, ATC or ATO, got ATX",
		"lm(bmi ~ arm, weights = ps(arm ~ age, trim = '99 %'))":   "column 46: trim must be a number from 1",
		"lm(bmi ~ age, robust = TRUE, robust = FALSE)":            "column 30: robust is said twice",
		"lm(bmi ~ arm, weights = ps(arm ~ age, stabilised = no))": "column 39: stabilised does not belong here",
	} {
		_, err := Ask(text, Context{Dictionary: ward})
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
	for _, text := range []string{"lm(bmi ~ age, robust = TRUE)", "glm(died ~ arm, binomial, weights = ps(arm ~ age))"} {
		_, err := Ask(text, Context{Dictionary: ward, Coefficients: true})
		if err == nil || !strings.Contains(err.Error(), "is not supported with reveal") {
			t.Errorf("%s with reveal: %v", text, err)
		}
	}
}

// Treatments can be a number that is 0 or 1, or a condition, and hospitals can differ in who gets one.
func TestPropensityOfAnyTreatment(t *testing.T) {
	d := &table.Dictionary{Variables: append(slices.Clone(ward.Variables), numeric("treated", 0, 1, 1))}
	tables := invented()
	for _, rows := range tables {
		rows.Dictionary = d
		rows.Columns["treated"] = rows.Columns["arm"]
	}
	c := Context{Dictionary: d}
	want := ask(t, question(t, "lm(bmi ~ arm, weights = ps(arm ~ age + strata(hospital)))", c), tables)[0]
	for _, text := range []string{"lm(bmi ~ treated, weights = ps(treated ~ age + strata(hospital)))",
		`lm(bmi ~ arm, weights = ps(arm == "new" ~ age + strata(hospital)))`} {
		a := ask(t, question(t, text, c), tables)[0]
		if a.Refused != "" || len(a.Weights.Groups) != 2 || len(a.Weights.Propensity) != 1 {
			t.Fatalf("%s: %+v", text, a)
		}
		cases.Same(t, text, fields(t, a.Terms[1].Estimate), fields(t, want.Terms[1].Estimate))
	}
	for _, rows := range tables { // who is old gets it
		for i, age := range rows.Columns["age"] {
			rows.Columns["arm"][i] = num.Indicator(age > 60)
		}
	}
	a := ask(t, question(t, "lm(bmi ~ arm, weights = ps(arm ~ age))", Context{Dictionary: ward}), tables)[0]
	if !strings.HasPrefix(a.Refused, "ps(…) predicts perfectly which treatment some patients got") {
		t.Errorf("%+v", a)
	}
}

func TestAWeightOfZeroIsNotCalledMissingAtItsHospital(t *testing.T) {
	tables := weighing(func(_, row int) float64 { return float64(row % 4) })
	q := question(t, "lm(age ~ sex, weights = weight)", Context{Dictionary: ward})

	if use := q.Uses(tables[0]); len(use.LeftOut) != 0 || use.Rows != tables[0].Rows*3/4 {
		t.Errorf("got %+v, want three quarters of the rows and no missing value", use)
	}
	if rows := ask(t, q, tables)[0].Rows; rows.Weight != "weight" || rows.LeftOut["weight"] != 45 {
		t.Errorf("got %+v, want 45 patients left out for their weight", rows)
	}
}
