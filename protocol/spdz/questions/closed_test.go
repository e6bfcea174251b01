package questions_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/questions"
)

// answered asks one question of which only the answer opens.
func answered(t *testing.T, c analysis.Context, hospitals []*table.Table, text string) (analysis.Answer, *questions.Result) {
	t.Helper()
	c.Coefficients = true
	c.Closed = true
	all := ask(t, c, text)
	results, report := run(all, hospitals, interactivetest.Options{Seed: 1})
	require.NoError(t, report.Err())
	t.Logf("%s: %d rounds, %d bytes", text, report.Rounds, report.Sent[1])
	return all.Answer(results[0].Known)[0], results[0]
}

// near compares estimates and errors with the right ones. It tolerates a hundredth of an error.
func near(t *testing.T, name string, got, want []analysis.Term) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%s: %d terms, and there are %d", name, len(got), len(want))
	}
	var worst, spread float64
	for i, w := range want {
		g := got[i]
		if g.Term != w.Term || math.IsNaN(float64(g.Estimate)) != math.IsNaN(float64(w.Estimate)) {
			t.Errorf("%s: %+v, and it is %+v", name, g, w)
			continue
		}
		if math.IsNaN(float64(w.Estimate)) {
			continue
		}
		worst = max(worst, math.Abs(float64((g.Estimate-w.Estimate)/w.StdError)))
		spread = max(spread, math.Abs(float64(g.StdError/w.StdError-1)))
	}
	t.Logf("%s: estimates are off by %.1e errors, and these by %.1e of themselves", name, worst, spread)
	if !(worst < 0.01 && spread < 0.01) {
		t.Errorf("%s: estimates are off by %.1e errors, and these by %.1e of themselves", name, worst, spread)
	}
}

// TestAnswerAlone compares estimates and errors with R's, also where one patient in eleven has the event.
func TestAnswerAlone(t *testing.T) {
	long.SkipIfShort(t)

	for _, name := range []string{"heart-odds-ratios", "diabetes442-linear", "transplant-rare", "ward-logistic-by-hospital"} {
		t.Run(name, func(t *testing.T) {
			c := cases.Read(t, name)
			dictionary, hospitals := tables(t, c.Data)
			got, result := answered(t, analysis.Context{Dictionary: dictionary}, hospitals, c.Ask[0])
			var want []analysis.Term
			for _, w := range c.Expected["terms"].([]any) {
				w := w.(map[string]any)
				want = append(want, analysis.Term{
					Term:     w["term"].(string),
					Estimate: analysis.Number(w["estimate"].(float64)),
					StdError: analysis.Number(w["std.error"].(float64)),
				})
			}
			near(t, name, got.Terms, want)
			if result.Steps > 0 || result.Sums != 4 {
				t.Errorf("%s: %+v", name, result)
			}
		})
	}
}

