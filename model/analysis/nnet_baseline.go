package analysis

import (
	"context"
	"slices"

	"consilium/model/table"
)

// Baseline returns the same questions for a training in the clear, with which a study is compared. Their networks keep their test patients,
// but obey no disclosure rule and are never simplified, so that one hospital's table suffices. Never reveal their sums.
func (t Together) Baseline() Together {
	all := slices.Clone(t)
	for i, q := range t {
		if q.network() == nil {
			continue
		}

		own, spec := *q, *q.spec
		spec.Method = new(q.network().Baseline())
		own.spec = &spec
		all[i] = &own
	}
	return all
}

func (q *Question) isBaseline() bool { return q.network() != nil && q.network().IsBaseline }

// RightAlone returns the final accuracy that the network would have if it were trained on this hospital's patients alone.
func (t Together) RightAlone(ctx context.Context, rows *table.Table) (share float64, ok bool) {
	for _, q := range t {
		if n := q.network(); n != nil && n.Classifies() && !n.OnShares {
			return n.AccuracyAlone(ctx, q.usable(rows))
		}
	}
	return 0, false
}
