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

	// A draft without ranges has no steps either.
	hasFraction := func(x float64) bool { return math.Abs(x-math.Round(x)) > 0 }
	isWhole := v.Step == 1 || v.Range == table.NoRange && !slices.ContainsFunc(pool(tables, v.Name), hasFraction)

	switch {
	case v.Date:
		return "it is a date, and would be out of range for later patients"
	case isWhole && rowNumberName.MatchString(cmp.Or(v.Label, v.Name)) && !slices.ContainsFunc(tables, hasRepeats):
		return "it numbers the rows"
	}
	return ""
}

var yearName = regexp.MustCompile(`(?i)year|yr|jahr`)

// IsCalendarYear reports whether a number's name and range are those of a year. It may be a year of birth, so it is not unsuited as such.
func IsCalendarYear(v *table.Variable) bool {
	return v.Step == 1 && v.Range[0] >= 1800 && v.Range[1] <= 2200 && yearName.MatchString(v.Name)
}

// maxCodes is the number of distinct whole values up to which an input may be numbered codes.
const maxCodes = 20

// maxFirstCode is where a list of codes begins at the latest. A narrow measurement, such as sodium from 130 to 148, has few values too.
const maxFirstCode = 11

// quantityName matches the names, in lower case, of counts, scores and durations, whose few values are in order.
var quantityName = regexp.MustCompile(`(^|_)(n|no|nr|num|age)(_|$)|number|count|anzahl|score|scale|grade|stage|parity|children|visits|` +
	`hours|days|weeks|months|year`)

// MayBeCodes reports whether a number has so few whole values that they may stand for categories, and neither a unit nor its name says
// otherwise. Two values are fitted alike either way.
func MayBeCodes(v *table.Variable, tables []*table.Table) bool {
	if v.Levels != nil || v.Step != 1 || v.Unit != "" || v.Value != nil || quantityName.MatchString(table.PlainName(v.Name, "_")) {
		return false
	}

	values := slices.DeleteFunc(pool(tables, v.Name), math.IsNaN)
	distinct := len(slices.Compact(slices.Sorted(slices.Values(values))))
	return distinct > 2 && distinct <= maxCodes && len(values) >= minLevel*distinct && slices.Min(values) <= maxFirstCode
}
