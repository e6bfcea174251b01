package analysis

import (
	"context"

	"consilium/model/table"
)

// accuracyAlone trains on one hospital's patients, and returns the accuracy of the chosen network on its test patients.
func (n network) accuracyAlone(ctx context.Context, usable *table.Table) (share float64, ok bool) {
	n.exact = true // nothing is revealed, so few patients may train many weights

	state := State{}
	for n.phase(state) <= phaseStep {
		s := n.Step(state)
		var err error
		if state, err = s.Apply(state, s.Local(usable)); err != nil || ctx.Err() != nil {
			return 0, false
		}
	}

	if state["weights"] != nil {
		state = state.with("weights", n.chosen(state)...)
	}
	return n.accuracy(state, usable)
}

func (n network) accuracy(state State, usable *table.Table) (share float64, ok bool) {
	if state["weights"] == nil {
		return 0, false
	}

	_, test := n.split(usable)
	share, ok = n.metrics(state, n.evaluate(state, test))[metricAccuracy]
	return share, ok
}

// classifies reports whether the network has an accuracy.
func (n network) classifies() bool { return !n.linear && n.time == nil }
