package ranking

import (
	"math"
	"slices"

	"consilium/model/curve"
	"consilium/model/disclosure"
)

// Patient is a patient whom a model has scored. Outcome is 1 with the event, else 0.
type Patient struct{ Score, Outcome, Probability float64 }

// Scale holds the mean (Middle) and standard deviation (Spread) of the scores, which fix the bins.
type Scale struct {
	Middle float64
	Spread float64
	Open   bool // no disclosure rules apply, so bins are not merged
}

// Length returns the length of the next sum: of [Sizes] while sizes is nil, and then of [Counts]. It is 0 if patients are too few.
func (s Scale) Length(sizes []float64) int {
	if sizes == nil {
		return SizesLength
	}
	return LotLength * len(s.lots(sizes))
}

// Add returns a hospital's contribution to the next sum. Scores are log-odds, and an outcome is 1 with the event, else 0.
func (s Scale) Add(sizes, scores, outcomes []float64) []float64 {
	patients := make([]Patient, len(scores))
	for i, x := range scores {
		patients[i] = Patient{Score: x, Outcome: outcomes[i], Probability: 1 / (1 + math.Exp(-x))}
	}
	if sizes == nil {
		return Sizes(patients, s)
	}
	return Counts(patients, s, s.lots(sizes))
}

func (s Scale) lots(sizes []float64) [][]int {
	if s.Open {
		return everyTenth()
	}
	return Lots(sizes)
}

const tenths = 10

// SizesLength is the length of [Sizes].
const SizesLength = 2 * disclosure.Steps * (tenths + 1)

// The sums of a group, in this order.
const (
	lotPatients  = iota
	lotEvents    // patients with the event
	lotPredicted // the sum of their probabilities
	lotReleased  // 0 since release 0.5.0; if it is not, this sum and the next two are those of releasedCorrection
	lotDependent // in the first group, the hospitals at which a patient has several scores

	lotWith    = lotReleased + 3 // the moments of the scores with the event, and then of those without
	lotWithout = lotWith + moments

	LotLength = lotWithout + moments // the number of sums
)

// moments is the number of Legendre moments, P₁ to P₄, that are summed of a score's relative position in its group. They describe the
// distribution of scores within the group. P₀ is 1, and its sum is the count.
const moments = 4

// inTenths bins a hospital's patients by their scores.
func inTenths(patients []Patient, s Scale) [][]Patient {
	all := make([][]Patient, tenths, tenths+1)
	for _, p := range patients {
		at := 0
		if s.Spread > 0 {
			at, _ = slices.BinarySearch(curve.Deciles, (p.Score-s.Middle)/s.Spread)
		}
		all[at] = append(all[at], p)
	}
	return all
}

// Sizes returns a hospital's contribution to the first sum. For each bin, and then for all patients, it holds the [disclosure.Size] of
// those with the event and of those without.
func Sizes(patients []Patient, s Scale) (part []float64) {
	for _, tenth := range append(inTenths(patients, s), patients) {
		events := 0
		for _, p := range tenth {
			events += int(p.Outcome)
		}
		// A bin counts as a derived group (true), because the study's model decides who is in it.
		part = append(append(part, disclosure.SizeOf(events, true)...), disclosure.SizeOf(len(tenth)-events, true)...)
	}
	return part
}

// Lots returns the groups of adjacent bins that the sum of [Sizes] allows, or nil if all patients together are too few.
func Lots(sizes []float64) [][]int {
	in := func(i int) []disclosure.Size {
		return []disclosure.Size{disclosure.SizeAt(sizes, 2*i), disclosure.SizeAt(sizes, 2*i+1)}
	}
	lots := disclosure.Lots(tenths, in)

	// The bins' sizes are lower bounds. If they do not suffice but the overall size does, all patients form one group.
	if all := in(tenths); lots == nil && !all[0].Shows(true) && !all[1].Shows(true) {
		return [][]int{slices.Concat(everyTenth()...)}
	}
	return lots
}

func everyTenth() (lots [][]int) {
	for i := range tenths {
		lots = append(lots, []int{i})
	}
	return lots
}

// Counts returns a hospital's contribution to the second sum: LotLength numbers for each group.
func Counts(patients []Patient, s Scale, lots [][]int) (part []float64) {
	all := inTenths(patients, s)
	for _, lot := range lots {
		var in []Patient
		for _, i := range lot {
			in = append(in, all[i]...)
		}
		part = append(part, counts(in, s, float64(lot[0])/tenths, float64(len(lot))/tenths)...)
	}
	return part
}

// counts returns the sums of a group that covers the places (see place) from from to from+width.
func counts(patients []Patient, s Scale, from, width float64) []float64 {
	lot := make([]float64, LotLength)
	for _, p := range patients {
		lot[lotPatients]++
		lot[lotEvents] += p.Outcome
		lot[lotPredicted] += p.Probability
		for k, x := range legendre((s.place(p.Score) - from) / width) {
			lot[lotWith+k] += p.Outcome * x
			lot[lotWithout+k] += (1 - p.Outcome) * x
		}
	}
	return lot
}

// place maps a score to [0, 1] by the normal distribution function, so that each bin has the width 0.1.
func (s Scale) place(score float64) float64 {
	if !(s.Spread > 0) {
		return 0
	}
	return math.Erfc((s.Middle-score)/s.Spread/math.Sqrt2) / 2
}

// legendre returns the Legendre polynomials P₁ to P₄ at 2x−1, for x clipped to [0, 1], by Bonnet's recursion.
func legendre(x float64) (p [moments]float64) {
	before := 1.
	last := 2*min(1, max(0, x)) - 1
	first := last
	for k := range p {
		p[k] = last
		n := float64(k + 1)
		before, last = last, ((2*n+1)*first*last-n*before)/(n+1)
	}
	return p
}

// Group is a row of a calibration table: the patients with similar scores, and their observed and expected events.
type Group struct{ Patients, Events, Predicted float64 }

// Groups returns the non-empty groups of the sum of [Counts], from the lowest scores to the highest.
func Groups(lots []float64) (list []Group) {
	for lot := range slices.Chunk(lots, LotLength) {
		if lot[lotPatients] > 0 {
			list = append(list, Group{lot[lotPatients], lot[lotEvents], lot[lotPredicted]})
		}
	}
	return list
}
