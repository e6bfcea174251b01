package analysis

import (
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/nnet"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/model/privacy"
	"consilium/model/table"
)

// Training is the progress of one nnet question. The points of its curve have no metrics where the network has not been evaluated. From
// revision = 2 on only the finished network has them, as noisy estimates from the training patients.
type Training struct {
	Question int // its index
	Title    string
	Metrics  []string      // their names; none without test patients
	Curve    []curve.Point // by ascending round; the last is that of the latest network
	Rounds   int           // planned

	Best         string // the metric that chooses the model; "" keeps the last
	Least        bool   // smaller values of it are better
	Patience     int    // rounds without a better value that end the training; 0: no early stopping
	BestRound    int    // of Model
	StoppedEarly bool

	fullest   bool               // see curve.Rule
	progress  nnet.Progress      // has the rest of the report
	guarantee *privacy.Guarantee // nil without noise

	Model *fitted.Model // nil if a model file cannot hold a term, such as a spline
	Last  *fitted.Model // nil if that is Model
	Other *fitted.Model // the second model that is kept after a dropout, or nil: see [Context.Fullest]
}

// Trainings returns the networks that have weights so far. It may be called after any round, so that a study that is stopped keeps
// its models.
func (t Together) Trainings(known Known) (all []Training) {
	for i, own := range t.parts(known) {
		q := t[i].given(own)
		n := q.network()
		if n == nil {
			continue
		}
		p, ok := n.Progress(own)
		if !ok {
			continue
		}

		guarantee := nnet.GuaranteeOf(own)
		finish := func(m *fitted.Model) *fitted.Model {
			rows := &Rows{Used: int(own.Scalar(engine.KeyRows)), Patients: int(own.Scalar(keyPatients))}
			return q.finish(Answer{Model: m, Rows: rows, Privacy: guarantee}, int(own.Scalar(engine.KeyStrata))).Model
		}
		rule := n.Resumed(own).Rule
		all = append(all, Training{
			Question: i, Title: q.Title, Metrics: p.Metrics, Curve: p.Points, Rounds: n.Rounds,
			Best: rule.Metric, Least: rule.Least, Patience: rule.Patience, BestRound: p.BestRound, StoppedEarly: p.StoppedEarly,
			Model: finish(p.Best), Last: finish(p.Last), Other: finish(p.Other), fullest: rule.Fullest, progress: p, guarantee: guarantee,
		})
	}

	return all
}

// SelectsModel reports whether a metric chooses the round of any network.
func (t Together) SelectsModel() bool {
	return slices.ContainsFunc(t, func(q *Question) bool { return q.network() != nil && q.network().Rule.Metric != "" })
}

// Report returns the part of a training's report that all hospitals share. It reports false before the first round, and for a
// network that is refused, whose models must not be used.
func (t Training) Report() (curve.Report, bool) {
	p := t.progress
	r := curve.Report{Title: t.Title, Question: t.Question + 1, Chosen: t.BestRound, LastKept: p.LastKept, Choice: p.Choice}
	r.Votes = p.Votes
	r.Unequal = p.Unequal
	r.Metrics = append([]string{}, t.Metrics...)
	r.Estimated = p.Estimated
	r.Privacy = t.guarantee
	r.Rounds = t.Rounds
	r.MaySettle = p.MaySettle
	r.UnlearnedNumbers = p.Unlearned
	r.Rule = curve.Rule{Metric: t.Best, Least: t.Least, Patience: t.Patience, Fullest: t.fullest}
	r.Points = append(r.Points, t.Curve...)

	r.ScoreGroups = p.ScoreGroups
	r.Cutoffs = p.Cutoffs
	r.Flaws = p.Flaws
	for _, flaw := range p.Flaws { // the answer has the details
		r.Warnings = append(r.Warnings, flaw.Summary)
	}
	r.Unjudged = p.Unjudged
	r.Warnings = append(r.Warnings, p.Unjudged...)

	switch {
	case p.Done && t.StoppedEarly:
		r.End = curve.Early
	case p.Done:
		r.End = curve.Finished
	}
	if p.AUC.Estimate > 0 {
		r.Final = map[string]float64{"auc": p.AUC.Estimate}
		r.AUC = []curve.AUC{p.AUC}
	}
	return r, r.Round() > 0 && !p.Refused
}

