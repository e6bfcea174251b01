package sweep

import (
	"context"

	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/testnet/internal/reference"
)

// Questions is the Learner of statistical questions. If some are networks, it scores the first.
type Questions struct {
	// With differential privacy, one of these is set.
	Noisy   *analysis.Noisy
	Private *analysis.PrivateNetwork

	ask     analysis.Together
	tables  []*table.Table
	network int             // its index among the questions, or −1
	scores  map[int]*Scores // by round of training
}

// NewQuestions returns the Learner of questions about these hospitals' tables.
func NewQuestions(ask analysis.Together, tables []*table.Table) *Questions {
	q := &Questions{ask: ask, tables: tables, network: -1, scores: map[int]*Scores{}}
	for i := range ask {
		if q.network < 0 && ask[i:i+1].Weights() > 0 {
			q.network = i
		}
	}
	return q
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
	return q.observe(known)
}

func (q *Questions) observe(known analysis.Known) *Scores {
	if q.network < 0 {
		return nil
	}

	scores := &Scores{}
	trained := false
	for _, rows := range q.tables {
		e, evaluated := q.ask.EvaluateHere(known, rows)[q.network]
		scores.add(finite(e.Metrics), e.Tested)
		if evaluated {
			scores.Round = e.Round
			trained = true
		}
	}
	if !trained {
		return nil
	}

	// The state of a finished training may hold the best weights in place of the latest, so the first scores of a round stay.
	if q.scores[scores.Round] == nil {
		q.scores[scores.Round] = scores.pool()
	}
	return q.scores[scores.Round]
}

// Result returns the scores of the round that the hospitals have chosen.
func (q *Questions) Result(state []byte) (*Scores, error) {
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return nil, err
	}
	return q.chosen(known), nil
}

func (q *Questions) chosen(known analysis.Known) *Scores {
	for _, training := range q.ask.Trainings(known) {
		if report, trained := training.Report(); trained && training.Question == q.network {
			return q.scores[report.Chosen]
		}
	}
	return nil
}

// Baselines trains the network on all tables, and on each alone. Each training chooses its model on its own test patients.
// A private network has none, since its noise is sized for the federation.
func (q *Questions) Baselines(ctx context.Context) (*Baselines, error) {
	if q.network < 0 || q.Private != nil {
		return nil, nil
	}

	b := &Baselines{Pooled: q.trainOn(ctx, q.tables...)}
	for _, rows := range q.tables {
		b.Alone = append(b.Alone, q.trainOn(ctx, rows))
	}
	return b, ctx.Err()
}

// trainOn trains the network in the clear, and returns nil if that fails.
func (q *Questions) trainOn(ctx context.Context, tables ...*table.Table) Metrics {
	alone := NewQuestions(q.ask[q.network:q.network+1], q.tables)
	known := reference.Standardise(alone.ask, tables...)
	for known != nil && ctx.Err() == nil {
		alone.observe(known)
		if alone.ask.Next(known) == 0 {
			break
		}
		known = reference.TakeSum(alone.ask, known, tables...)
	}

	if scores := alone.chosen(known); known != nil && scores != nil {
		return scores.All
	}
	return nil
}

// Close does nothing.
func (*Questions) Close() {}
