package analysis

import (
	"context"
	"strconv"

	"consilium/model/table"
)

// Right is how many of this hospital's patients who are held back the network judges rightly now: a share in
// [0, 1]. It is for the hospital's own people, and never leaves it. Of several networks it is the first whose
// outcome is a category; false where there is none, or nobody is held back, or nothing is learned yet.
func (t Together) Right(known Known, rows *table.Table) (share float64, ok bool) {
	for i, q := range t {
		if n := q.network; n != nil && n.classifies() {
			return n.right(known.part(strconv.Itoa(i)), q.usable(rows))
		}
	}
	return 0, false
}

// RightAlone is what Right would be in the end if the network learned from this hospital's patients only.
func (t Together) RightAlone(ctx context.Context, rows *table.Table) (share float64, ok bool) {
	for _, q := range t {
		n := q.network
		if n == nil || !n.classifies() || n.onShares {
			continue
		}

		alone := *n
		alone.exact = true // nothing is revealed, so few patients may train many weights
		known, usable := Known{}, q.usable(rows)
		for alone.phase(known) <= phaseStep {
			var err error
			if known, err = alone.Take(known, alone.Add(known, usable)); err != nil || ctx.Err() != nil {
				return 0, false
			}
		}
		if known["weights"] != nil {
			known = known.with("weights", n.chosen(known)...)
		}
		return n.right(known, usable)
	}
	return 0, false
}

func (n network) right(known Known, usable *table.Table) (share float64, ok bool) {
	if known["weights"] == nil {
		return 0, false
	}

	_, test := n.split(usable)
	share, ok = n.metrics(known, n.evaluate(known, test))[metricAccuracy]
	return share, ok
}

// classifies reports whether the network has an accuracy.
func (n network) classifies() bool { return !n.linear && n.time == nil }
