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
	if f.mapping != "" && (f.patients == cli.StdinName || f.namesMapping()) {
		return nil, nil, errors.New("--mapping needs the name of a file with rows, and neither - nor a second mapping")
	}

	last := tables.LastImport(f.home)
	if f.patients == cli.StdinName {
		return f.loadFromStdin(a, last)
	}

	found, err := f.findMapping()
	if err != nil {
		return nil, nil, err
	}
	found.Mapping.Lenient = true
	data, err := found.Mapping.Load(ctx)
	if err != nil {
		return nil, nil, err
	}

	export := mappings.Export{Found: found, Rows: data, Encoding: f.encoding, Needed: namesRead(d, inputs), Dictionary: d.Only(inputs)}
	choice, err := last.Choose(export)
	if ambiguous, is := errors.AsType[*mappings.AmbiguousError](err); is {
		return nil, nil, fmt.Errorf("%w. %s", err, f.describeReadings(ambiguous.Path, nil))
	}
	if err != nil {
		return nil, nil, err
	}
	if choice.Warning != "" {
		f.mappingWarning = "Check the units and codes: " + choice.Warning + "."
		if u := choice.Unclear; u != nil {
			f.hasUnclearUnits = true
			f.mappingWarning += fmt.Sprintf(" That proves nothing about the unit of %s, which the mapping converts, so the column replaced "+
				"marks every prediction. %s", words.And(u.Variables), f.describeReadings(u.Path, u.Lacks))
		}
		a.Warnf("%s", f.mappingWarning)
	}
	if choice.Text != nil || choice.Name != "" {
		a.Progressf("%s", choice.Describe())
	}

	choice.Mapping.Lenient = true
	return choice.Mapping, data, nil
}

// describeReadings gives the commands that read the new patients without a mapping, and with one that needs the headers which they lack.
func (f *predictFlags) describeReadings(mapping string, lacks []string) string {
	condition := "If it is written like the export"
	if len(lacks) > 0 {
		condition = fmt.Sprintf("If it is in the export's units, restore the %s %s, and then",
			words.Plural(len(lacks), "header"), words.And(lacks))
	}
	return fmt.Sprintf("If the file is in the dictionary's units:\n  hospital-node predict -%s < %s\n"+
		"%s:\n  hospital-node predict %[2]s%[1]s --mapping %[4]s", f.typed, words.Shell(f.patients), condition, words.Shell(mapping))
}

func (f *predictFlags) namesMapping() bool {
	return strings.EqualFold(filepath.Ext(f.patients), ".toml")
}

// findMapping returns the mapping that is named by the flag or in place of a file, or else the home's own.
func (f *predictFlags) findMapping() (mappings.Choice, error) {
	if !f.namesMapping() {
		return datacmd.FindChoice(&datacmd.CheckFlags{Home: f.home, Data: f.patients, Table: f.mapping})
	}
	m, err := table.ReadMapping(f.patients)
	return mappings.Choice{Mapping: m, Name: mappings.NameOf("", f.patients)}, err
}

// loadFromStdin reads patients whose columns have the dictionary's names and units, whatever the home's own table has.
func (f *predictFlags) loadFromStdin(a *cli.App, last mappings.Last) (*table.Mapping, []byte, error) {
	data, err := table.LoadFrom(a.Stdin)
	if err != nil {
		return nil, nil, fmt.Errorf("standard input: %w", err)
	}
	if own := last.Mapping; own != nil && len(own.Column)+len(own.Recode) > 0 {
		a.Progressf("Standard input is read without the home's mapping, so it needs the dictionary's names, units and levels.")
	}

	// A client often asks about a patient with average values, who must not be taken for a row of means.
	return &table.Mapping{File: "standard input", Encoding: f.encoding, Lenient: true, Totals: "keep"}, data, nil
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
