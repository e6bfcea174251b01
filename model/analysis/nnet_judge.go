package analysis

import (
	"math"
	"slices"

	"consilium/model/internal/neural"
	"consilium/model/ranking"
	"consilium/model/table"
)

// Metrics of a network on its test patients.
const (
	metricLoss        = "loss" // per patient; of a number, half the squared error in units of its spread
	metricAccuracy    = "accuracy"
	metricMSE         = "mse"
	metricConcordance = "concordance" // Harrell's, of pairs within a hospital
)

// metricNames returns the loss, and the metric that suits the outcome.
func (n network) metricNames() []string {
	switch {
	case n.linear:
		return []string{metricLoss, metricMSE}
	case n.time != nil:
		return []string{metricLoss, metricConcordance}
	}
	return []string{metricLoss, metricAccuracy}
}

// An evaluation consists of these sums over the test patients.
const (
	evalPatients    = iota
	evalLoss        // their summed loss
	evalNumerator   // of the second metric: right predictions, squared errors, or concordant pairs
	evalDenominator // patients, or comparable pairs
	evalLength
)

func (n network) evaluationLength() int {
	if n.test == 0 {
		return 0
	}
	return evalLength
}

// evaluate returns the evaluation of the current weights on a hospital's test patients.
func (n network) evaluate(state State, test *table.Table) []float64 {
	if n.test == 0 {
		return nil
	}
	x, outcomes := n.inputs(state, test)
	scores := n.shape.Scores(state["weights"], x)

	sums := []float64{evalPatients: float64(test.Rows), evalDenominator: float64(test.Rows)}
	for i, y := range outcomes {
		switch s := neural.Row(scores, i); {
		case n.linear:
			sums[evalNumerator] += (s[0] - y) * (s[0] - y)
		case n.classes() != nil:
			sums[evalNumerator] += indicator(slices.Index(s, slices.Max(s)) == int(y))
		default:
			sums[evalNumerator] += indicator((s[0] >= 0) == (y == 1))
		}
	}
	if n.time != nil {
		sums[evalNumerator], sums[evalDenominator] = concordantPairs(scores.Data, test.Columns[n.time.Name], outcomes)
	}

	sums[evalLoss] = n.loss(test, outcomes)(scores)
	return sums
}

// concordantPairs counts the pairs in which one patient had the event while the other was still at risk without it, and those of
// them in which the first has the higher score. Equal scores count half.
func concordantPairs(scores, times, events []float64) (concordant, comparable float64) {
	distinct := slices.Compact(slices.Sorted(slices.Values(scores)))
	atRisk := newFenwickTree(len(distinct))
	each := func(group []int, event float64, do func(rank int)) {
		for _, i := range group {
			if events[i] == event {
				rank, _ := slices.BinarySearch(distinct, scores[i])
				do(rank)
			}
		}
	}
	enter := func(rank int) { atRisk.add(rank, 1) }

	for _, group := range neural.ByTime(times) {
		each(group, 0, enter)
		each(group, 1, func(rank int) {
			lower, higher, same := atRisk.against(rank)
			concordant, comparable = concordant+lower+same/2, comparable+lower+higher+same
		})
		each(group, 1, enter)
	}
	return concordant, comparable
}

// metrics returns those that an evaluation defines.
func (n network) metrics(state State, sums []float64) map[string]float64 {
	metrics := map[string]float64{}
	if len(sums) == 0 || sums[evalPatients] <= 0 || sums[evalDenominator] <= 0 {
		return metrics
	}

	second := sums[evalNumerator] / sums[evalDenominator]
	if n.linear {
		scales := n.scales(state)
		unit := scales[len(scales)-1].spread
		second = second * unit * unit
	}
	metrics[metricLoss], metrics[n.metricNames()[1]] = sums[evalLoss]/sums[evalPatients], second
	return metrics
}

// predict returns the chosen model's scores, and the outcomes.
func (n network) predict(state State, test *table.Table) (scores, outcomes []float64) {
	x, outcomes := n.inputs(state, test)
	return n.shape.Scores(n.chosen(state), x).Data, outcomes
}

// testMoments returns the number of test patients, with the sum and the sum of squares of their scores, or of a numeric outcome.
func (n network) testMoments(state State, test *table.Table) []float64 {
	values, outcomes := n.predict(state, test)
	if n.linear {
		values = outcomes
	}
	sums := []float64{float64(test.Rows), 0, 0}
	for _, v := range values {
		sums[1], sums[2] = sums[1]+v, sums[2]+v*v
	}
	return sums
}

// takeMoments stores "tested": the test patients, their right predictions or squared errors, and the two moments. The second
// figure comes from the chosen round's evaluation, because summing it again without one hospital would reveal that hospital's.
func (n network) takeMoments(state State, sum []float64) (State, error) {
	e := n.chosenRecord(state).evaluation
	return state.with("tested", sum[0], e[evalNumerator]*(sum[0]/max(1, e[evalPatients])), sum[1], sum[2]), checkCounts(sum[:1])
}

// ranks returns where the test patients' scores lie.
func (n network) ranks(state State) ranking.Scale {
	tested := state["tested"]
	patients := max(1, tested[0])
	mean := tested[2] / patients
	return ranking.Scale{Middle: mean, Spread: math.Sqrt(max(0, tested[3]/patients-float64(mean*mean))), Open: n.exact}
}

// addTestMetrics adds the figures of the test patients to an answer.
func (n network) addTestMetrics(a *Answer, state State) {
	if !n.hasPlainOutcome() && n.test > 0 {
		e := n.chosenRecord(state).evaluation
		a.Glance["nobs.test"] = Number(e[evalPatients])
		for name, value := range n.metrics(state, e) {
			a.Glance[name] = Number(value)
		}
	}

	tested := state["tested"]
	if tested == nil {
		return
	}
	patients := tested[0]
	a.Glance["nobs.test"] = Number(patients)
	if n.linear {
		scales := n.scales(state)
		unit := scales[len(scales)-1].spread
		a.Glance[metricMSE] = Number(tested[1] / patients * unit * unit)
		a.Glance["r.squared"] = Number(1 - tested[1]/(tested[3]-tested[2]*tested[2]/patients))
		return
	}
	a.Glance[metricAccuracy] = Number(tested[1] / patients)
	addAUCAndCalibration(a, state)
}
