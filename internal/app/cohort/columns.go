package cohort

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/internal/app/studytext"
	"consilium/model/table"
)

// MatchColumns completes a mapping for a dictionary that was drafted from its table, and reports whether it has added anything. A draft
// calls the column "CRP (mg/l)" crp, but a node finds a column only by the variable's name or by the mapping.
func MatchColumns(ctx context.Context, m *table.Mapping, d *table.Dictionary) (added bool, err error) {
	_, _, reports, _, err := table.Together(ctx, []*table.Mapping{m}, &table.Dictionary{})
	if err != nil {
		return false, err
	}

	columns := reports[0].Unused // all, since that dictionary is empty
	for _, column := range columns {
		v := d.Called(column)
		if v == nil || slices.ContainsFunc(columns, func(other string) bool { return strings.EqualFold(other, v.Name) }) {
			continue
		}
		if _, mapped := m.Column[v.Name]; mapped {
			continue
		}

		if m.Column == nil {
			m.Column = map[string]string{}
		}
		m.Column[v.Name] = column
		added = true
	}
	return added, nil
}

// WriteMapping writes a table.toml that reads what m reads, wherever that file is put.
func WriteMapping(file string, m *table.Mapping) error {
	// Paths that lead from the root become absolute.
	const root = string(filepath.Separator)
	moved := *m
	if err := moved.In(root); err != nil {
		return err
	}
	for _, path := range []*string{&moved.File, &moved.RunsIn} {
		if *path != "" {
			*path = filepath.Join(root, *path)
		}
	}

	text, err := toml.Marshal(studytext.Keys(moved))
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o600)
}
