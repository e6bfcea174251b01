package analysis

import (
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/cases"
	"consilium/model/formula"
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
		for name, values := range rows.Columns {
			own.Columns[name] = values
		}
		own.Columns["died"] = slices.Clone(rows.Columns["smoker"])
		for row, level := range own.Columns["died"] {
			if level == level {
				own.Columns["died"][row] = indicator(level == 2)
			}
		}
		same[i] = &own
	}
	c := Context{Dictionary: ward, Exact: true}
	for _, text := range []string{"coxph(Surv(days, EVENT) ~ age + sex + strata(hospital))", "glm(EVENT ~ age + arm, binomial)",
		"survfit(Surv(days, EVENT) ~ arm)"} {
		q := question(t, strings.ReplaceAll(text, "EVENT", `smoker == "current"`), c)
		got, want := ask(t, q, tables)[0], ask(t, question(t, strings.ReplaceAll(text, "EVENT", "died"), c), same)[0]
		if got.Rows.Used != 177 || got.Rows.LeftOut["smoker == 'current'"] != 3 || !slices.Contains(q.Variables(), "smoker") {
			t.Errorf("%s: %+v", text, got.Rows)
		}
		got.Question, got.Rows, want.Question, want.Rows = "", nil, "", nil
		got.Subject, want.Subject = Subject{}, Subject{} // of other variables
		cases.Same(t, text, fields(t, got), fields(t, want))
	}
	a := ask(t, question(t, "glm(age == 28 ~ sex, binomial)", Context{Dictionary: ward}), tables)[0]
	if !strings.HasPrefix(a.Refused, "not age == 28 concerns") && !strings.HasPrefix(a.Refused, "age == 28 concerns") {
		t.Errorf("one patient's sex: %+v", a)
	}
}

func TestOptions(t *testing.T) {
	dictionary := &table.Dictionary{Variables: []table.Variable{{Name: "arm", Levels: []string{"usual", "new"}}}}
	read := func(text string) *options {
		e, err := formula.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return &options{call: call{Expr: e, settings: settings{Dictionary: dictionary}}, example: "f(y ~ x, a = 1)"}
	}
	o := read(`f(y ~ x, kind = "B", other = A, yes = TRUE, no = F, ends = c(-1, 2.5), by = arm, ps(arm ~ age))`)
	if o.choice("kind", "A", "A", "B") != "B" || o.choice("other", "B", "A", "B") != "A" || o.choice("none", "C", "A") != "C" ||
		!o.flag("yes") || o.flag("no") || o.flag("none") || !slices.Equal(o.numbers("ends", -9, 9, 0), []float64{-1, 2.5}) ||
		o.variableOf("by").Name != "arm" || o.variableOf("none") != nil || o.err != nil {
		t.Errorf("%+v", o.err)
	}
	for text, want := range map[string]string{
		"f(y ~ x, a = 3)":         "column 14: a is A or B, and not 3",
		"f(y ~ x, a)":             "column 10: a says nothing: write a = and what it is, as in f(y ~ x, a = 1)",
		"f(y ~ x, a = A, a = B)":  "column 17: a is said twice",
		"f(y ~ x, yes = 'TRUE')":  "column 16: yes is TRUE or FALSE, and not 'TRUE'",
		"f(y ~ x, yes = perhaps)": "column 16: yes is TRUE or FALSE, and not perhaps",
		"f(y ~ x, by = arn)":      `column 15: unknown variable "arn"; did you mean "arm"?`,
	} {
		o := read(text)
		o.choice("a", "A", "A", "B")
		o.flag("yes")
		o.variableOf("by")
		if o.err == nil || o.err.Error() != want {
			t.Errorf("%s: %v, want %s", text, o.err, want)
		}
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
