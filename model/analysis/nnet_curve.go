package analysis

import (
	"slices"

	"consilium/internal/curve"
	"consilium/model/fitted"
	"consilium/model/table"
)

// Evaluation describes a network after a number of rounds. Round 0 is the untrained network.
type Evaluation struct {
	Round int

	// Metrics were measured on Tested test patients. They are empty where the network has not been evaluated.
	Metrics map[string]float64
	Tested  int

	// Examples and Hospitals were in the sum that led to this network. They are 0 in round 0.
	Examples  int
	Hospitals int
}

// Training is the progress of one nnet question.
type Training struct {
	Question int // its index
	Title    string
	Metrics  []string     // their names; none without test patients
	Curve    []Evaluation // by ascending round; the last is that of the latest network
	Rounds   int          // planned

	Best         string // the metric that chooses the model; "" keeps the last
	Least        bool   // smaller values of it are better
	Patience     int    // rounds without a better value that end the training; 0: no early stopping
	BestRound    int    // of Model
	StoppedEarly bool

	refused, done bool
	auc           Number // of Model, once the network is done; else 0

	Model *fitted.Model // nil if a model file cannot hold a term, such as a spline
	Last  *fitted.Model // nil if that is Model
}

// Trainings returns the networks that have weights so far. It may be called after any round, so that a study that is stopped keeps
// its models.
func (t Together) Trainings(known Known) (all []Training) {
	for i, q := range t {
		n, own := q.network, t.Of(known, i)
		if n == nil || own["weights"] == nil || n.onShares && own.one("trained") == 0 {
			continue
		}
		model := func(weights []float64) *fitted.Model {
			a := Answer{Model: n.fittedModel(n.fitted(own, weights)), Rows: &Rows{Used: int(own.one("rows"))}}
			return q.finish(a, int(own.one("strata"))).Model
		}

		training := Training{
			Question: i, Title: q.Title, Rounds: n.rounds,
			Best: n.rule.Metric, Least: n.rule.Least, Patience: n.rule.Patience,
			BestRound: int(n.chosenRecord(own).round), StoppedEarly: own["stopped"] != nil,
			Model: model(n.chosen(own)),
		}
		training.refused, training.done = n.refusal(own) != "", n.phase(own) == phaseDone
		if training.done && !training.refused {
			training.auc = n.Answer(own)[0].Glance["auc"]
		}
		if n.test > 0 {
			training.Metrics = n.metricNames()
		}
		for _, r := range roundRecords(own) {
			training.Curve = append(training.Curve, n.describeRound(own, r))
		}
		if !slices.Equal(n.chosen(own), own["weights"]) {
			training.Last = model(own["weights"])
		}
		all = append(all, training)
	}
	return all
}

// Report returns the part of a training's report that all hospitals share. It reports false before the first round, and for a
// network that is refused, whose models must not be used.
func (t Training) Report() (curve.Report, bool) {
	r := curve.Report{Title: t.Title, Question: t.Question + 1, Chosen: t.BestRound}
	r.Metrics, r.Rounds = append([]string{}, t.Metrics...), t.Rounds
	r.Rule = curve.Rule{Metric: t.Best, Least: t.Least, Patience: t.Patience}
	for _, e := range t.Curve {
		r.Points = append(r.Points, e.Point())
	}

	switch {
	case t.done && t.StoppedEarly:
		r.End = curve.Early
	case t.done:
		r.End = curve.Finished
	}
	if t.auc > 0 {
		r.Final = map[string]float64{"auc": float64(t.auc)}
	}
	return r, r.Round() > 0 && !t.refused
}

// Point returns the evaluation as a point of a learning curve.
func (e Evaluation) Point() curve.Point {
	return curve.Point{Round: e.Round, Metrics: e.Metrics, Tested: e.Tested, Examples: e.Examples, Hospitals: e.Hospitals}
}

