package cox

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
)

// cumulativeHazard is the hazard of a cohort over time. At each day with events it has the sum of the hazard so far, and that of the
// hazard times the mean of the columns among those at risk.
type cumulativeHazard struct {
	time   []float64
	hazard []float64
	drift  [][]float64
}

func newCumulativeHazard(columns int) *cumulativeHazard {
	return &cumulativeHazard{hazard: []float64{0}, drift: [][]float64{make([]float64, columns)}}
}

// add goes on at a later time.
func (c *cumulativeHazard) add(time, hazard float64, drift []float64) {
	last := len(c.time)
	next := slices.Clone(c.drift[last])
	for j, x := range drift {
		next[j] += x
	}
	c.time, c.hazard, c.drift = append(c.time, time), append(c.hazard, c.hazard[last]+hazard), append(c.drift, next)
}

// pass takes from a score what a patient with these columns was expected to add in (from, to], times his risk.
func (c *cumulativeHazard) pass(score []float64, risk float64, x []float64, from, to float64) {
	first, last := c.upTo(from), c.upTo(to)
	hazard := c.hazard[last] - c.hazard[first]
	for j := range score {
		score[j] -= risk * (x[j]*hazard - (c.drift[last][j] - c.drift[first][j]))
	}
}

func (c *cumulativeHazard) upTo(time float64) int {
	at, found := slices.BinarySearch(c.time, time)
	if found {
		at++
	}
	return at
}

// scoreResiduals returns the patients' scores: by how much each moves the derivative of the partial likelihood, by his event and
// while he is at risk (Lin, Wei 1989, Journal of the American Statistical Association 84, 1074).
func (c cohort) scoreResiduals(weights []float64) [][]float64 {
	k, relative := len(weights), c.scores(weights)
	days := c.hazards(relative)
	all, weighted := newCumulativeHazard(k), newCumulativeHazard(k) // weighted by the censoring curve
	for _, d := range slices.Backward(days) {
		all.add(d.time, d.hazard, d.drift)
		if c.other != nil {
			weighted.add(d.time, d.hazard*c.censoring(d.time), num.Multiple(c.censoring(d.time), d.drift))
		}
	}

	scores, next := make([][]float64, len(c.x)), 0
	for i, x := range c.x {
		score, risk, from := make([]float64, k), math.Exp(relative[i]), -1.
		if c.from != nil {
			from = c.from[i]
		}

		all.pass(score, risk, x, from, c.time[i])
		if c.other != nil && c.other[i] {
			weighted.pass(score, risk/c.censoring(c.time[i]), x, c.time[i], math.Inf(1))
		}
		if c.died[i] {
			for days[next].time > c.time[i] {
				next++
			}
			d := days[next]
			for j := range score { // of those who die together some are dead already
				score[j] += x[j] - d.mean[j] + risk*(x[j]*d.less-d.lessDrift[j])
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
	// Patients who have the event on a day are at risk less than others on that day (Efron).
	less      float64
	lessDrift []float64
}

// hazards returns those days, the last one first.
func (c cohort) hazards(scores []float64) (days []eventTime) {
	k := len(c.x[0])
	mean, deaths := make([]float64, k), 0.
	for d := range c.deaths(scores) {
		if len(days) == 0 || days[len(days)-1].time != d.time {
			next := eventTime{time: d.time, drift: make([]float64, k), mean: make([]float64, k), lessDrift: make([]float64, k)}
			days, deaths = append(days, next), 0
		}
		day, hazard := &days[len(days)-1], d.weight/d.risk()
		deaths++
		day.hazard, day.less = day.hazard+hazard, day.less+d.share*hazard
		for j, m := range d.mean(mean) {
			day.drift[j] += hazard * m
			day.lessDrift[j] += d.share * hazard * m
			day.mean[j] += (m - day.mean[j]) / deaths
		}
	}

	return days
}
