package analysis

import (
	"slices"
	"strings"
	"testing"

	"consilium/model/table"
)

func TestIdentifierOnlyGroupsRows(t *testing.T) {
	d := &table.Dictionary{Variables: append(slices.Clone(ward.Variables), table.Variable{Name: "id", Identifier: true})}
	for text, allowed := range map[string]bool{
		"lm(bmi ~ age, cluster = id)":                 true,
		"coxph(Surv(days, died) ~ age + cluster(id))": true,
		"lmer(bmi ~ age + (1 | id))":                  true,
		"table1(id)":                                  false,
		"lm(bmi ~ age + I(id^2), cluster = id)":       false,
		"lm(bmi ~ age, subset = id != 3)":             false,
	} {
		_, err := Ask(text, Context{Dictionary: d})
		if allowed && err != nil || !allowed && (err == nil || !strings.Contains(err.Error(), "is an identifier")) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// TestRulesCountPatients asks about tables of 60 rows in which patients have several rows.
func TestRulesCountPatients(t *testing.T) {
	withPatients := func(patientOf func(row int) uint64, edit func(rows *table.Table)) []*table.Table {
		tables := invented()
		for _, rows := range tables {
			for row := range rows.Rows {
				rows.Subjects = append(rows.Subjects, patientOf(row))
			}
			rows.Repeats = true
			edit(rows)
		}
		return tables
	}
	unchanged := func(*table.Table) {}
	firstHasTwelve := func(row int) uint64 { return uint64(max(row, 11)) }
	onlyFirst := func(name string, rare, usual float64) func(*table.Table) {
		return func(rows *table.Table) {
			for row := range rows.Rows {
				rows.Columns[name][row] = usual
				if row < 12 {
					rows.Columns[name][row] = rare
				}
			}
		}
	}

	for _, c := range []struct {
		text    string
		tables  []*table.Table
		refused string
	}{
		{"lm(bmi ~ age)", withPatients(func(row int) uint64 { return uint64(row / 2) }, unchanged), ""},
		{"lm(bmi ~ age)", withPatients(func(row int) uint64 { return uint64(row / 30) }, unchanged), "too few patients"},
		{"lm(bmi ~ arm)", withPatients(firstHasTwelve, onlyFirst("arm", 1, 0)), "concerns too few patients"},
		{"lm(bmi ~ age)", withPatients(firstHasTwelve, onlyFirst("age", 80, 50)), "concerns too few patients"},
	} {
		a := ask(t, question(t, c.text, Context{Dictionary: ward}), c.tables)[0]
		if (a.Refused == "") != (c.refused == "") || !strings.Contains(a.Refused, c.refused) {
			t.Errorf("%s: %q, want %q", c.text, a.Refused, c.refused)
		}

		for _, rows := range c.tables {
			rows.Repeats = false
		}
		if a := ask(t, question(t, c.text, Context{Dictionary: ward}), c.tables)[0]; a.Refused != "" {
			t.Errorf("%s with a patient in each row: %s", c.text, a.Refused)
		}
	}
}
