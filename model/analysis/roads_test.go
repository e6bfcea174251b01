package analysis

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/formula"
	"consilium/model/table"
)

// roads are the ways on which a question can tell a few patients apart. Each has the variables that it takes, and makes those of
// patient i of a hospital: in holds for the few.
var roads = map[string]struct {
	variables []table.Variable
	make      func(in bool, i int) []float64
	questions []string
}{
	"a level": {[]table.Variable{levels("cause", "usual", "other", "rare")}, func(in bool, i int) []float64 {
		return []float64{map[bool]float64{true: 2, false: float64(i % 2)}[in]}
	}, []string{
		"lm(bmi ~ age + cause)", "glm(died ~ cause, binomial)", "glm(visits ~ cause, poisson)",
		"coxph(Surv(days, died) ~ cause + strata(hospital))", "survfit(Surv(days, died) ~ cause)", "nnet(died ~ cause, rounds = 2)",
	}},
	"a condition": {[]table.Variable{derivedBy("him", "age == 28 and sex == 'male'")}, func(in bool, _ int) []float64 {
		return []float64{num.Indicator(in)}
	}, []string{
		"lm(bmi ~ age + him)", "glm(died ~ him, binomial)", "glm(him ~ age, binomial)", "coxph(Surv(days, died) ~ him + strata(hospital))",
		"survfit(Surv(days, died) ~ him)", "survfit(Surv(days, him) ~ arm)", "nnet(him ~ age, rounds = 2)", "table(him, died)",
	}},
	"an interaction": {[]table.Variable{levels("a", "no", "yes"), levels("b", "no", "yes")}, func(in bool, i int) []float64 {
		return map[bool][]float64{true: {1, 1}, false: {num.Indicator(i%3 == 0), num.Indicator(i%3 == 1)}}[in]
	}, []string{
		"lm(bmi ~ a*b)", "glm(died ~ a:b, binomial)", "glm(died ~ age + a + a:b, binomial)",
		"coxph(Surv(days, died) ~ a*b + strata(hospital))",
	}},
	"an outcome": {
		[]table.Variable{levels("bled", "no", "yes")},
		func(in bool, _ int) []float64 { return []float64{num.Indicator(in)} },
		[]string{
			"glm(bled ~ age, binomial)", "glm(bled ~ age + sex, binomial)", "coxph(Surv(days, bled) ~ age + strata(hospital))",
			"survfit(Surv(days, bled) ~ sex)", "nnet(bled ~ age, rounds = 2)",
		},
	},
	"a number that all others have alike": {[]table.Variable{numeric("dose", 0, 100, 1)}, func(in bool, _ int) []float64 {
		return []float64{50 * num.Indicator(in)}
	}, []string{
		"lm(bmi ~ dose)", "lm(dose ~ age)", "glm(died ~ dose + age, binomial)",
		"coxph(Surv(days, died) ~ dose + strata(hospital))", "survfit(Surv(dose, died) ~ sex)",
	}},
}

func derivedBy(name, text string) table.Variable {
	v := levels(name, "no", "yes")
	e := formula.Expr{}
	e, err := formula.Parse(text)
	if err != nil {
		panic(err)
	}
	v.Value = &e
	return v
}

// TestNoRoadLeadsToAFew: a regression or a curve that tells 1 to 9 patients apart ends before anything but sizes of groups opens, also
// where a hospital has invented others beside them. What tells enough apart is answered.
func TestNoRoadLeadsToAFew(t *testing.T) {
	for road, r := range roads {
		d := &table.Dictionary{Variables: slices.Concat(ward.Variables, r.variables)}
		for name, few := range map[string][]int{
			"one": {0, 1, 0}, "nine": {3, 3, 3}, "one beside invented ones": {30, 1, 0}, "nine beside invented ones": {30, 5, 4},
			"enough": {20, 20, 20},
		} {
			tables := invented()
			for h, rows := range tables {
				rows.Dictionary = d
				rows.Columns = maps.Clone(rows.Columns)
				for j, v := range r.variables {
					column := make([]float64, rows.Rows)
					for i := range column {
						column[i] = r.make(i < few[h], i)[j]
					}
					rows.Columns[v.Name] = column
				}
			}
			for _, text := range r.questions {
				q := question(t, text, Context{Dictionary: d})
				known := learn(t, q, tables)
				opened := slices.Sorted(maps.Keys(known))
				sizes := !slices.ContainsFunc(opened, func(name string) bool {
					return !slices.Contains([]string{"any", "groups",
						"hospitals"}, name)
				})
				if answered := q.refused(engine.State(known)) == ""; answered != (name == "enough") || answered == sizes {
					t.Errorf("%s, %s of %v patients: %q, and %v opened", text, road, few, q.refused(engine.State(known)), opened)
				}
			}
		}
	}
}

// A population of a few patients ends every question, and so does one of a single hospital.
func TestNoPopulationIsAFew(t *testing.T) {
	for _, few := range [][]int{{1, 0, 0}, {3, 3, 3}, {30, 4, 4}, {60, 60, 0}} {
		tables := invented()
		for h := range tables {
			tables[h] = someRows(tables[h], func(i int) bool { return i < few[h] })
		}
		for _, text := range everyQuestion {
			q := question(t, text, Context{Dictionary: ward})
			known := learn(t, q, tables)
			if why := q.refused(engine.State(known)); !strings.HasPrefix(why, "too few patients") || known["rows"] != nil {
				t.Errorf("%s of %v patients: %q, %s", text, few, why, fmt.Sprint(slices.Sorted(maps.Keys(known))))
			}
		}
	}
}
