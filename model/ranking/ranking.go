package ranking

import (
	"math"
	"slices"

	"consilium/model/disclosure"
)

// Patient is one whom a model has scored. Outcome is 1 with the event, else 0.
type Patient struct{ Score, Outcome, Probability float64 }

// Scale is where scores are: their mean and standard deviation.
type Scale struct {
	Middle float64
	Spread float64
	Open   bool // one person may see each patient
}

// Length is that of the coming sum: the sizes, or what follows from their sum. It is 0 where patients are too few.
func (s Scale) Length(sizes []float64) int {
	if sizes == nil {
		return SizesLength
	}
	return LotLength * len(s.lots(sizes))
}

// Add is a hospital's part of that sum. Scores are log-odds, and an outcome is 1 with the event, else 0.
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

// limits between tenths of a normal distribution.
var limits = []float64{-1.2816, -0.8416, -0.5244, -0.2533, 0, 0.2533, 0.5244, 0.8416, 1.2816}

const tenths = 10

// SizesLength is how many numbers Sizes has.
const SizesLength = 2 * disclosure.Steps * (tenths + 1)

// The sums of a group, in this order.
const (
	lotPatients  = iota
	lotEvents    // patients with the event
	lotPredicted // the sum of their probabilities
	lotReleased  // three sums that are 0 since release 0.5.0: see releasedCorrection

	lotWith    = lotReleased + 3 // the moments of the scores with the event, and then of those without
	lotWithout = lotWith + moments

	LotLength = lotWithout + moments // the number of sums
)

// moments are Legendre's polynomials of a score's place in its group, from 0 to 1, but for the first, which is 1.
const moments = 4

// inTenths are a hospital's patients by their scores.
func inTenths(patients []Patient, s Scale) [][]Patient {
	all := make([][]Patient, tenths, tenths+1)
	for _, p := range patients {
		at := 0
		if s.Spread > 0 {
			at, _ = slices.BinarySearch(limits, (p.Score-s.Middle)/s.Spread)
		}
		all[at] = append(all[at], p)
	}
	return all
}

// Sizes is a hospital's part of the first sum: of each tenth, and of all, the size of those with the event, and of those without.
func Sizes(patients []Patient, s Scale) (part []float64) {
	for _, tenth := range append(inTenths(patients, s), patients) {
		events := 0
		for _, p := range tenth {
			events += int(p.Outcome)
		}
		part = append(append(part, disclosure.SizeOf(events, true)...), disclosure.SizeOf(len(tenth)-events, true)...)
	}
	return part
}

// Lots are the groups that follow from that sum: tenths next to each other. It is nil where all together are too few.
func Lots(sizes []float64) [][]int {
	in := func(i int) []disclosure.Size {
		return []disclosure.Size{disclosure.SizeAt(sizes, 2*i), disclosure.SizeAt(sizes, 2*i+1)}
	}
	lots := disclosure.Lots(tenths, in)
	if all := in(tenths); lots == nil && !all[0].Shows(true) && !all[1].Shows(true) { // who are enough, but in no tenth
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

// Counts is a hospital's part of the second sum: LotLength numbers of each group.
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

// counts returns the sums of a group whose places begin at from.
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

// place is the share of a normal distribution that is below a score.
func (s Scale) place(score float64) float64 {
	if !(s.Spread > 0) {
		return 0
	}
	return math.Erfc((s.Middle-score)/s.Spread/math.Sqrt2) / 2
}

// legendre are the polynomials at x, from 0 to 1.
func legendre(x float64) (p [moments]float64) {
	before, last := 1., 2*min(1, max(0, x))-1
	first := last
	for k := range p {
		p[k] = last
		n := float64(k + 1)
		before, last = last, ((2*n+1)*first*last-n*before)/(n+1)
	}
	return p
}

// Group is patients whom a model gives similar probabilities.
type Group struct{ Patients, Events, Predicted float64 }

// Groups are those that opened, from the lowest scores to the highest, without such as nobody is in.
func Groups(lots []float64) (list []Group) {
	for lot := range slices.Chunk(lots, LotLength) {
		if lot[lotPatients] > 0 {
			list = append(list, Group{lot[lotPatients], lot[lotEvents], lot[lotPredicted]})
		}
	}
	return list
}
