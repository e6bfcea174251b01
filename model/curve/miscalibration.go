package curve

import "math"

// MaxMiscalibration is the relevant difference between expected and observed events, as a share of the rarer class.
const MaxMiscalibration = 0.1

// EventTolerance returns the difference in events that is both relevant and beyond chance, given the count of the rarer class. That
// count has a standard deviation of about its square root.
func EventTolerance(fewer float64) float64 { return max(MaxMiscalibration*fewer, z95*math.Sqrt(fewer)) }

// Miscalibration says whether a model's risks are "too high" or "too low". It returns "" within the tolerance.
func Miscalibration(expected, observed, tolerance float64) string {
	switch {
	case expected > observed+tolerance:
		return "too high"
	case expected < observed-tolerance:
		return "too low"
	}
	return ""
}