// TrainingRound returns the number of the round of training that the next sum completes, or 0 if no network takes a step in it.
func (t Together) TrainingRound(known Known) (round int) {
	for i, q := range t {
		if q.network == nil {
			continue
		}
		if own := t.Of(known, i); q.network.phase(own) == phaseStep {
			round = max(round, int(own.one("round")))
		}
	}
	return round
}

// EvaluateHere evaluates the latest weights of each network on this hospital's own test patients, by the index of its question.
// The figures are for the hospital's own people, and never leave it.
func (t Together) EvaluateHere(known Known, rows *table.Table) map[int]Evaluation {
	all := map[int]Evaluation{}
	for i, q := range t {
		n, own := q.network, t.Of(known, i)
		if n == nil || own["weights"] == nil || n.test == 0 {
			continue
		}

		train, test := n.split(q.usable(q.brought(rows)))
		all[i] = n.describeRound(own, roundRecord{
			round: own.one("round") - 1, examples: float64(train.Rows), hospitals: 1, evaluation: n.evaluate(own, test),
		})
	}
	return all
}

// roundRecord is a point of the learning curve, as it is stored under "curve".
type roundRecord struct {
	round, examples, hospitals float64
	evaluation                 []float64 // zeros until the model of this round is evaluated
}

const recordLength = 3 + evalLength

// storedCurve returns the flat records. Before the first step, and in a study that release 0.2.0 began, it makes one for the
// current weights.
func storedCurve(known Known) []float64 {
	if known["curve"] != nil {
		return known["curve"]
	}
	return append([]float64{known.one("round") - 1, known.one("trained"), 0}, make([]float64, evalLength)...)
}

func roundRecords(known Known) (all []roundRecord) {
	for r := range slices.Chunk(storedCurve(known), recordLength) {
		all = append(all, roundRecord{r[0], r[1], r[2], r[3:]})
	}
	return all
}

// withNextRound appends the record of the model after a round.
func withNextRound(known Known, round, examples, hospitals float64) Known {
	records := slices.Concat(storedCurve(known), []float64{round, examples, hospitals}, make([]float64, evalLength))
	return known.with("curve", records...).with("round", round+1).with("trained", examples)
}

// chosenRecord returns the record of the best round, or of the latest if no metric chooses.
func (n network) chosenRecord(known Known) roundRecord {
	all := roundRecords(known)
	if best := known["best round"]; best != nil {
		return all[int(best[0]-all[0].round)]
	}
	return all[len(all)-1]
}

func (n network) describeRound(known Known, r roundRecord) Evaluation {
	return Evaluation{
		Round: int(r.round), Examples: int(r.examples), Hospitals: int(r.hospitals),
		Tested: int(r.evaluation[evalPatients]), Metrics: n.metrics(known, r.evaluation),
	}
}

// isEvaluated reports whether the current weights have been evaluated.
func (n network) isEvaluated(known Known) bool {
	return known["evaluated"] != nil && known.one("evaluated") == known.one("round")
}

// takeEvaluation records the evaluation of the current weights, and keeps them if they are the best so far.
func (n network) takeEvaluation(known Known, sums []float64) (Known, error) {
	if len(sums) == 0 {
		return known, nil
	}
	if err := counts([]float64{sums[evalPatients], sums[evalDenominator]}); err != nil {
		return nil, err
	}

	records := slices.Clone(storedCurve(known))
	copy(records[len(records)-evalLength:], sums)
	known = known.with("curve", records...).with("evaluated", known.one("round"))

	value, measured := n.metrics(known, sums)[n.rule.Metric]
	if !measured {
		return known, nil
	}
	search := curve.SearchOf(known["search"])
	if n.rule.Judge(&search, int(known.one("round"))-1, value, int(sums[evalPatients])) {
		known = known.with("best round", float64(search.Round)).with("best weights", known["weights"]...)
	}
	return known.with("search", search.Numbers()...), nil
}
