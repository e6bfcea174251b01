package table

import (
	"maps"
	"slices"
)

// A key of table.toml names a variable in any letter case and punctuation, since a rehearsal spells its variables as their columns, and a
// proposal in lower case.

// KeyedBy returns the mapping with its keys spelled as a dictionary's variables. The result may share its maps with m, and d may be nil.
func (m *Mapping) KeyedBy(d *Dictionary) *Mapping {
	if d == nil || len(m.Column)+len(m.Recode)+len(m.Confirm) == 0 || m.Options.Rules.Lack(ByPolls) {
		return m
	}

	// Expressions also read columns that are no variables.
	names := asSet(d.names())
	for _, v := range d.Variables {
		if v.Value != nil {
			maps.Copy(names, asSet(v.Value.Names()))
		}
	}
	for _, p := range d.Populations {
		maps.Copy(names, asSet(p.Condition.Names()))
	}

	meant := map[string][]string{}
	for name := range names {
		meant[plainKey(name)] = append(meant[plainKey(name)], name)
	}
	for _, v := range d.Variables {
		if header := v.sought().Heading().Text; v.Unit != "" && VariableName(header) == plainKey(v.Name) {
			meant[plainKey(header)] = append(meant[plainKey(header)], v.Name)
		}
	}

	own := *m
	own.Column = respell(m.Column, names, meant)
	own.Recode = respell(m.Recode, names, meant)
	own.Confirm = respell(m.Confirm, names, meant)
	return &own
}

// plainKey returns the same text for all spellings of a key. Unlike [VariableName], it keeps "Pain (at rest)" apart from "Pain (walking)".
func plainKey(key string) string { return VariableName(PlainName(key, "_")) }

// respell returns some lines with each key replaced by the only name that it can mean. A key in the name's own spelling has precedence.
func respell[V any](lines map[string]V, names map[string]bool, meant map[string][]string) map[string]V {
	lines = maps.Clone(lines)
	for _, key := range slices.Sorted(maps.Keys(lines)) {
		if only := meant[plainKey(key)]; !names[key] && len(only) == 1 {
			moveLine(lines, key, only[0])
		}
	}
	return lines
}

// moveLine gives a line another key, unless that has a line already.
func moveLine[V any](lines map[string]V, from, to string) {
	line, has := lines[from]
	if _, isTaken := lines[to]; has && !isTaken {
		lines[to] = line
		delete(lines, from)
	}
}
