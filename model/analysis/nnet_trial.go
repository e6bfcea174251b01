package analysis

import (
	"context"

	"consilium/model/table"
)

// rightAlone trains on one hospital's patients, and returns the accuracy of the chosen network on its test patients.
func (n network) rightAlone(ctx context.Context, usable *table.Table) (share float64, ok bool) {
	n.exact = true // nothing is revealed, so few patients may train many weights

	known := State{}
	for n.phase(known) <= phaseStep {
		s := n.Step(known)
		var err error
		if known, err = s.Apply(known, s.Local(usable)); err != nil || ctx.Err() != nil {
			return 0, false
		}
	}

	if known["weights"] != nil {
		known = known.with("weights", n.chosen(known)...)
	}
	return n.right(known, usable)
}

func (n network) right(known State, usable *table.Table) (share float64, ok bool) {
	if known["weights"] == nil {
		return 0, false
	}

	_, test := n.split(usable)
	share, ok = n.metrics(known, n.evaluate(known, test))[metricAccuracy]
	return share, ok
}

// classifies reports whether the network has an accuracy.
func (n network) classifies() bool { return !n.linear && n.time == nil }
