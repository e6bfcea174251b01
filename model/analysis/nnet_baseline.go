package analysis

import (
	"context"
	"slices"

	"consilium/model/analysis/internal/nnet"
	"consilium/model/curve"
	"consilium/model/table"
)

// Baseline returns the same questions for a training in the clear, with which a study is compared. Their networks keep their test patients,
// but obey no disclosure rule and are never simplified, so that one hospital's table suffices. Never reveal their sums.
func (t Together) Baseline() Together {
	all := slices.Clone(t)
	for i, q := range t {
		if q.network() != nil {
			all[i] = q.withNetwork(q.network().Baseline())
		}
	}
	return all
}

// AloneStarts returns the first question's Baseline once for each start that [Together.TrainAlone] tries on these patients.
func (t Together) AloneStarts(rows *table.Table) (starts []Together) {
	for _, n := range t[0].network().AloneStarts(t[0].usable(rows).Rows) {
		starts = append(starts, Together{t[0].withNetwork(n)})
	}
	return starts
}

func (q *Question) withNetwork(n nnet.Network) *Question {
	own, spec := *q, *q.spec
	spec.Method = &n
	own.spec = &spec
	return &own
}

func (q *Question) isBaseline() bool { return q.network() != nil && q.network().IsBaseline }

// TrainAlone trains the first question's network on one hospital's patients, for [Together.EvaluatePooled] of the Baseline. It returns
// nil if the training fails.
func (t Together) TrainAlone(ctx context.Context, rows *table.Table) Known {
	state := t[0].network().TrainAlone(ctx, t[0].usable(rows))
	if p, isTrained := t[0].network().Baseline().Progress(state); !isTrained || p.Refused {
		return nil
	}
	return t.With(Known{}, 0, Known(state))
}

// EvaluateInTheClear fits the first question's network, which has adaptive = TRUE, to some tables without noise. It evaluates that on all
// their patients, each as if left out, and on those of other tables. It returns the zero value if the fit fails, or ctx ends.
func (t Together) EvaluateInTheClear(ctx context.Context, learned, others []*table.Table) curve.Point {
	point, _ := t[0].network().EvaluateInTheClear(ctx, t[0].usableOfEach(learned), t[0].usableOfEach(others))
	return point
}

func (q *Question) usableOfEach(tables []*table.Table) (usable []*table.Table) {
	for _, rows := range tables {
		usable = append(usable, q.usable(rows))
	}
	return usable
}

// ScoreAlone trains the first network that classifies or has adaptive = TRUE on this hospital's patients alone. It evaluates that on the
// hospital's test patients, or on all as if left out. It reports false if there is no such network, or its training fails.
func (t Together) ScoreAlone(ctx context.Context, rows *table.Table) (scored curve.Scored, ok bool) {
	if i := slices.IndexFunc(t, (*Question).hasBaseline); i >= 0 {
		scored = t[i].network().ScoreAlone(ctx, t[i].usable(rows))
		scored.Question = i + 1
	}
	return scored, len(scored.Metrics) > 0
}

// ScoreChosen is ScoreAlone for the network that all hospitals have trained.
func (t Together) ScoreChosen(known Known, rows *table.Table) curve.Scored {
	i := slices.IndexFunc(t, (*Question).hasBaseline)
	if i < 0 {
		return curve.Scored{}
	}

	own := t.parts(known)[i]
	q := t[i].given(own)
	return q.network().ScoreChosen(own, q.usable(q.contributed(rows)))
}

func (q *Question) hasBaseline() bool {
	n := q.network()
	return n != nil && (n.Classifies() || n.Adaptive != nil) && !n.OnShares
}
