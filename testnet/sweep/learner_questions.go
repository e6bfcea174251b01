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

const (
	aucMetric         = "auc"
	concordanceMetric = "concordance"
)

// Questions is the Learner of statistical questions. If some are networks, it scores the first.
type Questions struct {
	LiftsRules bool // the hospitals have lifted the disclosure rules, so a refusal does not suggest that

	works   []rounds.StudyWork // of each member
	ask     analysis.Together
	tables  []*table.Table
	network int             // its index among the questions, or −1
	scores  map[int]*Scores // by round of training
}

// NewQuestions returns the Learner of the work that the members' nodes would do.
func NewQuestions(works []rounds.StudyWork) *Questions {
	q := &Questions{works: works, scores: map[int]*Scores{}}
	for _, w := range works {
		_, rows := rounds.NetworkInput(w)
		q.tables = append(q.tables, rows)
	}

	ask, _ := rounds.NetworkInput(works[0])
	q.ask = ask.Cached(q.tables...) // anew, since runs that overlap would evict each other's gradients
	q.network = slices.IndexFunc(ask, func(one *analysis.Question) bool { return analysis.Together{one}.Weights() > 0 })
	return q
}

// Work returns a hospital's part in the questions.
func (q *Questions) Work(p protocol.Party) rounds.StudyWork {
	w := q.works[max(p, 1)-1]
	if exact, is := w.(rounds.Questions); is {
		return rounds.Questions{Ask: q.ask, Rows: exact.Rows, Self: p, Hospitals: exact.Hospitals, Helpers: exact.Helpers}
	}
	return w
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
	if q.ask.IsAdaptive() {
		return q.scoreAsIfLeftOut(known)
	}

	scores := q.score(known)
	if scores == nil {
		return nil
	}

	// The state of a finished training may hold the best weights in place of the latest, so the first scores of a round stay.
	if q.scores[scores.Round] == nil {
		q.scores[scores.Round] = scores
	}
	return q.scores[scores.Round]
}

// score pools the evaluations of the latest model at all hospitals, and returns nil if there are none.
func (q *Questions) score(known analysis.Known) *Scores {
	scores := &Scores{}
	for _, rows := range q.tables {
		e, ok := q.ask.EvaluateHere(known, rows)[q.network]
		if !ok { // the network has no weights yet, or holds back no patients
			return nil
		}
		scores.Round = e.Round
		scores.add(finite(e.Metrics), e.Tested)
	}
	return scores.pool()
}

// scoreAsIfLeftOut scores the latest weights of a network with adaptive = TRUE on all patients, and returns nil if there are no weights.
func (q *Questions) scoreAsIfLeftOut(known analysis.Known) *Scores {
	scores := &Scores{}
	for _, rows := range q.tables {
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
	if q.ask.IsAdaptive() { // the last sum has recalibrated the model, so it is that of no round
		return q.scoreAsIfLeftOut(known).withRanking(q.ask.EvaluatePooled(known, q.tables...)[q.network]), nil
	}

	for _, training := range q.ask.Trainings(known) {
		if report, trained := training.Report(); trained && training.Question == q.network {
			return q.scores[report.Chosen].withRanking(q.ask.EvaluatePooled(known, q.tables...)[q.network]), nil
		}
	}
	return nil, nil
}

// Baselines trains the network on all tables, and on each alone.
func (q *Questions) Baselines(ctx context.Context) (*Baselines, error) {
	if q.network < 0 {
		return nil, nil
	}
	withPatients := slices.DeleteFunc(slices.Clone(q.tables), func(t *table.Table) bool { return t.Rows == 0 }) // a helper need not be last
	found, err := reference.CompareNetwork(ctx, q.ask[q.network:q.network+1], withPatients)
	if found == nil || err != nil {
		return nil, err
	}

	b := &Baselines{Pooled: finite(found.Pooled.Metrics)}
	for _, alone := range found.Alone {
		b.Alone = append(b.Alone, finite(alone.Metrics))
	}
	return b, nil
}

// withRanking returns a copy of the scores with the AUC or the concordance of the pooled patients, which are no means. s may be nil.
func (s *Scores) withRanking(pooled curve.Point) *Scores {
	if s == nil {
		return nil
	}

	more := *s
	more.All = maps.Clone(s.All)
	for name, value := range finite(pooled.Metrics) {
		if name == aucMetric || name == concordanceMetric {
			more.All[name] = value
		}
	}
	return &more
}

// Close does nothing.
func (*Questions) Close() {}
