package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/node/study"
	"consilium/testnet"
)

// This file is the part of sim that runs sweeps.

// scriptsTraining reports whether the command line has a study and its faults, which make a sweep without drawn absences.
func (d *design) scriptsTraining(args []string) bool {
	isTyped := func(name string) bool {
		return d.given(name) && d.flags.Lookup(name).Annotations[cli.EnvAnnotation] == nil
	}
	hasStudy := len(args) > 0 && !isManifest(args) || slices.ContainsFunc(strings.Fields("outcome model ask program study task"), isTyped)
	return hasStudy && d.given("drop", "fault")
}

func isManifest(args []string) bool {
	return len(args) == 1 && strings.EqualFold(filepath.Ext(args[0]), ".toml")
}

// simulateStudy runs the sweep that the flags describe.
func simulateStudy(a *cli.App, sim *cobra.Command, d *design, tables []string) (any, error) {
	isForTests := func(flag *pflag.Flag) bool { return !d.hasRow(flag) }
	if err := refuseFlags(sim, isForTests, "does not apply to a sweep: leave it out, or leave out --away"); err != nil {
		return nil, err
	}

	if !d.given("away") {
		_ = sim.Flags().Set("away", "0") // it is valid
	}
	return d.rehearse(sim.Context(), a, tables)
}

// simulateManifest runs the sweep of a manifest.
func simulateManifest(a *cli.App, sim *cobra.Command, d *design, args []string) (any, error) {
	if !isManifest(args) {
		return nil, cli.BadInput(fmt.Errorf("sim takes no argument %q, only one manifest in a .toml file: to sweep a study on tables, "+
			"add --away, such as --away 0.1, or --drop", strings.Join(args, " ")))
	}
	describesStudy := func(flag *pflag.Flag) bool {
		return !slices.Contains([]string{"out", "shard", "mode", "exact"}, flag.Name)
	}
	if err := refuseFlags(sim, describesStudy, "does not apply to a manifest: set it there (docs/reference/manifest.md)"); err != nil {
		return nil, err
	}
	var keys testnet.Manifest
	if _, _ = toml.DecodeFile(args[0], &keys); d.exact && keys.Study.Privacy != nil { // the sweep reports a faulty file
		return nil, cli.BadInput(study.ErrExactWithNoise)
	}

	f := &testnetFlags{manifest: args[0], mode: cmp.Or(d.demo.Mode, testnet.Sim), out: d.out, shard: d.sweep.shard, timeout: testnetTimeout}
	return runTestnet(sim.Context(), a, f, sim.Flags().Changed)
}

// refuseFlags returns an error if a matching flag of the command itself was typed. A variable of the environment may be meant for
// another command, and is passed over.
func refuseFlags(cmd *cobra.Command, matches func(*pflag.Flag) bool, why string) (err error) {
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		if err == nil && cmd.InheritedFlags().Lookup(flag.Name) == nil && flag.Annotations[cli.EnvAnnotation] == nil && matches(flag) {
			err = cli.BadInput(fmt.Errorf("--%s %s", flag.Name, why))
		}
	})
	return err
}
