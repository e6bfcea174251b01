package analysis

import (
	"maps"
	"math"
	"slices"
	"testing"

	"consilium/model/table"
)

// TestCoarseCurve: in wide intervals the curve is close to the one by day as long as somebody is left.
func TestCoarseCurve(t *testing.T) {
	dictionary, tables := hospitals(t, "ward")
	const text = "survfit(Surv(days, died) ~ arm)"
	exact := curvesByDay(pooled(tables), "days", "died", "arm")
	coarse := ask(t, question(t, text, Context{Dictionary: dictionary}), tables)[0]
	worst := 0.0
	for _, p := range coarse.Curve {
		byDay := 1.0
		for _, q := range exact.Curve {
			if q.Strata == p.Strata && q.Time <= p.Time {
				byDay = float64(q.Estimate)
			}
		}
		if p.Risk > p.Event+p.Censor {
			worst = max(worst, math.Abs(byDay-float64(p.Estimate)))
		}
	}
	t.Logf("%d points, at most %.4f apart; medians %v and %v", len(coarse.Curve), worst, coarse.Median, exact.Median)
	if !(worst <= 0.01) {
		t.Errorf("a point is %v off", worst)
	}
}

// TestNobodyIsAloneInAnInterval: any number can stand where a time belongs. By age, the counts would tell whether the only
// patient of 20 died.
func TestNobodyIsAloneInAnInterval(t *testing.T) {
	age := numeric("age", 18, 110, 1)
	age.Unit = "years"
	d := &table.Dictionary{Variables: append([]table.Variable{age}, ward.Variables[1:]...)}
	tables := invented()
	for _, rows := range tables {
		rows.Dictionary = d
	}
	tables[1].Columns["age"][17] = 20
	fewest := func(a Answer) Count {
		together := map[Number]Count{}
		for _, p := range a.Curve {
			together[p.Time] += p.Event + p.Censor
		}
		return slices.Min(slices.Collect(maps.Values(together)))
	}
	if fewest(curvesByDay(pooled(tables), "age", "died", "sex")) != 1 {
		t.Error("nobody is alone in the pooled table: this test sees nothing")
	}
	shown := ask(t, question(t, "survfit(Surv(age, died) ~ sex)", Context{Dictionary: d}), tables)[0]
	if n := fewest(shown); !(n >= FewestPatients) {
		t.Errorf("%v patients are told apart", n)
	}
}
