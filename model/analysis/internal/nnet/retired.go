package nnet

import (
	"fmt"

	"consilium/model/analysis/internal/rcall"
	"consilium/model/table"
)

// A retired value of an option trains no network any longer. It is still read, because a stored study has to yield its result, and the
// patients with whom later studies are compared.
type retired struct{ value, replacement, gain string }

var (
	retiredLBFGS = retired{"lbfgs", carriedLBFGSName, "which keeps its curvature while a hospital is away"}
	retiredMean  = retired{table.ImputeMean, table.ImputeTypical, "which reveals less about the patients with a missing value"}
)

// choose is [rcall.Options.Choice] for an option that also has a retired value, which no error offers.
func (n *Network) choose(o *rcall.Options, option, otherwise string, old retired, allowed ...string) string {
	if v, ok := o.Value(option); !ok || v.Text != old.value || v.Args != nil {
		return o.Choice(option, otherwise, allowed...)
	}
	n.Retired = fmt.Errorf("nnet no longer trains with %s = %q: write %[1]s = %[3]q, %[4]s", option, old.value, old.replacement, old.gain)
	return old.value
}

// retireFalse refuses a call that turns a safeguard off.
func (n *Network) retireFalse(option string) {
	n.Retired = fmt.Errorf("nnet no longer trains with %s = FALSE: leave it out, since a new study gets %[1]s = TRUE", option)
}
