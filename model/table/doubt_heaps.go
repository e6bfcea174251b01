package table

import (
	"cmp"
	"math"
)

// The private model gives a heap at a usual code an indicator, which fits both a real value and "not measured", and it takes a code that
// lies far out for a gap. This file finds the heaps of which a hospital can be sure of neither. The model would take their patients for
// the most extreme ones, and flatten the input's slope.

// A heap gets its indicator if it exceeds both 1 % of all hospitals' patients and 3.5 standard deviations of the survey's noise, or one more
// unless it is at 0. No other hospital need have it, so a hospital counts on its own patients alone.
const (
	sureShare  = 0.05    // of its patients, which is 1 % among five such hospitals
	sureSignal = 3.5 + 2 // standard deviations, of which the noise may take two away

	surveyNoise = 2.65  // its standard deviation in patients, for each √((inputs + 1)/ρ)
	defaultRho  = 0.224 // of ε = 3 and δ = 1e-5
)

// isPrivateInput reports whether the private model reads a target, which may be nil, as a plain input.
func (o *loader) isPrivateInput(t *target) bool {
	return t != nil && t.treatment == asInput && o.mapping.Options.Tolerance.IsPrivate
}

// isSureOfIndicator reports whether a hospital's own part of a heap is enough for an indicator.
func (o *loader) isSureOfIndicator(h heap) bool {
	inputs := 0
	for _, t := range o.targets {
		if t.treatment == asInput {
			inputs++
		}
	}
	noise := surveyNoise * math.Sqrt(float64(inputs+1)/cmp.Or(o.mapping.Options.Rho, defaultRho))

	// The survey counts patients, and shares one's weight among the rows.
	share := float64(h.rows) / float64(len(o.lines))
	patients := len(o.lines)
	if p := o.sheet.patients; p.repeats() {
		patients = min(patients, p.patients)
	}
	signal := sureSignal
	if h.value != 0 {
		signal++
	}
	return share >= sureShare && share*float64(patients) >= signal*noise
}

// needsIndicator reports whether a heap would bend the slope of a variable, unless it had an indicator.
func (h heap) needsIndicator(v *Variable) bool {
	switch {
	case h.rows == h.all: // only the dictionary knows other values
		return h.all >= minToJudge && v.usualSize() > 0 && !h.isGapBeside(v.Magnitude/3, 3*v.Magnitude) &&
			(h.value < v.Magnitude/2 || h.value > 2*v.Magnitude)
	case h.rows < minSharers || 100*h.rows < h.all || !h.standsApart():
		return false
	case h.value == 0:
		return isMeasured(h.others)
	}

	// A −1 beside a score from 1 to 5 is no gap, but it is near enough to do little harm.
	var sum, squares float64
	for _, x := range h.others {
		sum += x
		squares += x * x
	}
	n := float64(len(h.others))
	mean := sum / n
	spread := math.Sqrt(max(0, squares/n-mean*mean))
	return math.Abs(h.value-mean) > 4*spread && !h.isGapBeside(mean-3*spread, mean+3*spread)
}

// isGapBeside reports whether the model takes the heap for missing, given the usual range of the other values. A 0 never is.
func (h heap) isGapBeside(low, high float64) bool {
	return h.value != 0 && liesBeyond(h.value, low, high)
}
