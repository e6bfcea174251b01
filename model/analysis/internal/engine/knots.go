package engine

import (
	"fmt"
	"math"
)

// A natural spline has one coefficient more than it has intervals between and beyond its inner knots, so it can follow a single
// patient who is alone in one. Each interval is therefore a group of the disclosure rules. The two outer ones also need patients
// who differ from their commonest value, which determines the remaining coefficient.

// KnotInterval is the range between two neighbouring inner knots, or beyond the first or the last.
type KnotInterval struct {
	Name      string                      // of the variable, or of the function of it, on whose scale the knots are
	Transform func(value float64) float64 // that function
	Low, High float64                     // infinite beyond the outer knots
}

func (k *KnotInterval) isInner() bool { return !math.IsInf(k.Low, 0) && !math.IsInf(k.High, 0) }

// contains reports whether a value of the variable is in the interval. Patients at a knot belong to the interval below it, and
// those at the last knot to both sides.
func (k *KnotInterval) contains(value float64) bool {
	x := k.Transform(value)
	return x <= k.High && (x > k.Low || x == k.Low && !k.isInner())
}

func (k *KnotInterval) String() string {
	switch {
	case k.isInner():
		return fmt.Sprintf("%s between the knots %v and %v", k.Name, k.Low, k.High)
	case math.IsInf(k.Low, 0):
		return fmt.Sprintf("%s below the knot %v", k.Name, k.High)
	}
	return fmt.Sprintf("%s above the knot %v", k.Name, k.Low)
}

const KnotAdvice = "take fewer knots, or move them to where more patients are"

// SplitIntervals separates the intervals of splines from the other groups.
func SplitIntervals(groups []Group) (others, intervals []Group) {
	for _, g := range groups {
		if g.Interval == nil {
			others = append(others, g)
		} else {
			intervals = append(intervals, g)
		}
	}
	return others, intervals
}
