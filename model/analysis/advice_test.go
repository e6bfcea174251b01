package analysis

import (
	"strings"
	"testing"

	"consilium/model/table"
)

// withEndings returns three hospitals of 120 patients, whose variable end has the level that ending returns.
func withEndings(names []string, ending func(hospital, row int) int) (*table.Dictionary, []*table.Table) {
	d := &table.Dictionary{Variables: []table.Variable{numeric("days", 0, 2000, 1), numeric("x", 0, 10, 1), levels("end", names...)}}

	var tables []*table.Table
	for hospital := range 3 {
		columns := map[string][]float64{}
		for row := range 120 {
			columns["days"] = append(columns["days"], float64(1+(row*37+hospital)%999))
			columns["x"] = append(columns["x"], float64(row%11))
			columns["end"] = append(columns["end"], float64(ending(hospital, row)))
		}
		tables = append(tables, &table.Table{Dictionary: d, Rows: 120, Columns: columns})
	}
	return d, tables
}

func TestAdviceMovesNobodyBetweenCensoringAndAnEvent(t *testing.T) {
	withRareCause := func(levels int) func(hospital, row int) int {
		return func(_, row int) int {
			if row < 2 {
				return 1
			}
			return (2 + row%(levels-1)) % levels // any level but 1
		}
	}

	for _, c := range []struct {
		levels []string
		ending func(hospital, row int) int
		want   string
	}{
		{[]string{"no", "yes"}, func(hospital, row int) int { return max(hospital/2, row%2) },
			"; ask about more patients, or with more hospitals that have censored patients"},
		{[]string{"censored", "relapse", "death"}, withRareCause(3), "; ask about more patients, or a longer follow-up"},
		{[]string{"censored", "relapse", "death", "graft"}, withRareCause(4), "but not with censored, which is censoring"},
	} {
		d, tables := withEndings(c.levels, c.ending)
		a := ask(t, question(t, "survfit(Surv(days, end) ~ 1)", Context{Dictionary: d}), tables)[0]
		if !strings.HasSuffix(a.Refused, c.want) {
			t.Errorf("%v: the refusal is %q", c.levels, a.Refused)
		}
	}
}

func TestAdviceSaysWhenAnOptionCanBeLeftOut(t *testing.T) {
	for text, want := range map[string]string{
		"glm.nb(visits ~ age, weights = weight)": "leave it out only if all rows count equally",
		"polr(pain ~ age + offset(log(months)))": "leave it out only if it is the same for all patients",
		"nnet(Surv(months, days, died) ~ age)":   "nnet does not support delayed entry: use coxph",
	} {
		if _, err := Ask(text, Context{Dictionary: ward}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error with %q", text, err, want)
		}
	}
}

func TestWithheldAUCHasANote(t *testing.T) {
	d, tables := withEndings([]string{"no", "yes"}, func(hospital, row int) int {
		if hospital == 2 && row >= 4 {
			return 0
		}
		return row % 2
	})

	a := ask(t, question(t, "glm(end ~ x, binomial)", Context{Dictionary: d}), tables)[0]
	if _, hasAUC := a.Glance["auc"]; hasAUC || !strings.Contains(a.Note, "The AUC and the calibration are withheld") {
		t.Errorf("%v, with the note %q %s", a.Glance, a.Note, a.Refused)
	}
}
