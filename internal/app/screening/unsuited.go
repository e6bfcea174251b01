package screening

import (
	"cmp"
	"math"
	"regexp"
	"slices"

	"consilium/model/table"
)

// rowNumberName matches the headers that R, pandas, SAS and spreadsheets give to the numbers of rows.
var rowNumberName = regexp.MustCompile(`(?i)^(x([._]\d+)?|\.\.\.\d+|unnamed[:_. ]+\d+([._]\d+)*|index|idx|level_0|__index_level_0__|obs|#|` +
	`(row|line|serial|seq)[._ ]?(names?|number|num|no|nr|id|index)?)$`)

// Unsuited returns why no model should learn from a variable, or "". Without tables, the name and the step decide on a row number.
func Unsuited(v *table.Variable, tables []*table.Table) string {
	hasRepeats := func(t *table.Table) bool {
		values := slices.DeleteFunc(slices.Sorted(slices.Values(t.Columns[v.Name])), math.IsNaN)
		return len(slices.Compact(values)) < len(values)
	}

	switch {
	case v.Date:
		return "it is a date, and would be out of range for later patients"
	case v.Step == 1 && rowNumberName.MatchString(cmp.Or(v.Label, v.Name)) && !slices.ContainsFunc(tables, hasRepeats):
		return "it numbers the rows"
	}
	return ""
}

var yearName = regexp.MustCompile(`(?i)year|yr|jahr`)

// IsCalendarYear reports whether a number's name and range are those of a year. It may be a year of birth, so it is not unsuited as such.
func IsCalendarYear(v *table.Variable) bool {
	return v.Step == 1 && v.Range[0] >= 1900 && v.Range[1] <= 2100 && yearName.MatchString(v.Name)
}
