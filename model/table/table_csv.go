package table

import (
	"bytes"
	"encoding/csv"
	"math"
	"strconv"
	"time"
)

// CSV writes variables of the table for other programs, below a header with their names. Numbers are in the dictionary's units,
// categories are their levels, dates look like 2006-01-02, and files are absolute paths. Missing values are empty.
func (t *Table) CSV(variables []string) []byte {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	_ = w.Write(variables) // a buffer takes everything

	byName := make(map[string]*Variable, len(t.Dictionary.Variables))
	for i, v := range t.Dictionary.Variables {
		byName[v.Name] = &t.Dictionary.Variables[i]
	}

	cells := make([]string, len(variables))
	for row := range t.Rows {
		for i, name := range variables {
			v := byName[name]
			value := t.Columns[name][row]
			switch {
			case v.File != nil && !math.IsNaN(value):
				cells[i] = t.Files[name][int(value)]
			case IsUnlisted(value):
				cells[i] = t.Unlisted[name][UnlistedIndex(value)]
			default:
				cells[i] = v.text(value)
			}
		}
		_ = w.Write(cells)
	}
	w.Flush()
	return out.Bytes()
}

func (v *Variable) text(value float64) string {
	switch {
	case math.IsNaN(value):
		return ""
	case v.Levels != nil:
		return v.Levels[int(value)]
	case v.Date:
		return time.Unix(int64(value)*24*60*60, 0).UTC().Format(time.DateOnly)
	}
	return strconv.FormatFloat(value, 'g', -1, 64)
}
