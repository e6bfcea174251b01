package questions_test

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz/questions"
	"consilium/testnet/cohort"
)

// bySums answers a question from sums, in the clear.
func bySums(t *testing.T, c analysis.Context, hospitals []*table.Table, text string) analysis.Answer {
	t.Helper()
	q := ask(t, c, text)[0]
	known := analysis.Known{}
	for q.Next(known) > 0 {
		total := make([]float64, q.Next(known))
		for _, h := range hospitals {
			for i, v := range q.Add(known, h) {
				total[i] += v
			}
		}
		var err error
		known, err = q.Take(known, total)
		require.NoError(t, err)
	}
	return q.Answer(known)[0]
}

// alone answers it with only the coefficients opened.
func alone(t *testing.T, c analysis.Context, hospitals []*table.Table, text string) analysis.Answer {
	t.Helper()
	c.Coefficients = true
	all := ask(t, c, text)
	results, report := run(all, hospitals, interactivetest.Options{Seed: 1})
	require.NoError(t, report.Err())
	return all.Answer(results[0].Known)[0]
}

// TestAsBySums fits Pima among 3 to 10 hospitals, and compares the coefficients with those from sums. More hospitals leave fewer
// bits of the field.
func TestAsBySums(t *testing.T) {
	long.SkipIfShort(t)

	const text = "glm(outcome ~ pregnancies + glucose + blood_pressure + bmi + pedigree + age, binomial)"
	all := []int{3, 4, 7}
	if long.Run() {
		all = append(all, 5, 10)
	}
	for _, hospitals := range all {
		pima, err := cohort.FromTask(t.Context(), "pima", realdata.Of(t, "pima"), hospitals, 1)
		require.NoError(t, err)
		c := analysis.Context{Dictionary: pima.Dictionary}
		want := bySums(t, c, pima.Tables, text)
		got := alone(t, c, pima.Tables, text)
		if got.Refused != "" || len(got.Terms) != 7 {
			t.Fatalf("%d hospitals: %+v", hospitals, got)
		}
		var worst, spread float64
		for i, w := range want.Terms {
			g := got.Terms[i]
			worst = max(worst, math.Abs(float64((g.Estimate-w.Estimate)/w.StdError)))
			spread = max(spread, math.Abs(float64(g.StdError/w.StdError-1)))
		}
		t.Logf("%d hospitals: estimates are off by %.1e standard errors, and these by %.1e of themselves", hospitals, worst, spread)
		if !(worst <= 1e-6) || !(spread <= 1e-6) {
			t.Errorf("%d hospitals: estimates are off by %.1e standard errors, and these by %.1e of themselves", hospitals, worst, spread)
		}
		for _, name := range []string{"logLik", "null.deviance", "AIC"} {
			if d := float64(got.Glance[name]/want.Glance[name] - 1); !(math.Abs(d) <= 1e-6) {
				t.Errorf("%d hospitals: %s is %v, and by sums %v", hospitals, name, got.Glance[name], want.Glance[name])
			}
		}
	}
}

// TestIntercept checks that a formula without columns has the outcome's mean, or its odds.
func TestIntercept(t *testing.T) {
	withDealer(t)
	dictionary, hospitals := tables(t, "ward")
	c := analysis.Context{Dictionary: dictionary}
	for _, text := range []string{"glm(readmitted ~ 1, binomial)", "lm(bmi ~ 1)",
		"glm(readmitted ~ age*sex + offset(log(months)), binomial)"} {
		want := bySums(t, c, hospitals, text)
		for _, hospitals := range [][]*table.Table{hospitals, {together(hospitals[:2]...), together(hospitals[2:]...)}} {
			asBySums(t, fmt.Sprintf("%s, %d hospitals", text, len(hospitals)), alone(t, c, hospitals, text), want)
		}
	}
}

// TestNoFit checks that without a unique fit the answer says so, and names the columns.
func TestNoFit(t *testing.T) {
	long.SkipIfShort(t)

	withDealer(t)
	for _, c := range []struct {
		name    string
		text    string
		refused string
		note    string
		change  func(h *table.Table, i int)
	}{
		{"one follows from the other", "lm(bmi ~ age + hba1c + sex)", "hba1c", "",
			func(h *table.Table, i int) { h.Columns["hba1c"][i] = 3 + h.Columns["age"][i]/10 }},
		{"certain outcomes", "glm(readmitted ~ age + sex, binomial)", "or predicts some patients' outcomes perfectly", "",
			func(h *table.Table, i int) { h.Columns["readmitted"][i] = h.Columns["sex"][i] }},
		{"a level that nobody has", "glm(readmitted ~ age + smoker, binomial)", "",
			"smokercurrent has no estimate: it is the same in all patients.",
			func(h *table.Table, i int) { h.Columns["smoker"][i] = min(h.Columns["smoker"][i], 1) }},
		{"one outcome", "glm(readmitted ~ age, binomial)", "the outcome is the same in all patients", "",
			func(h *table.Table, i int) { h.Columns["readmitted"][i] = 1 }},
	} {
		dictionary, hospitals := tables(t, "ward")
		for _, h := range hospitals {
			for i := range h.Rows {
				c.change(h, i)
			}
		}
		for _, hospitals := range [][]*table.Table{hospitals, {together(hospitals[:2]...), together(hospitals[2:]...)}} {
			if len(hospitals) == 2 && c.name == "certain outcomes" { // between two that is where patients could be read
				all := ask(t, analysis.Context{Dictionary: dictionary, Coefficients: true}, c.text)
				if _, report := run(all, hospitals, interactivetest.Options{Seed: 1}); !errors.Is(report.Errors[1], questions.ErrSteered) {
					t.Errorf("%s, 2 hospitals: %v", c.name, report.Errors[1])
				}
				continue
			}
			got := alone(t, analysis.Context{Dictionary: dictionary}, hospitals, c.text)
			if c.refused == "" && got.Refused != "" || !strings.Contains(got.Refused, c.refused) || got.Note != c.note {
				t.Errorf("%s, %d hospitals: refused %q, note %q", c.name, len(hospitals), got.Refused, got.Note)
			}
		}
	}
}

// TestWhoIsOutSharesNothing checks that a hospital that its limits exclude from a question takes part in none of its steps.
func TestWhoIsOutSharesNothing(t *testing.T) {
	const text = "glm(outcome ~ glucose + bmi, binomial)"
	pima, err := cohort.FromTask(t.Context(), "pima", realdata.Of(t, "pima"), 4, 1)
	require.NoError(t, err)
	c := analysis.Context{Dictionary: pima.Dictionary, Coefficients: true}
	all := ask(t, c, text)
	known := all.Of(nil, 0)
	out := all.Without([]bool{true})[0]
	for all[0].Next(known) > 0 {
		sum := out.Add(known, pima.Tables[3])
		for _, rows := range pima.Tables[:3] {
			for i, v := range all[0].Add(known, rows) {
				sum[i] += v
			}
		}
		known, err = all[0].Take(known, sum)
		require.NoError(t, err)
	}
	if own := all[0].Equations(known, pima.Tables[3], 1); own.Gradient[0] == 0 {
		t.Fatal("there is nothing to keep out: the test shows nothing")
	}
	for _, v := range out.Equations(known, pima.Tables[3], 1).Gradient {
		if v != 0 {
			t.Fatalf("its patients' derivatives are %v", out.Equations(known, pima.Tables[3], 1).Gradient)
		}
	}
}
