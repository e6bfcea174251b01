package ranking

import (
	"cmp"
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

// What opens of a group, in this order.
const (
	lotPatients  = iota
	lotEvents    // patients with the event
	lotPredicted // the sum of their probabilities
	// of one with the event and one without in the same hospital, divided by its patients (as Mantel and Haenszel weigh strata)
	lotPairs
	lotWon     // pairs in which the first has the higher score; half counts if both have the same
	lotLikely  // how many would be won by the moments of each hospital
	lotWith    // so many moments of the scores with the event, and then of those without
	lotWithout = lotWith + moments

	LotLength = lotWithout + moments // is how many numbers that are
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

// counts are those of patients whose places begin at from.
func counts(patients []Patient, s Scale, from, width float64) []float64 {
	lot := make([]float64, LotLength)
	slices.SortFunc(patients, func(a, b Patient) int { return cmp.Compare(a.Score, b.Score) })
	without := 0.
	for first := 0; first < len(patients); {
		next, events := first, 0.
		for ; next < len(patients) && patients[next].Score == patients[first].Score; next++ {
			events += patients[next].Outcome
			lot[lotPredicted] += patients[next].Probability
		}
		same := float64(next-first) - events
		for k, p := range legendre((s.place(patients[first].Score) - from) / width) {
			lot[lotWith+k] += events * p
			lot[lotWithout+k] += same * p
		}
		lot[lotWon] += events * (without + same/2)
		without, lot[lotEvents], first = without+same, lot[lotEvents]+events, next
	}
	if n := float64(len(patients)); n > 0 {
		lot[lotPatients], lot[lotPairs] = n, lot[lotEvents]*without/n
		lot[lotWon] /= n
		lot[lotLikely] = lot[lotPairs] * likely(lot)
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

// likely is the probability that a patient with the event has the higher score, of two densities with these moments.
func likely(lot []float64) float64 {
	with, without := lot[lotEvents], lot[lotPatients]-lot[lotEvents]
	if with*without == 0 {
		return 0.5
	}
	a, b := lot[lotWith:lotWithout], lot[lotWithout:LotLength]
	twice := 1 + a[0]/with - b[0]/without
	for k := range moments - 1 {
		twice += float64(a[k+1]/with*(b[k]/without)) - float64(a[k]/with*(b[k+1]/without))
	}
	return twice / 2
}

// Area is that under the ROC curve: the probability that a patient with the event has a higher score than one without. Within a group
// it is estimated from the pairs within hospitals, and from moments for the differences between hospitals. It is rounded to its two
// significant digits, and is NaN without any pair.
func Area(lots []float64) float64 {
	var below, events, won float64
	for lot := range slices.Chunk(lots, LotLength) {
		with, without, within := lot[lotEvents], lot[lotPatients]-lot[lotEvents], likely(lot)
		if pairs := lot[lotPairs]; pairs > 0 {
			within += (lot[lotWon] - lot[lotLikely]) / pairs
		}
		won += float64(with*below) + float64(float64(with*without)*min(1, max(0, within)))
		below, events = below+without, events+with
	}
	return math.Round(100*won/float64(events*below)) / 100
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
