package analysis

import (
	"slices"

	"consilium/internal/curve"
	"consilium/model/fitted"
	"consilium/model/table"
)

// progress is a training as far as it has come.
type progress struct {
	metrics                     []string // their names; none without test patients
	points                      []curve.Point
	bestRound                   int
	stoppedEarly, refused, done bool
	auc                         Number // of the best model, once the training is done; else 0
	best                        *fitted.Model
	last                        *fitted.Model // nil if it is the best
}

// progress reports false until the network has weights.
func (n network) progress(known State) (progress, bool) {
	if known["weights"] == nil || n.onShares && known.one("trained") == 0 {
		return progress{}, false
	}

	p := progress{
		bestRound:    int(n.chosenRecord(known).round),
		stoppedEarly: known["stopped"] != nil,
		refused:      n.refusal(known) != "",
		done:         n.phase(known) == phaseDone,
		best:         n.fittedModel(n.fitted(known, n.chosen(known))),
	}
	if p.done && !p.refused {
		p.auc = n.Result(known).Glance["auc"]
	}
	if n.test > 0 {
		p.metrics = n.metricNames()
	}
	for _, r := range roundRecords(known) {
		p.points = append(p.points, n.describeRound(known, r))
	}
	if !slices.Equal(n.chosen(known), known["weights"]) {
		p.last = n.fittedModel(n.fitted(known, known["weights"]))
	}

	return p, true
}

// nextRound returns the round of training that the next sum completes, or 0 if that sum is no gradient.
func (n network) nextRound(known State) int {
	if n.phase(known) != phaseStep {
		return 0
	}
	return int(known.one("round"))
}

// hasTrained reports whether at least one round is complete.
func (n network) hasTrained(known State) bool { return known.one("trained") != 0 }

// evaluateHere evaluates the latest weights on one hospital's test patients. It reports false without weights or a test set.
func (n network) evaluateHere(known State, usable *table.Table) (curve.Point, bool) {
	if known["weights"] == nil || n.test == 0 {
		return curve.Point{}, false
	}

	train, test := n.split(usable)
	return n.describeRound(known, roundRecord{
		round: known.one("round") - 1, examples: float64(train.Rows), hospitals: 1, evaluation: n.evaluate(known, test),
	}), true
}

// roundRecord is a point of the learning curve, as it is stored under "curve".
type roundRecord struct {
	round, examples, hospitals float64
	evaluation                 []float64 // zeros until the model of this round is evaluated
}

const recordLength = 3 + evalLength

// storedCurve returns the flat records. Before the first step, and in a study that release 0.2.0 began, it makes one for the
// current weights.
func storedCurve(known State) []float64 {
	if known["curve"] != nil {
		return known["curve"]
	}
	return append([]float64{known.one("round") - 1, known.one("trained"), 0}, make([]float64, evalLength)...)
}

func roundRecords(known State) (all []roundRecord) {
	for r := range slices.Chunk(storedCurve(known), recordLength) {
		all = append(all, roundRecord{r[0], r[1], r[2], r[3:]})
	}
	return all
}

// withNextRound appends the record of the model after a round.
func withNextRound(known State, round, examples, hospitals float64) State {
	records := slices.Concat(storedCurve(known), []float64{round, examples, hospitals}, make([]float64, evalLength))
	return known.with("curve", records...).with("round", round+1).with("trained", examples)
}

// chosenRecord returns the record of the best round, or of the latest if no metric chooses.
func (n network) chosenRecord(known State) roundRecord {
	all := roundRecords(known)
	if best := known["best round"]; best != nil {
		return all[int(best[0]-all[0].round)]
	}
	return all[len(all)-1]
}

func (n network) describeRound(known State, r roundRecord) curve.Point {
	return curve.Point{
		Round: int(r.round), Examples: int(r.examples), Hospitals: int(r.hospitals),
		Tested: int(r.evaluation[evalPatients]), Metrics: n.metrics(known, r.evaluation),
	}
}

// isEvaluated reports whether the current weights have been evaluated.
func (n network) isEvaluated(known State) bool {
	return known["evaluated"] != nil && known.one("evaluated") == known.one("round")
}

// takeEvaluation records the evaluation of the current weights, and keeps them if they are the best so far.
func (n network) takeEvaluation(known State, sums []float64) (State, error) {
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
