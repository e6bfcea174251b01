package main

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/protocol"
	"consilium/protocol/scheme"
	"consilium/testnet/sim"
)

// The short help of sim consists of these three parts.
const (
	simIntroduction = "With --away, or with a MANIFEST, runs a sweep: it simulates a training in which each hospital is\n" +
		"offline for a fraction of the time, for several rates and seeds, and reports the model's quality and\n" +
		"the study's duration (docs/dropouts.md).\n\n" +
		"Otherwise, tests the protocol in simulated time with seeded delays, losses, crashes and restarts."

	simExamples = "  hospital-node sim --away 0,0.1,0.3 --hospitals 8 --runs 5 --out sweep\n" +
		"  hospital-node sim patients.csv --outcome died --model mlp --split died:0.3 --away 0,0.3 --out paper\n" +
		"  hospital-node sim --away 0.2 --hospitals 8 --scheme shamir,paillier --tolerate-dropouts 1,3 --runs 5"

	simCommonFlags = "away outage runs hospitals scheme tolerate-dropouts outcome model program ask exact out"
)

func newSim(a *cli.App) *cobra.Command {
	f := &sim.Settings{}
	d := &design{}
	cmd := &cobra.Command{
		Use:   "sim [MANIFEST | TABLE...]",
		Short: "Simulate what dropouts cost a training, or test the protocol with random faults",
		Long: simIntroduction + "\n\n" +
			"A sweep's study is described by the flags of `demo`, and has the thresholds of a real federation.\n" +
			"--mode virtual runs it on real nodes.\n\n" +
			"A test of the protocol checks that all hospitals that finish hold the exact sum over the same set, and\n" +
			"that no run hangs. With the default --crypto, a seed always gives the same run. A test also takes\n" +
			"--hospitals, --scheme, --hybrid, --tolerate-dropouts, --drop, --fault, --seed and --runs. By default it\n" +
			"has 100 runs under shamir, and tolerates as many dropouts as possible.",
		Example: simExamples + "\n" +
			"  hospital-node sim examples/one-away.toml\n" +
			"  hospital-node sim patients.csv --outcome died --drop 2@train3+10\n" +
			"  hospital-node sim --hospitals 4 --tolerate-dropouts 1 --random-faults 0.3 --runs 1000\n" +
			"  hospital-node sim --hospitals 7 --fault kill:3@1:open --fault pause:5@1:deal+1",
		Args: cobra.ArbitraryArgs,
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			switch {
			case d.given("away") || d.scriptsTraining(args):
				r, err := simulateStudy(a, cmd, d, args)
				return r, d.adviseOnFolders(err)
			case len(args) > 0:
				return simulateManifest(a, cmd, d, args)
			}
			return testProtocol(a, cmd, d, f)
		}),
	}

	d.bind(cmd, sweepCommand)
	cmd.Flag("scheme").Usage += "; " + listUsage
	cmd.Flag("tolerate-dropouts").Usage += "; " + listUsage
	cmd.Flag("mode").Usage = "sim, or virtual for real nodes in virtual time (default sim)"

	flags := cmd.Flags()
	flags.IntVar(&f.Values, "values", 8, "values in an update")
	flags.IntVar(&f.Modulus, "modulus", 64, "ring of scheme masked, 32 or 64 bits")
	flags.StringVar(&f.Sliced, "sliced", "auto", "slice the rounds of scheme masked: true, false, or auto (where it is cheaper)")
	flags.Lookup("sliced").NoOptDefVal = "true"
	flags.IntVar(&f.Liars, "tolerate-liars", 0, "how many hospitals may be Byzantine")
	flags.IntVar(&f.Colluders, "colluders", 0,
		"privacy threshold; 0 is the largest, and a lower one lets scheme shamir pack")
	flags.Float64Var(&f.RandomFaults, "random-faults", 0,
		"probability that a hospital suffers a random fault; every message is also lost with a fifth of that probability (6 % at 0.3)")
	flags.BoolVar(&f.Adaptive, "adaptive", false, "let an adaptive adversary delay messages during the first virtual minute")
	flags.StringVar(&f.Crypto, "crypto", "fast", "fast (deterministic stand-ins of the same size) or real")
	setShortHelp(cmd, simIntroduction, simExamples, simCommonFlags)
	return cmd
}

// testProtocol completes f from the flags that a test shares with a sweep, and runs it.
func testProtocol(a *cli.App, cmd *cobra.Command, d *design, f *sim.Settings) (any, error) {
	shared := strings.Fields("hospitals scheme hybrid tolerate-dropouts drop fault seed runs exact")
	isForSweeps := func(flag *pflag.Flag) bool { return d.hasRow(flag) && !slices.Contains(shared, flag.Name) }
	misplaced := refuseFlags(cmd, isForSweeps, "only applies to a sweep: add --away, such as --away 0.1")
	if err := cmp.Or(refuseRateAsDrop(d.drops), misplaced, d.readLists()); err != nil {
		return nil, err
	}
	for _, warning := range repeatedListFlags(cmd.Flags()) {
		a.Warnf("%s", warning)
	}

	for name, value := range map[string]string{"hospitals": "4", "scheme": protocol.SchemeShamir, "runs": "100"} {
		if !d.given(name) {
			_ = cmd.Flags().Set(name, value) // it is valid
		}
	}
	f.Hospitals = d.hospitals
	f.Scheme = d.keys.Scheme
	f.Hybrid = d.keys.Hybrid
	f.Dropouts = *cmp.Or(d.dropouts, new(max(0, scheme.MostDropouts(f.Scheme, f.Hospitals, f.Liars))))
	f.Drops = d.drops
	f.Faults = d.faults
	f.Seed = d.seed
	f.Runs = d.sweep.runs

	report, err := f.Run(cmd.Context(), a.Statusf, a.Logger())
	if report != nil {
		a.Printf("%s", report.Text())
	}
	return report, err
}
