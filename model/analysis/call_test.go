package analysis

import (
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/cases"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// A condition in a question is what the same condition is in the dictionary, and its groups are counted as strictly.
func TestOutcomeByACondition(t *testing.T) {
	tables := invented()
	same := make([]*table.Table, len(tables))
	for i, rows := range tables {
		rows.Columns["smoker"][3] = math.NaN()
		own := *rows
		own.Columns = map[string][]float64{}
		maps.Copy(own.Columns, rows.Columns)
		own.Columns["died"] = slices.Clone(rows.Columns["smoker"])
		for row, level := range own.Columns["died"] {
			if !math.IsNaN(level) {
				own.Columns["died"][row] = num.Indicator(level == 2)
			}
		}
		same[i] = &own
	}
	c := Context{Dictionary: ward}
	for _, text := range []string{"coxph(Surv(days, EVENT) ~ age + sex + strata(hospital))", "glm(EVENT ~ age + arm, binomial)",
		"survfit(Surv(days, EVENT) ~ arm)"} {
		q := question(t, strings.ReplaceAll(text, "EVENT", `smoker == "current"`), c)
		got := ask(t, q, tables)[0]
		want := ask(t, question(t, strings.ReplaceAll(text, "EVENT", "died"), c), same)[0]
		if got.Rows.Used != 177 || got.Rows.LeftOut["smoker == 'current'"] != 3 || !slices.Contains(q.Variables(), "smoker") {
			t.Errorf("%s: %+v", text, got.Rows)
		}
		got.Question = ""
		got.Rows = nil
		want.Question = ""
		want.Rows = nil
		// of other variables
		got.Subject = Subject{}
		want.Subject = Subject{}
		cases.Same(t, text, fields(t, got), fields(t, want))
	}
	a := ask(t, question(t, "glm(age == 28 ~ sex, binomial)", Context{Dictionary: ward}), tables)[0]
	if !strings.HasPrefix(a.Refused, "not age == 28 concerns") && !strings.HasPrefix(a.Refused, "age == 28 concerns") {
		t.Errorf("one patient's sex: %+v", a)
	}
}

// What people type from habit: families in quotes, as calls, and with their own link.
func TestFamilies(t *testing.T) {
	for text, want := range map[string]string{
		"glm(died ~ age, family = binomial)": "", "glm(died ~ age, family = 'binomial')": "", "glm(died ~ age, binomial())": "",
		"glm(died ~ age, family = binomial(link = \"logit\"))": "",
		"glm(died ~ age, binomial(log))":                       "column 26: binomial has the link logit here",
		"glm(died ~ age, family = gaussian)":                   "column 5: died is a category",
	} {
		_, err := Ask(text, Context{Dictionary: ward})
		if want == "" && err != nil || want != "" && (err == nil || !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}
