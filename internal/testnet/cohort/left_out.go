package cohort

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/table"
)

// UnusedColumns returns the columns of some tables for which their dictionary has no variable.
func UnusedColumns(reports ...*table.Report) (left []table.LeftOut) {
	var columns []string
	for _, r := range reports {
		columns = words.Add(columns, r.Unused...)
	}
	for _, column := range columns {
		left = append(left, table.LeftOut{Column: column, Why: "the dictionary has no such variable"})
	}
	return left
}

// FindLeftOut returns the column that a person means by a name, or nil.
func FindLeftOut(left []table.LeftOut, name string) *table.LeftOut {
	at := slices.IndexFunc(left, func(l table.LeftOut) bool {
		return strings.EqualFold(l.Column, name) || table.PlainName(l.Column, "_") == table.PlainName(name, "_")
	})
	if at < 0 {
		return nil
	}
	return &left[at]
}

// CheckUsable returns why a name is no variable, if it is that of a column which was left out.
func CheckUsable(left []table.LeftOut, name string) error {
	if l := FindLeftOut(left, name); l != nil {
		return fmt.Errorf("column %q cannot be used as a variable: %s", l.Column, l.Why)
	}
	return nil
}

// DescribeLeftOut names the columns for which a dot does not stand, on a line for each reason.
func DescribeLeftOut(left []table.LeftOut) string {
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
		lines = append(lines, fmt.Sprintf("The dot leaves out %s%s: %s.", each, words.And(columns[why]), why))
	}
	return strings.Join(lines, "\n")
}
