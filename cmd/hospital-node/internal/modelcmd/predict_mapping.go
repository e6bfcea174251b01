package modelcmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/datacmd"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/tables"
	"consilium/node/tables/mappings"
)

// load reads the file of the new patients for a model with some inputs, and names the mapping that applies to it.
func (f *predictFlags) load(ctx context.Context, a *cli.App, d *table.Dictionary, inputs []string) (*table.Mapping, []byte, error) {
	switch {
	case f.mapping != "" && f.namesMapping():
		return nil, nil, errors.New("--mapping needs a file with rows, and not a second mapping")
	case f.plain && (f.mapping != "" || f.namesMapping()):
		return nil, nil, errors.New("--plain reads the rows without a mapping: leave out either the flag or the mapping")
	}

	// Over ssh nobody has the hospital's export, or may read its mapping.
	f.plain = f.plain || a.Remote
	found, err := f.findMapping()
	if err != nil {
		return nil, nil, err
	}
	found.Mapping = found.Mapping.KeyedBy(d)
	found.Mapping.Lenient = true
	data, err := f.loadRows(ctx, a, found.Mapping)
	if err != nil {
		return nil, nil, err
	}

	choice, err := f.chooseMapping(mappings.Export{
		Found: found, Rows: data, Encoding: f.encoding, Needed: namesRead(d, inputs), Dictionary: d,
	})
	if err != nil {
		return nil, nil, err
	}
	if choice.Warning != "" {
		f.mappingWarning = "Check the units and codes: " + choice.Warning + "."
		a.Warnf("%s", f.mappingWarning)
	}
	if choice.Text != nil || choice.Name != "" {
		a.Progressf("%s", choice.Describe())
	}

	choice.Mapping.Lenient = true
	answered, err := choice.Mapping.KeyedBy(d).Answered(f.answers...)
	return answered, data, err
}

func (f *predictFlags) namesMapping() bool {
	return strings.EqualFold(filepath.Ext(f.patients), ".toml")
}

// findMapping returns the mapping that is named by the flag or in place of a file, or else the home's own.
func (f *predictFlags) findMapping() (mappings.Choice, error) {
	switch {
	case f.plain:
		return mappings.Choice{Mapping: &table.Mapping{File: f.patients}}, nil
	case f.namesMapping():
		m, err := table.ReadMapping(f.patients)
		return mappings.Choice{Mapping: m, Name: mappings.NameOf("", f.patients)}, err
	}
	return datacmd.FindChoice(&datacmd.CheckFlags{Home: f.home, Data: f.patients, Table: f.mapping})
}

const stdinSource = "standard input"

func (f *predictFlags) loadRows(ctx context.Context, a *cli.App, m *table.Mapping) ([]byte, error) {
	if f.patients != cli.StdinName {
		return m.Load(ctx)
	}

	m.File = stdinSource
	data, err := table.LoadFrom(a.Stdin)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", stdinSource, err)
	}
	return data, nil
}

// chooseMapping refuses to choose between two units. Otherwise a file is read as `data add` would, and standard input as it is.
func (f *predictFlags) chooseMapping(e mappings.Export) (mappings.Choice, error) {
	var last mappings.Last
	if !f.plain && f.mapping == "" && !f.namesMapping() {
		last = tables.LastImport(f.home)
		last.Home = f.home
		converted, path, err := last.Conversions(e)
		if err != nil {
			return mappings.Choice{}, err
		}
		if converted != nil {
			command := "hospital-node predict " + words.Shell(f.patients) + f.typed
			return mappings.Choice{}, fmt.Errorf("the mapping %s converts %s, and a file does not show its units. If the rows are written "+
				"like the export:\n  %s --mapping %s\nIf they have the dictionary's names, units and levels:\n  %[3]s --plain",
				path, words.And(converted), command, words.Shell(path))
		}
	}

	if f.patients == cli.StdinName && f.mapping == "" {
		// A client often asks about a patient with average values, who must not be taken for a row of means.
		return mappings.Choice{Mapping: &table.Mapping{File: stdinSource, Encoding: f.encoding, Totals: "keep"}}, nil
	}
	return last.Choose(e)
}

// namesRead returns the names that a mapping may define for some inputs: those of their variables, and those in the variables' expressions.
func namesRead(d *table.Dictionary, inputs []string) []string {
	names := []string{}
	for _, v := range d.Only(inputs).Variables {
		names = append(names, v.Name)
		if v.Value != nil {
			names = append(names, v.Value.Names()...)
		}
	}
	return names
}