// TestAnswerAloneAsBySums compares, for other tables, with the answers from sums.
func TestAnswerAloneAsBySums(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 3)
	for _, c := range []struct {
		name   string
		text   string
		change func(random *rand.Rand, h *table.Table, i int)
	}{
		{"offset", "glm(readmitted ~ age*sex + offset(log(months)), binomial)", nil},
		{"offset", "lm(bmi ~ age + offset(hba1c))", nil},
		{"intercept", "glm(readmitted ~ 1, binomial)", nil},
		{"intercept", "lm(bmi ~ 1)", nil},
		{"strata", "glm(readmitted ~ age + hba1c + strata(hospital) + offset(log(months)), binomial)", nil},
		{"strata", "lm(bmi ~ age + smoker + strata(hospital))", nil},
		{"a correlation of 0.98", "glm(readmitted ~ age + hba1c + smoker, binomial)", func(random *rand.Rand, h *table.Table, i int) {
			h.Columns["hba1c"][i] = 4 + h.Columns["age"][i]/20 + 0.12*random.NormFloat64()
		}},
		{"a level that nobody has", "lm(bmi ~ age + smoker)", func(_ *rand.Rand, h *table.Table, i int) {
			h.Columns["smoker"][i] = min(h.Columns["smoker"][i], 1)
		}},
		{"nothing but strata", "lm(bmi ~ sex + strata(hospital))", func(_ *rand.Rand, h *table.Table, i int) { h.Columns["sex"][i] = 1 }},
		{"nothing but strata", "glm(readmitted ~ sex + strata(hospital), binomial)", func(_ *rand.Rand, h *table.Table, i int) {
			h.Columns["sex"][i] = 1
		}},
	} {
		if !takes() {
			continue
		}
		dictionary, hospitals := smallWard(t, 40)
		random := rand.New(rand.NewPCG(1, 1))
		for _, h := range hospitals {
			for i := range h.Rows {
				if c.change != nil {
					c.change(random, h, i)
				}
			}
		}
		context := analysis.Context{Dictionary: dictionary}
		got, result := answered(t, context, hospitals, c.text)
		if c.name == "nothing but strata" && result.Solved > 1 {
			t.Errorf("%s: %d numbers opened", c.text, result.Solved)
		}
		if got.Refused != "" {
			t.Errorf("%s: %s", c.name, got.Refused)
			continue
		}
		near(t, c.name+", "+c.text, got.Terms, bySums(t, context, hospitals, c.text).Terms)
	}
}

// TestNoAnswerAlone checks that without a unique fit only this fact opens, and no coefficient.
func TestNoAnswerAlone(t *testing.T) {
	long.SkipIfShort(t)

	for name, change := range map[string]func(h *table.Table, i int){
		"one follows from the other": func(h *table.Table, i int) { h.Columns["hba1c"][i] = 3 + h.Columns["age"][i]/10 },
		"certain outcomes":           func(h *table.Table, i int) { h.Columns["readmitted"][i] = h.Columns["sex"][i] },
		"one outcome":                func(h *table.Table, i int) { h.Columns["readmitted"][i] = 1 },
	} {
		dictionary, hospitals := smallWard(t, 20)
		for _, h := range hospitals {
			for i := range h.Rows {
				change(h, i)
			}
		}
		got, result := answered(t, analysis.Context{Dictionary: dictionary}, hospitals,
			"glm(readmitted ~ age + hba1c + sex, binomial)")
		if !strings.Contains(got.Refused, "there is no unique fit") || result.Solved > 0 {
			t.Errorf("%s: refused %q, and %d numbers opened", name, got.Refused, result.Solved)
		}
	}
}

// TestOtherPatientsThanCounted lets a hospital share more patients than it had counted, or fractions of some. The study ends
// before a coefficient opens.
func TestOtherPatientsThanCounted(t *testing.T) {
	dictionary, hospitals := tables(t, "ward")
	all := ask(t, analysis.Context{Dictionary: dictionary, Coefficients: true, Closed: true}, "glm(readmitted ~ age, binomial)")
	for name, invent := range map[string]func(*analysis.Patients){
		"one more": func(p *analysis.Patients) {
			p.Values = append(p.Values, 1, 1)
			p.Outcomes = append(p.Outcomes, 1)
		},
		"a half": func(p *analysis.Patients) { p.Values[0] = 0.5 },
	} {
		results := make([]*questions.Result, len(hospitals))
		programs := make([]interactive.Program, len(hospitals))
		for i, rows := range hospitals {
			study := &questions.Study{Ask: all, Rows: rows, Seed: [32]byte{byte(i)}}
			if i == 2 {
				study.Invent(invent)
			}
			programs[i] = func(c *interactive.Channel) (err error) {
				results[i], err = study.Run(c)
				return err
			}
		}
		for party, err := range interactivetest.Run(interactivetest.Options{}, programs...).Errors[1:] {
			ended := (*questions.EndedError)(nil)
			if !errors.As(err, &ended) || !errors.Is(err, spdz.ErrOtherRows) || results[party] != nil {
				t.Errorf("%s: hospital %d ends with %v", name, party+1, err)
			}
		}
	}
}

