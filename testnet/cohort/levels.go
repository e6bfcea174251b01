package cohort

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/model/table"
)

// SetLevels gives drafted variables the levels that their user knows, such as those of a factor in R. Each entry is a name and a
// JSON list: stage=["I", "II"]. Variables that the draft has left out are passed over, and so are identifiers, whose values are serial
// numbers by now.
func (c *Cohort) SetLevels(entries []string) error {
	for _, entry := range entries {
		name, list, _ := strings.Cut(entry, "=")
		var levels []string
		if err := json.Unmarshal([]byte(list), &levels); err != nil || len(levels) < 2 ||
			len(slices.Compact(slices.Sorted(slices.Values(levels)))) < len(levels) {
			return fmt.Errorf(`--levels %s: write a variable and at least two different levels, as in stage=["I", "II"]`, entry)
		}

		if v := c.Dictionary.Find(name); v != nil && !v.Identifier {
			if err := c.relevel(v, levels); err != nil {
				return fmt.Errorf("--levels %s: %w", name, err)
			}
		}
	}

	return nil
}

// relevel recodes a variable in all tables as indices into levels. Missing values, which are NaN and differ from themselves, stay.
func (c *Cohort) relevel(v *table.Variable, levels []string) error {
	for _, rows := range c.Tables {
		column := slices.Clone(rows.Columns[v.Name])
		for i, x := range column {
			if math.IsNaN(x) {
				continue
			}

			at := slices.IndexFunc(levels, func(level string) bool { return isValue(v, x, level) })
			if at < 0 {
				return fmt.Errorf("the tables have a value other than %s: list all levels", strings.Join(levels, ", "))
			}
			column[i] = float64(at)
		}
		rows.Columns[v.Name] = column
	}

	*v = table.Variable{Name: v.Name, Label: v.Label, Levels: levels}
	return nil
}

// isValue reports whether a text is a value of a variable, which is a number or the index of a level.
func isValue(v *table.Variable, x float64, text string) bool {
	if v.Levels != nil {
		return strings.EqualFold(v.Levels[int(x)], strings.TrimSpace(text)) || v.Codes != nil && v.Codes[int(x)] == text
	}

	number, err := strconv.ParseFloat(text, 64)
	// Twelve significant digits are compared, so that a number which was rounded on its way through text still matches.
	return err == nil && strconv.FormatFloat(number, 'g', 12, 64) == strconv.FormatFloat(x, 'g', 12, 64)
}