// TrainingRound returns the number of the round of training that the next sum completes, or 0 if no network takes a step in it.
func (t Together) TrainingRound(known Known) (round int) {
	for i, own := range t.inNextSum(t.parts(known)) {
		if n := t[i].given(own).network(); n != nil {
			round = max(round, n.NextRound(own))
		}
	}
	return round
}

// EvaluateHere evaluates the latest weights of each network on this hospital's own test patients, by the index of its question.
// The figures are for the hospital's own people, and never leave it.
func (t Together) EvaluateHere(known Known, rows *table.Table) map[int]curve.Point {
	all := map[int]curve.Point{}
	for i, own := range t.parts(known) {
		q := t[i].given(own)
		if q.network() == nil {
			continue
		}
		if p, ok := q.network().EvaluateHere(own, q.usable(q.contributed(rows))); ok {
			all[i] = p
		}
	}

	return all
}

// EvaluatePooled evaluates the model that each network has chosen so far, for a person who holds all tables. It takes the test patients
// of them all, or with adaptive = TRUE each patient as if left out. The metrics include the exact "auc" of a binary outcome, and
// "r.squared" of a number.
func (t Together) EvaluatePooled(known Known, tables ...*table.Table) map[int]curve.Point {
	all := map[int]curve.Point{}
	for i, own := range t.parts(known) {
		q := t[i].given(own)
		if q.network() == nil {
			continue
		}

		var usable []*table.Table
		for _, rows := range tables {
			usable = append(usable, q.usable(q.contributed(rows)))
		}
		if p, ok := q.network().EvaluatePooled(own, usable); ok {
			all[i] = p
		}
	}
	return all
}

// EvaluateKept is EvaluateHere for both models of each network that keeps two: see [Training.Other].
func (t Together) EvaluateKept(known Known, rows *table.Table) map[int][]curve.Point {
	all := map[int][]curve.Point{}
	for i, own := range t.parts(known) {
		if q := t[i].given(own); q.network() != nil {
			if points := q.network().EvaluateKept(own, q.usable(q.contributed(rows))); len(points) > 0 {
				all[i] = points
			}
		}
	}
	return all
}

// Right returns the current accuracy, from 0 to 1, of the first classifying network on this hospital's test patients. The figure
// never leaves the hospital. It reports false without such a network, test patients or weights.
func (t Together) Right(known Known, rows *table.Table) (share float64, ok bool) {
	for i, q := range t {
		own := engine.State(t.Of(known, i))
		if n := q.given(own).network(); n != nil && n.Classifies() {
			return n.Accuracy(own, q.usable(rows))
		}
	}
	return 0, false
}

// SharedTraining is a network that is to be trained on secret shares.
type SharedTraining = nnet.SharedTraining

// Trains reports whether the question waits for a training on secret shares.
func (q *Question) Trains(known Known) bool {
	state := engine.State(known)
	return q.network() != nil && state[engine.KeyRows] != nil && q.refused(state) == "" && q.network().AwaitsShares(state)
}

// SharedTraining returns this hospital's part of that training.
func (q *Question) SharedTraining(known Known, rows *table.Table) (SharedTraining, error) {
	return q.network().SharedInput(engine.State(known), q.usable(q.contributed(rows)))
}

// Trained returns the state after the training. weights is nil if the training left the fixed-point range.
func (q *Question) Trained(known Known, weights []float64) Known {
	return Known(q.network().WithTrained(engine.State(known), weights))
}

// trainsOnShares reports whether the question puts patients' rows on secret shares to train a network.
func (q *Question) trainsOnShares() bool { return q.network() != nil && q.network().OnShares }

// network returns the network that the question trains, or nil.
func (q *Question) network() *nnet.Network {
	n, _ := q.spec.Method.(*nnet.Network)
	return n
}
