package outofrange

import (
	"cmp"
	"math"

	"consilium/internal/base/words"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// This file finds the signs of a wrong column, which a network with tolerant = TRUE must not hide.

// Suspects returns those of some variables that are replaced for over a tenth of the patients with a value, unless these are very few. The
// table may have another unit, language or column for them.
func Suspects(t *table.Table, variables []string) (all []string) {
	for _, v := range t.Dictionary.Entries(variables) {
		replaced := countFates(t, v.Name, table.Fate.IsSuspect)
		if replaced < result.MinCount {
			continue
		}

		hasValue := func(row int) bool { return !math.IsNaN(t.Columns[v.Name][row]) || t.Replaced[v.Name][row].IsSuspect() }
		if 10*replaced > t.CountPatients(hasValue) {
			all = append(all, v.Name)
		}
	}
	return all
}

// countFates counts the patients with a value of a variable whose fate passes a test.
func countFates(t *table.Table, variable string, is func(table.Fate) bool) int {
	fates := t.Replaced[variable]
	if fates == nil {
		return 0
	}
	return t.CountPatients(func(row int) bool { return is(fates[row]) })
}

func label(v table.Entry) string { return words.Capital(cmp.Or(v.Label, v.Name)) }
