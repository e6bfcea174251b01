package analysis

import (
	"math"
	"slices"
)

// A patient who had another event cannot have this one any more. In Fine and Gray's model he stays at risk as long as he would
// still have been observed, with the weight G(t)/G(his day), G being the censoring curve of his hospital. So coefficients are
// those of the cumulative incidence (Fine, Gray 1999, Journal of the American Statistical Association 94, 496; within strata:
// Zhou and others 2011, Biometrics 67, 661).

// subdistribution keeps patients with another event at risk.
func (c *cohort) subdistribution(other []bool) {
	var times, factors []float64 // of the censoring curve, the last first; events of a day come before
	left := 0.
	for _, day := range c.days() {
		censored := 0.
		for i := day.from; i < day.to; i++ {
			censored += indicator(!c.died[i] && !other[i])
		}
		if left += censored; censored > 0 {
			times, factors = append(times, c.time[day.from]), append(factors, 1-censored/left)
		}
		left += float64(day.to-day.from) - censored
	}
	slices.Reverse(times)
	slices.Reverse(factors)
	curve := []float64{1}
	for _, f := range factors {
		curve = append(curve, curve[len(curve)-1]*f)
	}
	c.other, c.censoring = other, func(time float64) float64 {
		before, _ := slices.BinarySearch(times, time)
		return curve[before]
	}
}

// staying returns all patients who had another event, with the weights that they have when the curve is 1. It is nil without
// such patients.
func (c cohort) staying(scores []float64) *derivatives {
	if c.other == nil {
		return nil
	}
	sum := newDerivatives(len(c.x[0]))
	for i, other := range c.other {
		if other {
			sum.addRisk(c.weight[i]*math.Exp(scores[i])/c.censoring(c.time[i]), c.x[i])
		}
	}
	return &sum
}
