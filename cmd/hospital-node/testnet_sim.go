package main

import (
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"consilium/protocol/scheme"
	"consilium/testnet"
)

func newSim(a *app) *cobra.Command {
	f := &testnet.Simulation{}
	cmd := &cobra.Command{
		Use:   "sim",
		Short: "Simulate the protocol with random faults",
		Long: "Runs the protocol's state machine in simulated time with seeded delays, losses, crashes and\n" +
			"restarts. It checks that all hospitals that finish hold the exact sum over the same set, and that no\n" +
			"run hangs. With the default --crypto, a seed always gives the same run.",
		Example: "  hospital-node sim --hospitals 4 --tolerate-dropouts 1 --random-faults 0.3 --runs 1000\n" +
			"  hospital-node sim --hospitals 7 --fault kill:3@1:open --fault pause:5@1:deal+1",
		Args: noArgs,
		RunE: a.reports(func(cmd *cobra.Command, _ []string) (any, error) {
			if !cmd.Flags().Changed("tolerate-dropouts") {
				f.Dropouts = max(0, scheme.MostDropouts(f.Scheme, f.Hospitals, f.Liars))
			}
			report, err := f.Run(cmd.Context(), a.statusf, a.logger())
			if report != nil {
				a.printf("%s", report.Text())
			}
			return report, err
		}),
	}
	flags := cmd.Flags()
	flags.IntVar(&f.Hospitals, "hospitals", 4, "number of hospitals")
	flags.IntVar(&f.Values, "values", 8, "values in an update")
	flags.StringVar(&f.Scheme, "scheme", "shamir", "aggregation scheme: shamir, masked, paillier or auto")
	flags.IntVar(&f.Modulus, "modulus", 64, "ring of scheme masked, 32 or 64 bits")
	flags.StringVar(&f.Sliced, "sliced", "auto", "slice the rounds of scheme masked: true, false, or auto (where it is cheaper)")
	flags.Lookup("sliced").NoOptDefVal = "true"
	flags.IntVar(&f.Liars, "tolerate-liars", 0, "how many hospitals may be Byzantine")
	flags.IntVar(&f.Dropouts, "tolerate-dropouts", 0, "how many further hospitals may be offline (default: as many as possible)")
	flags.IntVar(&f.Colluders, "colluders", 0,
		"privacy threshold; 0 is the largest, and a lower one lets scheme shamir pack")
	flags.StringArrayVar(&f.Faults, "fault", nil, "KIND:NUMBER@ROUND[:PHASE][+N], for N rounds or a time such as 90s; rounds count from 1; repeatable")
	flags.StringArrayVar(&f.Drops, "drop", nil, "NUMBER@ROUND[:PHASE][+N]: short for --fault kill:…; repeatable")
	flags.Float64Var(&f.RandomFaults, "random-faults", 0,
		"probability that a hospital suffers a random fault; every message is also lost with a fifth of it (6 % at 0.3)")
	flags.Uint64Var(&f.Seed, "seed", 1, "seed of the first run")
	flags.IntVar(&f.Runs, "runs", 100, "number of runs, with consecutive seeds")
	flags.BoolVar(&f.Adaptive, "adaptive", false, "let an adaptive adversary delay messages during the first virtual minute")
	flags.StringVar(&f.Crypto, "crypto", "fast", "fast (deterministic stand-ins of the same size) or real")
	return cmd
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
