package study

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/words"
)

// MaxFile limits the text of a study, in bytes.
const MaxFile = 1 << 20

// Text returns the file as it was read.
func (s *Study) Text() []byte { return s.file.text }

// Differences says for people how the text of another hospital's study differs, such as "rounds: 31 here, 30 at the others".
func (s *Study) Differences(text []byte) string {
	mine := flattenTOML(s.file.text)
	theirs := flattenTOML(text)
	var found []string
	for _, key := range differingKeys(mine, theirs) {
		found = append(found, fmt.Sprintf("%s: %s here, %s at the others", key, orUnset(mine, key), orUnset(theirs, key)))
	}
	const most = 4 // the first ones are enough to find the right file
	switch {
	case len(found) > most:
		found = append(found[:most], fmt.Sprintf("and %d more settings", len(found)-most))
	// A study has a task or a dictionary and never both, so their concatenation is the one that it names.
	case len(found) == 0 && strings.HasSuffix(s.Task+s.Dictionary, ".toml"):
		return "the file " + s.Task + s.Dictionary + " differs at the other hospitals, or only comments and spaces differ in the study"
	case len(found) == 0:
		return "only comments and spaces differ in the study"
	}
	return strings.Join(found, "; ")
}

// differingKeys returns the keys with different values. Keys inside tables come last.
func differingKeys(a, b map[string]string) []string {
	all := maps.Clone(a)
	maps.Copy(all, b)
	maps.DeleteFunc(all, func(key, _ string) bool { return orUnset(a, key) == orUnset(b, key) })
	return slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(cmp.Compare(strings.Count(a, "."), strings.Count(b, ".")), cmp.Compare(a, b))
	})
}

// Since says for people how a study differs from an earlier one, with the files beside them. An example is "rounds: 31 instead of
// 30; variable.hba1c is new".
func Since(before, now map[string][]byte) string {
	names := maps.Clone(now)
	maps.Copy(names, before)
	var found []string
	for _, name := range slices.Sorted(maps.Keys(names)) {
		was := flattenTOML(before[name])
		is := flattenTOML(now[name])
		for _, key := range differingKeys(was, is) {
			change := fmt.Sprintf("%s: %s instead of %s", key, orUnset(is, key), orUnset(was, key))
			if parent := parentOf(key); !hasSettingsUnder(was, parent) {
				change = parent + " is new"
			} else if !hasSettingsUnder(is, parent) {
				change = parent + " is gone"
			}
			found = words.Add(found, change)
		}
	}
	if len(found) == 0 {
		return "only comments and spaces have changed"
	}
	return strings.Join(found, "; ")
}

// parentOf returns the variable, question or table that a setting belongs to: variable.age for variable.age.range.
func parentOf(key string) string {
	if parts := strings.Split(key, "."); len(parts) > 2 {
		return strings.Join(parts[:2], ".")
	}
	return key
}

func hasSettingsUnder(settings map[string]string, parent string) bool {
	for key := range settings {
		if key == parent || strings.HasPrefix(key, parent+".") {
			return true
		}
	}
	return false
}

func orUnset(settings map[string]string, key string) string {
	if value, set := settings[key]; set {
		return value
	}
	return "not set"
}

// flattenTOML returns the values of a TOML text, by their dotted keys. The text may be another hospital's and is shown on a
// terminal, so values are quoted and cut.
func flattenTOML(text []byte) map[string]string {
	var tree map[string]any
	found := map[string]string{}
	if _, err := toml.Decode(string(text), &tree); err != nil {
		return found
	}
	flatten(found, "", tree)
	return found
}

func flatten(into map[string]string, prefix string, tree map[string]any) {
	for key, value := range tree {
		path := strings.Trim(fmt.Sprintf("%q", prefix+key), `"`)
		if table, ok := value.(map[string]any); ok {
			flatten(into, prefix+key+".", table)
			continue
		}
		text := strings.Trim(fmt.Sprintf("%q", fmt.Sprint(value)), `"`)
		if runes := []rune(text); len(runes) > 60 {
			text = string(runes[:60]) + "…"
		}
		into[path] = text
	}
}