// TestAnswerBesideAHelper checks that two hospitals open no step either, if a third member helps to compute.
func TestAnswerBesideAHelper(t *testing.T) {
	long.SkipIfShort(t)

	withDealer(t)
	_, two := heartOfTwo(t)
	c := cases.Read(t, "heart-odds-ratios")
	context := analysis.Context{Dictionary: two[0].Dictionary, Coefficients: true, Closed: true}
	all := ask(t, context, c.Ask...)
	results, report := helped(all, two, table.Empty(two[0].Dictionary))
	require.NoError(t, report.Err())
	got := all.Answer(results[1].Known)[0]
	if got.Refused != "" {
		t.Fatal(got.Refused)
	}
	dictionary, four := inventedHeart(t)
	near(t, "two", got.Terms, bySums(t, analysis.Context{Dictionary: dictionary}, four, c.Ask[0]).Terms)
	_, report = run(all, two, interactivetest.Options{Seed: 1})
	if err := report.Errors[1]; err == nil || !strings.Contains(err.Error(), "needs three members") {
		t.Errorf("two alone end with %v", err)
	}
}

// TestStrataBesideAHelper checks that a helper gets no intercept of its own, even as the last member of the roster.
func TestStrataBesideAHelper(t *testing.T) {
	long.SkipIfShort(t)

	const text = "glm(disease ~ age + strata(hospital), binomial)"
	_, two := heartOfTwo(t)
	d := two[0].Dictionary
	all := ask(t, analysis.Context{Dictionary: d, Coefficients: true, Closed: true}, text)
	members := append(two[:2:2], table.Empty(d))
	results := make([]*questions.Result, 3)
	programs := make([]interactive.Program, 3)
	for i, rows := range members {
		study := &questions.Study{Ask: all, Rows: rows, Helpers: []int{3}, Seed: [32]byte{byte(i)}}
		programs[i] = func(c *interactive.Channel) (err error) {
			results[i], err = study.Run(c)
			return err
		}
	}
	require.NoError(t, interactivetest.Run(interactivetest.Options{Seed: 1}, programs...).Err())

	steps := ask(t, analysis.Context{Dictionary: d, Coefficients: true}, text)
	want, report := helped(steps, two, table.Empty(d))
	require.NoError(t, report.Err())
	near(t, "beside a helper", all.Answer(results[0].Known)[0].Terms, steps.Answer(want[0].Known)[0].Terms)
}

// TestStrataWithoutAHospital checks two special hospitals. One without patients changes nothing, and does not appear in the
// answer. One whose patients all have the same outcome reveals nothing about the others' coefficients.
func TestStrataWithoutAHospital(t *testing.T) {
	long.SkipIfShort(t)

	const text = "glm(readmitted ~ age + hba1c + strata(hospital), binomial)"
	for out := range 2 {
		for _, absent := range []bool{true, false} {
			if absent != (out == 0) && !long.Run() {
				continue
			}
			dictionary, hospitals := smallWard(t, 30)
			if !absent {
				clear(hospitals[out].Columns["readmitted"])
			}
			all := ask(t, analysis.Context{Dictionary: dictionary, Coefficients: true, Closed: true}, text)
			results := make([]*questions.Result, len(hospitals))
			programs := make([]interactive.Program, len(hospitals))
			for i, rows := range hospitals {
				study := &questions.Study{Ask: all.Without([]bool{absent && i == out}), Rows: rows, Seed: [32]byte{byte(i)}}
				programs[i] = func(c *interactive.Channel) (err error) {
					results[i], err = study.Run(c)
					return err
				}
			}
			require.NoError(t, interactivetest.Run(interactivetest.Options{}, programs...).Err())
			got := all.Answer(results[0].Known)[0]
			if got.Refused != "" || len(results[0].Known["0/model/estimates"]) != 2 {
				t.Fatalf("%q, %v", got.Refused, results[0].Known)
			}
			if absent {
				hospitals = slices.Delete(hospitals, out, out+1)
			}
			near(t, text, got.Terms, bySums(t, analysis.Context{Dictionary: dictionary}, hospitals, text).Terms)
		}
	}
}
