package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/testnet/poster"
	"consilium/testnet/rig"
)

type reproduceFlags struct {
	poster.Options
	name string
}

const reproduceLong = `Repeats one of the experiments that docs/design/poster.md describes:

  table1, table2    linear regression on diabetes442 at three nodes, first alone and then with Paillier-encrypted gradients
  xor               a network whose weights stay encrypted under a threshold key throughout its training
  figure2, figure3  polynomial approximations of the sigmoid that diverge on Pima, and a clipped one on shares that does not (slow)
  garbled           a private prediction by a garbled circuit, compared with secret sharing
  reference1        a key-recovery attack on the encryption of the poster's first reference
  all               all of the above, collected in report.html in --out
  noise             accuracy under differential privacy, beside FLamby's (docs/reference/private-studies.md); not from the poster`

func newReproduce(a *cli.App) *cobra.Command {
	f := &reproduceFlags{}
	cmd := &cobra.Command{
		Use:   "reproduce " + strings.Join(poster.Names(), "|"),
		Short: "Run an experiment of the poster, and print its figures beside ours",
		Long:  reproduceLong,
		Example: `  hospital-node reproduce table1 --data data/diabetes442 --as-published
  hospital-node reproduce table2 --data data/diabetes442 --eta 0.005 --iterations 30
  hospital-node reproduce xor --quick
  hospital-node reproduce all --data data --out poster`,
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			if len(args) != 1 {
				return nil, cli.BadInput(fmt.Errorf("name one of the experiments %s", strings.Join(poster.Names(), ", ")))
			}
			f.name = args[0]
			if err := f.check(a, cmd.Flags().Changed); err != nil {
				return nil, cli.BadInput(err)
			}
			return runReproduce(cmd.Context(), a, f)
		}),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.Data, "data", "", "folder with diabetes442.csv or pima.csv, or the folder above it")
	flags.StringVar(&f.Out, "out", "", "folder for the report, the tables and the figures")
	flags.IntVar(
		&f.Bits,
		"bits",
		rig.TestKeyBits,
		"length of the Paillier key; below 2048 it is a published, insecure one; xor defaults to 3072",
	)
	flags.Float64Var(&f.Eta, "eta", 0, "learning rate, instead of the table's")
	flags.IntVar(
		&f.Iterations,
		"iterations",
		0,
		"iterations of each part in the tables, or of the training in xor and the figures",
	)
	flags.Uint64Var(
		&f.Seed,
		"seed",
		1,
		"seed of the initial weights, the figures' test rows, and the keys in reference1",
	)
	flags.BoolVar(&f.AsPublished, "as-published", false, "count hospital 1 twice, as the authors' code did")
	flags.BoolVar(&f.Quick, "quick", false, "a smoke test: short trainings and, without --bits, the shortest test key")
	return cmd
}

// check refuses flags that make no sense, and says which have no effect on the experiment.
func (f *reproduceFlags) check(a *cli.App, given func(string) bool) error {
	switch table := strings.HasPrefix(f.name, "table"); {
	case table && given("eta") != given("iterations"):
		return errors.New("--eta and --iterations must be given together, since they select one column of a table")
	case given("iterations") && f.Iterations < 1:
		return fmt.Errorf("--iterations %d: there must be at least 1 iteration", f.Iterations)
	case given("bits") && f.Bits < 1:
		return fmt.Errorf("--bits %d: a key must have at least 512 bits", f.Bits)
	case !given("bits"):
		// 0 lets each experiment choose its own length, which the flag's default would override.
		f.Bits = 0
	}
	for _, flag := range []string{"as-published", "bits", "data", "eta", "iterations", "seed"} {
		if given(flag) && slices.Contains(poster.Names(), f.name) && !poster.Takes(f.name, flag) {
			a.Progressf("--%s does not apply to %s", flag, f.name)
		}
	}
	return nil
}

func runReproduce(ctx context.Context, a *cli.App, f *reproduceFlags) (any, error) {
	f.Logger = a.Logger()
	f.Tell = a.Progressf
	report, text, err := poster.Run(ctx, f.name, f.Options)
	a.Printf("%s", text)
	return report, err
}
