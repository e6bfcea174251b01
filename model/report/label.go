package report

import (
	"slices"
	"strings"

	"consilium/model/table"
)

// label returns the dictionary's label of a variable, with its unit.
func label(name string, d *table.Dictionary) string {
	if d == nil || d.Find(name) == nil {
		return name
	}
	v := d.Find(name)
	if v.Label != "" {
		name = v.Label
	}
	if v.Unit != "" {
		name += ", " + v.Unit
	}
	return name
}

// termName returns the label of a coefficient or a group that has R's name: "Sex: male" for sexmale and sex=male, "Age, years ×
// Sex: male" for age:sexmale.
func termName(name string, d *table.Dictionary) string {
	if d == nil {
		return name
	}
	parts := strings.Split(name, ":")
	for i, part := range parts {
		// A group is named sex=male and a coefficient sexmale. Without the "=", both are a variable followed by its level.
		part = strings.Replace(part, "=", "", 1)
		at := slices.IndexFunc(d.Variables, func(v table.Variable) bool {
			return part == v.Name || strings.HasPrefix(part, v.Name) && slices.Contains(v.Levels, part[len(v.Name):])
		})
		if at < 0 {
			return name // a level with a colon, or a function
		}
		variable := d.Variables[at].Name
		parts[i] = label(variable, d)
		if level := part[len(variable):]; level != "" {
			parts[i] += ": " + level
		}
	}
	return strings.Join(parts, " × ")
}
