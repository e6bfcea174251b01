package availability

import (
	"slices"
	"time"
)

// Outages returns, for each c from 0 to the number of hospitals, the long-run share of the time in which more than c are offline.
//
// Random outages are independent, so at any moment the number of offline hospitals has a Poisson binomial distribution. That is
// averaged over the moments at which patterns and traces hold hospitals offline: over the period of the traces, or over a week.
func Outages(models []Model) []float64 {
	start, length := period(models)
	scheduled := make([][]Interval, len(models))
	boundaries := []time.Duration{0, length}
	for i, m := range models {
		scheduled[i] = Model{Pattern: m.Pattern, Trace: m.Trace}.Draw(0, "", start).Until(length)
		for _, absence := range scheduled[i] {
			boundaries = append(boundaries, absence.From, absence.To)
		}
	}
	slices.Sort(boundaries)
	boundaries = slices.Compact(boundaries)

	shares := make([]float64, len(models)+1)
	rates := make([]float64, len(models))
	for b, at := range boundaries[:len(boundaries)-1] {
		for i, m := range models {
			rates[i] = m.Rate
			if absence, ok := firstEndingAfter(scheduled[i], at); ok && absence.From <= at {
				rates[i] = 1
			}
		}

		weight := float64(boundaries[b+1]-at) / float64(length)
		tail := 0.0
		for offline, probability := range slices.Backward(poissonBinomial(rates)) {
			shares[offline] += weight * tail
			tail += probability
		}
	}
	return shares
}

// period returns the time that the traces cover or, without any, a week.
func period(models []Model) (start time.Time, length time.Duration) {
	start, end := datedPeriod(models)
	length = end.Sub(start)

	var traced time.Duration
	for _, m := range models {
		if m.Trace != nil && !m.Trace.dated && len(m.Trace.absences) > 0 {
			traced = max(traced, m.Trace.absences[len(m.Trace.absences)-1].To)
		}
	}
	if traced > 0 && start.Equal(aMonday) {
		length = traced
	}
	return start, length
}

// poissonBinomial returns the distribution of the number of successes in independent trials with these probabilities.
func poissonBinomial(probabilities []float64) []float64 {
	distribution := make([]float64, len(probabilities)+1)
	distribution[0] = 1
	for trial, p := range probabilities {
		for k := trial + 1; k > 0; k-- {
			distribution[k] = distribution[k]*(1-p) + distribution[k-1]*p
		}
		distribution[0] *= 1 - p
	}
	return distribution
}
