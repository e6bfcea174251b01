package mappings

import (
	"slices"

	"consilium/model/table"
)

// Refuses returns a function that reports whether a variable or a header is among those that policy.toml refuses. That includes the column
// of each refused variable that a mapping takes from a single one, which a study could otherwise read under its own header.
func Refuses(m *table.Mapping, refused []string) func(name string) bool {
	all := slices.Clone(refused)
	for variable := range m.Column {
		if isAmong(variable, refused) {
			all = append(all, m.Column[variable], soleColumn(m, variable))
		}
	}
	return func(name string) bool { return isAmong(name, all) }
}

func isAmong(name string, list []string) bool {
	return slices.ContainsFunc(list, func(listed string) bool { return SameName(listed, name) || listed == table.VariableName(name) })
}

// soleColumn returns the only name in a variable's entry in table.toml, or else the entry itself, which may be a header.
func soleColumn(m *table.Mapping, variable string) string {
	if inputs := Inputs(m, variable, nil); len(inputs) == 1 {
		return inputs[0]
	}
	return m.Column[variable]
}
