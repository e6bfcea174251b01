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
func (n network) progress(state State) (progress, bool) {
	if state["weights"] == nil || n.onShares && state.scalar("trained") == 0 {
		return progress{}, false
	}

	p := progress{
		bestRound:    int(n.chosenRecord(state).round),
		stoppedEarly: state["stopped"] != nil,
		refused:      n.refusal(state) != "",
		done:         n.phase(state) == phaseDone,
		best:         n.fittedModel(n.fitted(state, n.chosen(state))),
	}
	if p.done && !p.refused {
		p.auc = n.Result(state).Glance["auc"]
	}
	if n.test > 0 {
		p.metrics = n.metricNames()
	}
	for _, r := range roundRecords(state) {
		p.points = append(p.points, n.describeRound(state, r))
	}
	if !slices.Equal(n.chosen(state), state["weights"]) {
		p.last = n.fittedModel(n.fitted(state, state["weights"]))
	}

	return p, true
}

// nextRound returns the round of training that the next sum completes, or 0 if that sum is no gradient.
func (n network) nextRound(state State) int {
	if n.phase(state) != phaseStep {
		return 0
	}
	return int(state.scalar("round"))
}

// hasTrained reports whether at least one round is complete.
func (n network) hasTrained(state State) bool { return state.scalar("trained") != 0 }

// evaluateHere evaluates the latest weights on one hospital's test patients. It reports false without weights or a test set.
func (n network) evaluateHere(state State, usable *table.Table) (curve.Point, bool) {
	if state["weights"] == nil || n.test == 0 {
		return curve.Point{}, false
	}

	train, test := n.split(usable)
	return n.describeRound(state, roundRecord{
		round: state.scalar("round") - 1, examples: float64(train.Rows), hospitals: 1, evaluation: n.evaluate(state, test),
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
func storedCurve(state State) []float64 {
	if state["curve"] != nil {
		return state["curve"]
	}
	return append([]float64{state.scalar("round") - 1, state.scalar("trained"), 0}, make([]float64, evalLength)...)
}

func roundRecords(state State) (all []roundRecord) {
	for r := range slices.Chunk(storedCurve(state), recordLength) {
		all = append(all, roundRecord{r[0], r[1], r[2], r[3:]})
	}
	return all
}

// withNextRound appends the record of the model after a round.
func withNextRound(state State, round, examples, hospitals float64) State {
	records := slices.Concat(storedCurve(state), []float64{round, examples, hospitals}, make([]float64, evalLength))
	return state.with("curve", records...).with("round", round+1).with("trained", examples)
}

// chosenRecord returns the record of the best round, or of the latest if no metric chooses.
func (n network) chosenRecord(state State) roundRecord {
	all := roundRecords(state)
	if best := state["best round"]; best != nil {
		return all[int(best[0]-all[0].round)]
	}
	return all[len(all)-1]
}

func (n network) describeRound(state State, r roundRecord) curve.Point {
	return curve.Point{
		Round: int(r.round), Examples: int(r.examples), Hospitals: int(r.hospitals),
		Tested: int(r.evaluation[evalPatients]), Metrics: n.metrics(state, r.evaluation),
	}
}

// isEvaluated reports whether the current weights have been evaluated.
func (n network) isEvaluated(state State) bool {
	return state["evaluated"] != nil && state.scalar("evaluated") == state.scalar("round")
}

// takeEvaluation records the evaluation of the current weights, and keeps them if they are the best so far.
func (n network) takeEvaluation(state State, sums []float64) (State, error) {
	if len(sums) == 0 {
		return state, nil
	}
	if err := checkCounts([]float64{sums[evalPatients], sums[evalDenominator]}); err != nil {
		return nil, err
	}

	records := slices.Clone(storedCurve(state))
	copy(records[len(records)-evalLength:], sums)
	state = state.with("curve", records...).with("evaluated", state.scalar("round"))

	value, measured := n.metrics(state, sums)[n.rule.Metric]
	if !measured {
		return state, nil
	}
	search := curve.SearchOf(state["search"])
	if n.rule.Judge(&search, int(state.scalar("round"))-1, value, int(sums[evalPatients])) {
		state = state.with("best round", float64(search.Round)).with("best weights", state["weights"]...)
	}
	return state.with("search", search.Numbers()...), nil
}
