package result

import "math"

// This file describes when patients exit within an interval of a life table, for the methods that estimate it and the curves
// that are interpolated from it.

// Timing is what a study knows of the times of one group's exits within an interval. An exit is an event or a censoring. Package
// survival fills it in, and package result uses it to interpolate and bound the curve. It is zero in exact and in noisy tables.
type Timing struct {
	Step      float64 // times are its multiples
	From      float64 // the exits are after this time
	Mean      float64 // the estimated mean position of the events, from 0 at From to 1 at the end
	MeanError float64 // its standard error
	Uneven    bool    // exits cluster at some times, such as visits, so their order is not random
	Early     float64 // at most so many patients are censored before an event
	Last      float64 // at least so many are at risk at the end
	Late      float64 // at most so many are counted at the end, but exit later
	Reach     Reach
}

// Reach says whether readers may learn the end of an interval. It is 0 in the studies of releases up to 0.4.0, which showed every end.
type Reach int

// The values of Reach.
const (
	Followed       Reach = iota + 1 // at least ten patients of all groups were followed to the end
	BeyondFollowUp                  // the end is that of the last few patients, or of nobody
)

// rate returns the rate of the truncated exponential distribution that has the events' mean position, by Cohen's approximation of
// the inverse Langevin function (1991, Rheologica Acta 30, 270).
func (t Timing) rate() float64 {
	x := max(-0.95, min(0.95, 2*t.Mean-1))
	return 2 * x * (3 - x*x) / (1 - x*x)
}

// Share returns the share of the interval's events up to a position from 0 to 1. It is the distribution function of that truncated
// exponential distribution, which is uniform if Mean is ½.
func (t Timing) Share(position float64) float64 {
	if rate := t.rate(); rate != 0 {
		return math.Expm1(rate*position) / math.Expm1(rate)
	}
	return position
}

// Position is the inverse of Share.
func (t Timing) Position(share float64) float64 {
	if rate := t.rate(); rate != 0 && share < 1 {
		return math.Log1p(share*math.Expm1(rate)) / rate
	}
	return share
}
