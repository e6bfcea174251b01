package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/node/study"
	"consilium/testnet/rehearsal"
)

// commandSet is a set of the commands that make a study of their flags.
type commandSet int

const (
	inDemo  commandSet = 1 << iota
	inSweep            // sim, and demo with --away
	inUp
	inPropose
)

// of returns why a command refuses the flag, or "".
func (e excuses) of(command *traits) string {
	for commands, reason := range e {
		if commands&command.column != 0 {
			return reason
		}
	}
	return ""
}

// rows returns the rows of all groups.
func (d *design) rows() (all []flagRow) {
	for _, group := range d.flagTable() {
		all = append(all, group.rows...)
	}
	return all
}

// bind gives cmd all flags of the table. Those that it is excused from are hidden, and exist only to be refused with their reason.
func (d *design) bind(cmd *cobra.Command, command *traits) {
	d.traits = command
	d.path = cmd.CommandPath
	d.flags = cmd.Flags()
	d.seed = rehearsal.DefaultSeed
	d.testFraction = study.DefaultTestFraction

	for _, row := range d.rows() {
		d.define(row)
		d.flags.Lookup(row.name).Hidden = row.excused.of(command) != "" || row.unlisted&command.column != 0
		if !d.readsEnvironment(row.name) {
			_ = d.flags.SetAnnotation(row.name, cli.TypedOnlyAnnotation, []string{}) // it exists
		}
	}
	d.flags.Lookup("complete").NoOptDefVal = study.AllComplete
	if !d.isProposed {
		recordListFlags(d.flags)
	}
	cmd.SetUsageFunc(d.printUsage)
}

// define adds a flag, whose default is the present value of its variable.
func (d *design) define(row flagRow) {
	switch v := row.variable.(type) {
	case *string:
		d.flags.StringVar(v, row.name, *v, row.usage)
	case *bool:
		d.flags.BoolVar(v, row.name, *v, row.usage)
	case *int:
		d.flags.IntVar(v, row.name, *v, row.usage)
	case *uint64:
		d.flags.Uint64Var(v, row.name, *v, row.usage)
	case *float64:
		d.flags.Float64Var(v, row.name, *v, row.usage)
	case *[]string:
		if v == &d.complete || v == &d.inputs || v == &d.without || v == &d.keys.Helpers { // names have no commas, so commas may separate them
			d.flags.StringSliceVar(v, row.name, nil, row.usage)
		} else {
			d.flags.StringArrayVar(v, row.name, nil, row.usage)
		}
	default:
		d.flags.Var(v.(pflag.Value), row.name, row.usage)
	}
}

// given reports whether any of the flags was set.
func (d *design) given(names ...string) bool { return slices.ContainsFunc(names, d.flags.Changed) }

// hasRow reports whether a flag is one of the table, as opposed to a command's own.
func (d *design) hasRow(flag *pflag.Flag) bool {
	return slices.ContainsFunc(d.rows(), func(row flagRow) bool { return row.name == flag.Name })
}

// helpColumns is the width for which the descriptions of commands are written.
const helpColumns = 104

// printUsage prints the usage of a command, with its flags in their groups.
func (d *design) printUsage(cmd *cobra.Command) error {
	w := cmd.OutOrStderr()
	printGroup := func(title string, flags *pflag.FlagSet) {
		if flags.HasAvailableFlags() {
			fmt.Fprintf(w, "\n%s:\n%s", title, flags.FlagUsagesWrapped(helpColumns))
		}
	}

	fmt.Fprintf(w, "Usage:\n  %s\n\nExamples:\n%s\n", cmd.UseLine(), cmd.Example)
	for _, group := range d.flagTable() {
		var flags pflag.FlagSet
		for _, row := range group.rows {
			flags.AddFlag(cmd.Flag(row.name))
		}
		printGroup(group.title, &flags)
	}

	var own pflag.FlagSet
	cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if !d.hasRow(flag) && flag.Name != "help" {
			own.AddFlag(flag)
		}
	})
	printGroup(cmp.Or(d.ownFlags, "Other flags"), &own)
	printGroup("Global Flags", cmd.InheritedFlags())
	return nil
}
