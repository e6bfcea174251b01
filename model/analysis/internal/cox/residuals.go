package cox

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
)

// cumulativeHazard holds, at each event time of a cohort, the cumulative hazard and the cumulative hazard times the mean of the
// columns in the risk set.
type cumulativeHazard struct {
	time   []float64
	hazard []float64
	drift  [][]float64
}

func newCumulativeHazard(columns int) *cumulativeHazard {
	return &cumulativeHazard{hazard: []float64{0}, drift: [][]float64{make([]float64, columns)}}
}

// add appends a later event time.
func (c *cumulativeHazard) add(time, hazard float64, drift []float64) {
	last := len(c.time)
	next := slices.Clone(c.drift[last])
	for j, x := range drift {
		next[j] += x
	}
	c.time = append(c.time, time)
	c.hazard = append(c.hazard, c.hazard[last]+hazard)
	c.drift = append(c.drift, next)
}

// subtractCompensator subtracts from a score the compensator over (from, to] of a patient with the columns x and the given relative risk.
func (c *cumulativeHazard) subtractCompensator(score []float64, risk float64, x []float64, from, to float64) {
	first, last := c.upTo(from), c.upTo(to)
	hazard := c.hazard[last] - c.hazard[first]
	for j := range score {
		score[j] -= risk * (x[j]*hazard - (c.drift[last][j] - c.drift[first][j]))
	}
}

// upTo returns the number of event times up to and including a time, which is its index in hazard and drift.
func (c *cumulativeHazard) upTo(time float64) int {
	at, found := slices.BinarySearch(c.time, time)
	if found {
		at++
	}
	return at
}

// scoreResiduals returns each patient's contribution to the score of the partial likelihood, through the event and through the time
// at risk (Lin, Wei 1989, Journal of the American Statistical Association 84, 1074).
func (c cohort) scoreResiduals(weights []float64) [][]float64 {
	k := len(weights)
	relative := c.scores(weights)
	days := c.hazards(relative)
	all := newCumulativeHazard(k)
	weighted := newCumulativeHazard(k) // weighted by the censoring curve
	for _, d := range slices.Backward(days) {
		all.add(d.time, d.hazard, d.drift)
		if c.other != nil {
			weighted.add(d.time, d.hazard*c.censoring(d.time), num.Multiple(c.censoring(d.time), d.drift))
		}
	}

	scores := make([][]float64, len(c.x))
	next := 0
	for i, x := range c.x {
		// The residual is δ·(x − x̄) − risk·∫(x − x̄(t)) dΛ(t) over the time at risk, with the event indicator δ, the risk set's mean
		// x̄ and the cumulative hazard Λ. Without delayed entry that time begins at −1, before any event at time 0.
		score := make([]float64, k)
		risk := math.Exp(relative[i])
		from := -1.
		if c.from != nil {
			from = c.from[i]
		}

		all.subtractCompensator(score, risk, x, from, c.time[i])
		if c.other != nil && c.other[i] {
			weighted.subtractCompensator(score, risk/c.censoring(c.time[i]), x, c.time[i], math.Inf(1))
		}
		if c.died[i] {
			for days[next].time > c.time[i] {
				next++
			}
			d := days[next]
			for j := range score { // with Efron's correction for ties
				score[j] += x[j] - d.mean[j] + risk*(x[j]*d.escapedHazard-d.escapedDrift[j])
			}
		}
		scores[i] = num.Multiple(c.weight[i], score)
	}

	return scores
}

// eventTime is a day with events.
type eventTime struct {
	time   float64
	hazard float64
	drift  []float64 // hazard times the mean of the columns
	mean   []float64 // of the columns, the same for each who dies
	// By Efron's method, patients with an event on this day are exposed to only a part of its hazard and drift. These are the parts
	// that they escape.
	escapedHazard float64
	escapedDrift  []float64
}

// hazards returns the event times, the latest first.
func (c cohort) hazards(scores []float64) (days []eventTime) {
	k := len(c.x[0])
	mean := make([]float64, k)
	deaths := 0.
	for d := range c.deaths(scores) {
		if len(days) == 0 || days[len(days)-1].time != d.time {
			next := eventTime{time: d.time, drift: make([]float64, k), mean: make([]float64, k), escapedDrift: make([]float64, k)}
			days = append(days, next)
			deaths = 0
		}
		day := &days[len(days)-1]
		hazard := d.weight / d.risk()
		deaths++
		day.hazard += hazard
		day.escapedHazard += d.share * hazard
		for j, m := range d.mean(mean) {
			day.drift[j] += hazard * m
			day.escapedDrift[j] += d.share * hazard * m
			day.mean[j] += (m - day.mean[j]) / deaths
		}
	}

	return days
}
