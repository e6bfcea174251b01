package questions_test

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/model/analysis"
	"consilium/model/table"
)

// edit adds one option to the text of a question.
type edit struct {
	name     string
	option   string // as analysis.Kind.Modes lists it
	term     string // is added to the formula
	arg      string // or to the arguments
	from, to string // or replace a part of the example
	unless   string // the example has this already
}

var edits = []edit{
	{name: "plain"},
	{name: "hospital strata", option: "strata(hospital)", term: "strata(hospital)", unless: "strata("},
	{name: "strata", option: "strata(x)", term: "strata(hospital, readmitted)"},
	{name: "interaction", option: "a*b", term: "age*readmitted"},
	{name: "spline", option: "ns(x, df)", term: "ns(hba1c, 3)"},
	{name: "knots", option: "ns(x, knots)", term: "ns(hba1c, knots = 7, Boundary.knots = c(5, 10))"},
	{name: "offset", option: "offset()", term: "offset(log(months))", unless: "offset("},
	{name: "no intercept", option: "- 1", term: "0 + readmitted"},
	{name: "origin", option: "- 1", from: "~ age + sex", to: "~ 0 + hba1c + age"},
	{name: "trials", option: "weights", from: "died ~", to: "cbind(visits, stage) ~"},
	{name: "ordered", term: "ordered(stage)"},
	{name: "combinations", from: "| hospital", to: "| physician:stage"},
	{name: "confidence scale", option: "conf.type", arg: `conf.type = "log-log"`},
	{name: "strata alone", option: "strata(x)", term: "strata(readmitted)"},
	{name: "effects in strata", option: "strata(x)", term: "hba1c*strata(readmitted)"},
	{name: "arithmetic", term: "I(hba1c^2/10) + log(weight)"},
	{name: "factor", term: "factor(stage)"},
	{name: "cut", term: "cut(hba1c, c(0, 7, Inf))"},
	{name: "relevel", term: `relevel(readmitted, "yes")`},
	{name: "subset", arg: "data = ward, subset = stage %in% 1:2 & !is.na(hba1c)"},
	{name: "robust", option: "robust", arg: "robust = TRUE", unless: "robust"},
	{name: "cluster", option: "cluster", arg: "cluster = physician"},
	{name: "weights", option: "weights", arg: "weights = weight"},
	{name: "frequencies", option: "weights", arg: "weights = stage, robust = FALSE", unless: "robust"},
	{name: "equal weights", option: "weights", arg: "weights = ten"},
	{name: "propensity", option: "ps()", arg: "weights = ps(readmitted ~ age)"},
}

// apply edits the innermost call of an example.
func (e edit) apply(example string) string {
	if e.unless != "" && strings.Contains(example, e.unless) {
		return example
	}

	if e.from != "" {
		return strings.Replace(example, e.from, e.to, 1)
	}

	tilde := strings.Index(example, "~")
	if e.term != "" && tilde >= 0 {
		return example[:tilde+1] + " " + e.term + " +" + example[tilde+1:]
	}
	if e.term+e.arg == "" {
		return example
	}

	end := max(tilde, strings.Index(example, "(")+1)
	depth := 0
	for ; example[end] != ')' || depth > 0; end++ {
		depth += strings.Count(example[end:end+1], "(") - strings.Count(example[end:end+1], ")")
	}

	return example[:end] + ", " + e.term + e.arg + example[end:]
}

// examplesOf returns those of a kind, with less work where they ask for much. The wrappers get an example of every kind that
// they take, and each kind that states the Poisson family an example with it. A model with strata(hospital) is also asked without.
func examplesOf(k analysis.Kind, d *table.Dictionary) []string {
	var examples []string
	for _, e := range k.Examples {
		examples = append(examples, strings.NewReplacer("m = 20", "m = 2", "hidden = c(8, 4)", "hidden = 2, rounds = 3").Replace(e))
	}

	if pooled := strings.Replace(examples[0], " + strata(hospital)", "", 1); pooled != examples[0] {
		examples = append(examples, pooled)
	}

	if wrapper, _, wraps := strings.Cut(examples[0], "glm("); wraps && wrapper != "" {
		for _, inner := range analysis.Kinds() {
			text := wrapper + inner.Examples[0] + strings.Repeat(")", strings.Count(wrapper, "(")-strings.Count(wrapper, ")"))
			_, err := analysis.Ask(text, analysis.Context{Dictionary: d})
			if err == nil && inner.Name != "glm" && !strings.HasPrefix(text, "confint(lm(") { // which is lm itself
				examples = append(examples, text)
			}
		}
	}

	if slices.Contains(k.Modes["sums"], "poisson") && !strings.Contains(strings.Join(examples, " "), "poisson") {
		examples = append(examples, strings.NewReplacer("died", "visits", "binomial", "poisson").Replace(examples[0]))
	}

	return examples
}

// sweptCohort is a dictionary with the tables of four hospitals.
type sweptCohort struct {
	dictionary *table.Dictionary
	hospitals  []*table.Table
}

