package cohort

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/testnet/input"
)

const isUnused = "the dictionary has no such variable"

// UnusedColumns returns the columns of some tables for which their dictionary has no variable.
func UnusedColumns(reports ...*table.Report) (left []table.LeftOut) {
	var columns []string
	for _, r := range reports {
		columns = words.Add(columns, r.Unused...)
	}
	for _, column := range columns {
		left = append(left, table.LeftOut{Column: column, Why: isUnused})
	}
	return left
}

// CheckUsable returns why a name is no variable, if it is that of a column which was left out.
func CheckUsable(left []table.LeftOut, name string) error {
	if l := outcome.FindLeftOut(left, name); l != nil {
		return fmt.Errorf("column %q cannot be used as a variable: %s", l.Column, l.Why)
	}
	return nil
}

// CheckTwins returns an error if one of some names is the header of a column that was left out, and would find the variable of a similar
// column instead, as "Pain (walking)" finds that of "Pain (at rest)".
func CheckTwins(d *table.Dictionary, left []table.LeftOut, names []string) error {
	for _, l := range left {
		if !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, l.Column) }) {
			continue
		}

		v := d.Called(l.Column)
		if v == nil {
			continue
		}

		// A given dictionary may compute the variable, or take it from another column.
		own := table.SoughtVariable{Label: v.Label, Unit: v.Unit}.Heading()
		typed := table.ParseHeading(l.Column)
		isOther := l.Why != isUnused && own.Signs+own.Unit != typed.Signs+typed.Unit && !slices.Contains(names, v.Name)
		if isOther || own.Contradicts(typed) {
			return &input.Error{Cause: CheckUsable([]table.LeftOut{l}, l.Column)}
		}
	}
	return nil
}

// DescribeLeftOut names the columns that are no inputs, on a line for each reason. subject begins each line, as "The dot" does.
func DescribeLeftOut(subject string, left []table.LeftOut) string {
	var reasons []string
	columns := map[string][]string{}
	for _, l := range left {
		reasons = words.Add(reasons, l.Why)
		columns[l.Why] = words.Add(columns[l.Why], fmt.Sprintf("%q", l.Column))
	}

	var lines []string
	for _, why := range reasons {
		each := ""
		if len(columns[why]) > 1 {
			each = "each of "
		}
		lines = append(lines, fmt.Sprintf("%s leaves out %s%s: %s.", subject, each, words.And(columns[why]), why))
	}
	return strings.Join(lines, "\n")
}
