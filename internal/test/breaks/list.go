package main

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/strict"
)

// mutation is one break of the list.
type mutation struct {
	Name     string `toml:"name"`
	Property string `toml:"property"`
	edit
	Also    []edit   `toml:"also"`
	Package string   `toml:"package"`
	Tests   []string `toml:"tests"`
}

// edit replaces the only occurrence of a text in a file, whose path is relative to the module's root.
type edit struct {
	File string `toml:"file"`
	Old  string `toml:"old"`
	New  string `toml:"new"`
}

// readList reads a list of breaks, and checks that each is complete and has a name of its own.
func readList(file string) ([]mutation, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var list struct {
		Breaks []mutation `toml:"break"`
	}
	if err := strict.TOML(text, &list); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(list.Breaks) == 0 {
		return nil, fmt.Errorf("%s has no [[break]]", file)
	}

	seen := map[string]bool{}
	for i, m := range list.Breaks {
		if m.Name == "" || m.Property == "" || m.File == "" || m.Package == "" {
			return nil, fmt.Errorf("%s: break %d needs a name, a property, a file and a package", file, i+1)
		}
		if seen[m.Name] {
			return nil, fmt.Errorf("%s: two breaks are named %s", file, m.Name)
		}
		seen[m.Name] = true
	}
	return list.Breaks, nil
}

// choose returns the breaks whose names match one of the patterns, or all if there is no pattern.
func choose(list []mutation, patterns []string) ([]mutation, error) {
	if len(patterns) == 0 {
		return list, nil
	}

	for _, pattern := range patterns {
		if !slices.ContainsFunc(list, func(m mutation) bool { return m.matches(pattern) }) {
			return nil, fmt.Errorf("no break is named %s", pattern)
		}
	}
	return slices.DeleteFunc(slices.Clone(list), func(m mutation) bool { return !slices.ContainsFunc(patterns, m.matches) }), nil
}

func (m mutation) matches(pattern string) bool {
	matched, _ := path.Match(pattern, m.Name) // a malformed pattern matches nothing
	return matched
}

// apply returns the broken content of each file that the break edits, by its path under root.
func (m mutation) apply(root string) (map[string]string, error) {
	files := map[string]string{}
	for _, e := range append([]edit{m.edit}, m.Also...) {
		name := filepath.Join(root, e.File)
		if _, edited := files[name]; !edited {
			content, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			files[name] = string(content)
		}

		if count := strings.Count(files[name], e.Old); count != 1 {
			return nil, fmt.Errorf("%s has %q %d times instead of once: adapt the break to the code", e.File, e.Old, count)
		}
		files[name] = strings.Replace(files[name], e.Old, e.New, 1)
	}
	return files, nil
}
