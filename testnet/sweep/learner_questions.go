package sweep

import (
	"context"
	"maps"
	"slices"

	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/table"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/testnet/reference"
)

const aucMetric = "auc"

// Questions is the Learner of statistical questions. If some are networks, it scores the first.
type Questions struct {
	// With differential privacy, one of these is set.
	Noisy   *analysis.Noisy
	Private *analysis.PrivateNetwork

	ask      analysis.Together
	tables   []*table.Table
	heldBack []*table.Table  // see HoldBack
	exact    *Questions      // likewise; nil if there is none
	network  int             // its index among the questions, or −1
	scores   map[int]*Scores // by round of training
}

// NewQuestions returns the Learner of questions about these hospitals' tables.
func NewQuestions(ask analysis.Together, tables []*table.Table) *Questions {
	q := &Questions{ask: ask.Cached(tables...), tables: tables, network: -1, scores: map[int]*Scores{}}
	for i := range ask {
		if q.network < 0 && ask[i:i+1].Weights() > 0 {
			q.network = i
		}
	}
	return q
}

// HoldBack takes the test patients out of the tables, and scores on them a network with adaptive = TRUE, which trains on all that it gets.
// exact, which may be nil, is the same network without noise, and gives the baselines.
func (q *Questions) HoldBack(exact analysis.Together) {
	if exact != nil {
		q.exact = NewQuestions(exact, q.tables)
	}
	q.tables, q.heldBack = reference.Split(q.tables)
}

// Work returns a hospital's part in the questions.
func (q *Questions) Work(p protocol.Party) rounds.Work {
	rows := q.tables[max(p, 1)-1]
	switch {
	case q.Private != nil:
		return rounds.PrivateNetwork{Network: q.Private, Rows: rows}
	case q.Noisy != nil:
		return rounds.NoisyQuestions{Ask: q.Noisy, Rows: rows, Hospitals: len(q.tables)}
	}
	return rounds.Questions{Ask: q.ask, Rows: rows, Self: p, Hospitals: len(q.tables)}
}

// Observe scores the latest network, and remembers the scores in case the study keeps it.
func (q *Questions) Observe(state []byte) *Scores {
	var known analysis.Known
	if known.UnmarshalBinary(state) != nil {
		return nil // Result reports it
	}
	if q.network < 0 {
		return nil
	}
	if q.heldBack != nil {
		return q.scoreHeldBack(known)
	}

	scores := q.score(func(rows *table.Table) (curve.Point, bool) {
		e, ok := q.ask.EvaluateHere(known, rows)[q.network]
		return e, ok
	})
	if scores == nil {
		return nil
	}

	// The state of a finished training may hold the best weights in place of the latest, so the first scores of a round stay.
	if q.scores[scores.Round] == nil {
		q.scores[scores.Round] = scores
	}
	return q.scores[scores.Round]
}

// score pools the evaluations of a model at all hospitals, and returns nil if there are none.
func (q *Questions) score(evaluate func(*table.Table) (curve.Point, bool)) *Scores {
	scores := &Scores{}
	for _, rows := range q.tables {
		e, ok := evaluate(rows)
		if !ok { // the network has no weights yet, or holds back no patients
			return nil
		}
		scores.Round = e.Round
		scores.add(finite(e.Metrics), e.Tested)
	}
	return scores.pool()
}

// scoreHeldBack scores the latest weights on the patients of HoldBack, and returns nil if there are no weights.
func (q *Questions) scoreHeldBack(known analysis.Known) *Scores {
	scores := &Scores{}
	for _, rows := range q.heldBack {
		e := q.ask.EvaluatePooled(known, rows)[q.network]
		delete(e.Metrics, aucMetric) // only means can be pooled
		delete(e.Metrics, "r.squared")
		scores.Round = max(scores.Round, e.Round)
		scores.add(finite(e.Metrics), e.Tested)
	}

	if slices.Max(scores.Tested) == 0 {
		return nil
	}
	return scores.pool()
}

// Result returns the scores of the round that the hospitals have chosen.
func (q *Questions) Result(state []byte) (*Scores, error) {
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return nil, err
	}
	if q.heldBack != nil { // the last sum has recalibrated the model, so it is that of no round
		return q.scoreHeldBack(known).withAUC(q.ask.EvaluatePooled(known, q.heldBack...)[q.network]), nil
	}

	for _, training := range q.ask.Trainings(known) {
		if report, trained := training.Report(); trained && training.Question == q.network {
			return q.scores[report.Chosen].withAUC(q.ask.EvaluatePooled(known, q.tables...)[q.network]), nil
		}
	}
	return nil, nil
}

// Baselines trains the network on all tables, and on each alone. Each training chooses its model on its own test patients.
// The noise of a private network is sized for the federation, so its baselines are those of the exact one, if it has one.
func (q *Questions) Baselines(ctx context.Context) (*Baselines, error) {
	if q.exact != nil {
		return q.exact.Baselines(ctx)
	}
	if q.network < 0 || q.Private != nil {
		return nil, nil
	}

	network := q.ask[q.network : q.network+1].Baseline()
	b := &Baselines{Pooled: q.scoreBaseline(network, reference.Train(ctx, network, q.tables...))}
	for _, rows := range q.tables {
		b.Alone = append(b.Alone, q.scoreBaseline(network, network.TrainAlone(ctx, rows)))
	}
	return b, ctx.Err()
}

// scoreBaseline scores the chosen model of a training in the clear at all hospitals. It returns nil if the training has failed.
func (q *Questions) scoreBaseline(network analysis.Together, known analysis.Known) Metrics {
	scores := q.score(func(rows *table.Table) (curve.Point, bool) {
		e, ok := network.EvaluateChosen(known, rows)[0]
		return e, ok
	})
	if scores == nil {
		return nil
	}
	return scores.withAUC(network.EvaluatePooled(known, q.tables...)[0]).All
}

// withAUC returns a copy of the scores with the AUC of the pooled test patients, if they have one. s may be nil.
func (s *Scores) withAUC(pooled curve.Point) *Scores {
	auc, isMeasured := pooled.Metrics[aucMetric]
	if s == nil || !isMeasured {
		return s
	}
	more := *s
	more.All = maps.Clone(s.All)
	more.All[aucMetric] = auc
	return &more
}

// Close does nothing.
func (*Questions) Close() {}