// sweptWard is the ward with variables for clusters, equal weights and a numeric code.
func sweptWard(t *testing.T) sweptCohort {
	d, hospitals := tables(t, "ward")
	c := sweptCohort{d, hospitals}.clone()

	for name, period := range map[string]int{"physician": 12, "ten": 1, "stage": 3} {
		for _, rows := range c.hospitals {
			rows.Columns[name] = make([]float64, rows.Rows)
		}
		c.set(name, func(_ *table.Table, row int, _ float64) float64 { return float64(1 + row%period) })
	}
	c.set("ten", func(*table.Table, int, float64) float64 { return 10 })
	c.dictionary.Variables = append(c.dictionary.Variables,
		table.Variable{Name: "physician", Range: [2]float64{1, 99}, Step: 1},
		table.Variable{Name: "ten", Range: [2]float64{0, 10}},
		table.Variable{Name: "stage", Range: [2]float64{1, 4}, Step: 1})

	return c
}

func (c sweptCohort) clone() sweptCohort {
	d := *c.dictionary
	d.Variables = slices.Clone(d.Variables)

	own := sweptCohort{dictionary: &d}
	for _, rows := range c.hospitals {
		own.hospitals = append(own.hospitals, &table.Table{Dictionary: &d, Rows: rows.Rows, Columns: maps.Clone(rows.Columns)})
	}

	return own
}

// set replaces the values of a variable that are not missing.
func (c sweptCohort) set(name string, value func(rows *table.Table, row int, x float64) float64) {
	for _, rows := range c.hospitals {
		column := slices.Clone(rows.Columns[name])
		for row, x := range column {
			if !math.IsNaN(x) {
				column[row] = value(rows, row, x)
			}
		}
		rows.Columns[name] = column
	}
}

// rescale changes the unit and the origin of a number.
func (c sweptCohort) rescale(name string, times, plus float64) {
	c.set(name, func(_ *table.Table, _ int, x float64) float64 { return x*times + plus })

	v := c.dictionary.Find(name)
	v.Range = [2]float64{v.Range[0]*times + plus, v.Range[1]*times + plus}
	v.Step = 0
}

// keep leaves a hospital with some rows, in that order.
func (c sweptCohort) keep(hospital int, kept []int) {
	rows := c.hospitals[hospital]
	for name, values := range rows.Columns {
		rows.Columns[name] = nil
		for _, row := range kept {
			rows.Columns[name] = append(rows.Columns[name], values[row])
		}
	}
	rows.Rows = len(kept)
}

// awkwardTable alters the ward.
type awkwardTable struct {
	name       string
	equivalent bool // the test statistics of all coefficients are those of the ordinary table
	alter      func(c sweptCohort)
}

var awkwardTables = []awkwardTable{
	{"ordinary", false, func(sweptCohort) {}},
	{"shuffled", true, func(c sweptCohort) {
		for h, rows := range c.hospitals {
			c.keep(h, rand.New(rand.NewPCG(1, 2)).Perm(rows.Rows))
		}
	}},
	{"huge unit", true, func(c sweptCohort) { c.rescale("age", 4e9, 0) }},
	{"tiny unit", true, func(c sweptCohort) { c.rescale("age", 1e-10, 0) }},
	{"year", true, func(c sweptCohort) { c.rescale("age", 0.1, 2015) }},
	{"negative", true, func(c sweptCohort) { c.rescale("age", 1, -400) }},
	{"distant outcome", true, func(c sweptCohort) { c.rescale("bmi", 1, 1e5) }},
	{"wide range", true, func(c sweptCohort) { c.dictionary.Find("age").Range[1] = 9999 }},
	{"wide outcome", true, func(c sweptCohort) { c.dictionary.Find("bmi").Range[1] = 3000 }},
	{"very wide ranges", true, func(c sweptCohort) {
		c.dictionary.Find("age").Range[1] = 99999
		c.dictionary.Find("bmi").Range[1] = 99999
	}},
	{"empty reference", true, func(c sweptCohort) {
		c.dictionary.Find("sex").Levels = []string{"unknown", "female", "male"}
		c.set("sex", func(_ *table.Table, _ int, x float64) float64 { return x + 1 })
	}},
	{"decimal times", false, func(c sweptCohort) {
		c.set("days", func(_ *table.Table, _ int, x float64) float64 { return math.Ceil(x/3) / 10 })
		*c.dictionary.Find("days") = table.Variable{Name: "days", Unit: "months", Range: [2]float64{0, 70}, Step: 0.1}
	}},
	{"all die", false, func(c sweptCohort) { c.set("died", func(*table.Table, int, float64) float64 { return 1 }) }},
	{"group without events", false, func(c sweptCohort) {
		c.set("died", func(rows *table.Table, row int, x float64) float64 {
			return x * (1 - max(rows.Columns["arm"][row], rows.Columns["sex"][row]))
		})
	}},
	{"ties", false, func(c sweptCohort) {
		c.set("days", func(_ *table.Table, _ int, x float64) float64 { return 365 * min(4, 1+math.Floor(x/365)) })
	}},
	{"constants", false, func(c sweptCohort) {
		c.set("age", func(*table.Table, int, float64) float64 { return 60 })
		c.set("hba1c", func(*table.Table, int, float64) float64 { return 6 })
	}},
	{"hospital without events", false, func(c sweptCohort) { c.hospitals[0].Columns["died"] = make([]float64, c.hospitals[0].Rows) }},
	{"tiny hospital", false, func(c sweptCohort) { c.keep(0, []int{0, 1, 2, 3, 4, 5, 6}) }},
	{"long tail", false, func(c sweptCohort) {
		c.set("age", func(_ *table.Table, _ int, x float64) float64 { return math.Exp(x / 12) })
		*c.dictionary.Find("age") = table.Variable{Name: "age", Range: [2]float64{0, 1e4}}
	}},
}
