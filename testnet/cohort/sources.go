package cohort

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/durable"
	"consilium/model/table"
	"consilium/node/tables"
)

// Source is a member's table, as its node imports it.
type Source struct {
	Name     string   // of the member
	File     string   // a data file or a table.toml; empty for a member without patients
	Encoding string   // unless it is UTF-8, or the file names it
	Answers  []string // further lines of its table.toml
}

// Import makes the table the current one of a home. It changes none of the user's files.
func (s Source) Import(ctx context.Context, home string) error {
	if s.File == "" {
		return nil
	}
	return tables.Import{File: s.File, Encoding: s.Encoding}.AddAnswered(ctx, home, s.Answers)
}

// Sources makes a hospital of each file, and names it after that.
func Sources(files []string, about Asked) (all []Source) {
	for _, file := range files {
		all = append(all, Source{Name: HospitalName(file), File: file, Encoding: about.Encoding, Answers: about.Answers.For(file)})
	}
	return all
}

// Sources returns the hospitals that the parts stand for.
func (p *Parts) Sources() (all []Source) {
	for i, name := range p.Names {
		all = append(all, Source{Name: name, File: p.Mappings[i]})
	}
	return all
}

// CountHospitals returns how many hospitals some files give. hospitals is the number that the user has asked for, or 0.
func CountHospitals(ctx context.Context, files []string, hospitals int, about Asked) (int, error) {
	switch {
	case len(files) > 1:
		return len(files), nil
	case len(files) == 0 || hospitals != 0 || !namesColumn(about.Split):
		return cmp.Or(hospitals, DefaultHospitals), nil
	}

	column, err := readSites(ctx, files[0], about)
	if err != nil {
		return 0, err
	}
	return len(slices.Compact(slices.SortedFunc(slices.Values(column.rows), compareSites))), nil
}

// SplitColumn returns the column by which a single table is split, or "", and whether its values are the hospitals.
func SplitColumn(split string) (column string, namesHospitals bool) {
	if colon := strings.LastIndex(split, ":"); colon >= 0 {
		return strings.TrimSpace(split[:colon]), false
	}
	return split, split != ""
}

// Spool returns the files with a copy in dir in place of each table that can be read only once: a pipe, or the output of an export's
// command. The copy gives its hospital the same name.
func Spool(ctx context.Context, dir string, files []string) ([]string, error) {
	files = slices.Clone(files)
	for i, file := range files {
		m, err := table.MappingOf(file)
		if err != nil || !isTransient(m) { // whoever reads the table reports the error
			continue
		}
		if files[i], err = spool(ctx, filepath.Join(dir, fmt.Sprint(i)), file, m); err != nil {
			return nil, err
		}
	}
	return files, nil
}

func isTransient(m *table.Mapping) bool {
	info, err := os.Stat(m.Path())
	return len(m.Command) > 0 || err == nil && !info.Mode().IsRegular() && !info.IsDir()
}

func spool(ctx context.Context, dir, file string, m *table.Mapping) (copied string, err error) {
	rows, err := m.Load(ctx)
	if err != nil {
		return "", err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return "", err
	}

	data := durable.File{Name: filepath.Join(dir, HospitalName(file)+".csv"), Data: rows}
	if !isMapping(file) {
		return data.Name, durable.WriteFiles(0o600, data)
	}

	keys := map[string]any{}
	if _, err := toml.DecodeFile(file, &keys); err != nil {
		return "", err
	}
	delete(keys, "command")
	delete(keys, "runs_in")
	keys["file"] = filepath.Base(data.Name)
	keys["folder"] = m.FileRoot()

	mapping := durable.File{Name: filepath.Join(dir, HospitalName(file)+".toml")}
	if mapping.Data, err = toml.Marshal(keys); err != nil {
		return "", err
	}
	return mapping.Name, durable.WriteFiles(0o600, data, mapping)
}

func isMapping(file string) bool { return strings.EqualFold(filepath.Ext(file), ".toml") }
