package modelcmd

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/model"
	"consilium/testnet/poster"
)

// New returns the command `model`.
func New(a *cli.App) *cobra.Command {
	return a.Group("model", "Export a fitted model, or approximate an activation function", newModelExport(a), newActivation(a))
}

type activationFlags struct {
	poster.ActivationOptions
	interval string
}

func newActivation(a *cli.App) *cobra.Command {
	f := &activationFlags{}
	cmd := &cobra.Command{
		Use:   "activation",
		Short: "Approximate an activation function by a polynomial",
		Long: "On secret shares an activation function must be a polynomial. This command fits one and prints its\n" +
			"error and cost. The coefficients are in powers of x/B, where B is the larger end of the interval, so\n" +
			"that they survive fixed-point rounding; a task takes them as `interval` and `coefficients` in\n" +
			"[model].\n\n" +
			"The methods are taylor (at 0), interpolation (at the Chebyshev nodes), chebyshev (the truncated\n" +
			"series), least-squares, and minimax (by the Remez algorithm).",
		Example: "  hospital-node model activation --function sigmoid --interval -8,8 --degree 7\n" +
			"  hospital-node model activation --function relu --method least-squares --interval -4,4 --degree 6 --out relu",
		Args: cli.NoArgs,
		RunE: a.Reports(func(*cobra.Command, []string) (any, error) { return findActivation(a, f) }),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.Function, "function", "sigmoid", strings.Join(model.CurveNames(), ", "))
	flags.StringVar(&f.Method, "method", "minimax", strings.Join(model.ApproximationMethods(), ", "))
	flags.StringVar(&f.interval, "interval", "-8,8", "lower and upper end, separated by a comma")
	flags.IntVar(&f.Degree, "degree", 7, fmt.Sprintf("of the polynomial, 1 to %d", model.MaxDegree))
	flags.IntVar(&f.Parties, "parties", 3, "number of parties, for the cost on shares")
	flags.IntVar(&f.Threshold, "threshold", 1, "privacy threshold t of the sharing")
	flags.IntVar(&f.Values, "values", 1, "values evaluated in parallel: a layer's units times the rows")
	flags.StringVar(&f.Out, "out", "", "folder for report.json, the curves and the error (SVG and PNG)")
	return cmd
}

func findActivation(a *cli.App, f *activationFlags) (any, error) {
	if err := f.readInterval(); err != nil {
		return nil, cli.BadInput(err)
	}
	r, err := poster.Activation(f.ActivationOptions)
	if err == nil {
		a.Printf("%s", r.Text())
	}
	return r, err
}

func (f *activationFlags) readInterval() error {
	low, high, found := strings.Cut(f.interval, ",")
	var errLow, errHigh error
	f.Low, errLow = strconv.ParseFloat(strings.TrimSpace(low), 64)
	f.High, errHigh = strconv.ParseFloat(strings.TrimSpace(high), 64)
	if !found || errLow != nil || errHigh != nil {
		return fmt.Errorf("--interval %q: give two numbers separated by a comma, such as -8,8", f.interval)
	}
	return nil
}
