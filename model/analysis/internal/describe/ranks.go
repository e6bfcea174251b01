package describe

import (
	"math"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// rankTest is the Kruskal–Wallis test (1952, Journal of the American Statistical Association 47, 583), which for two groups is
// Wilcoxon's without continuity correction. A histogram over all groups gives each hospital the ranks of its patients, and then the
// rank sum of each group is revealed.
//
// In a study a bin holds about ten patients, and ranks within a bin are interpolated linearly.
type rankTest struct {
	Table1
	numbers []int // indices of the numeric variables
}

const (
	maxBins        = 10_000  // of a number
	maxExactValues = 500_000 // that are counted one by one, of all numbers together
)

// rankBins divides the range of a variable into bins of equal probability under the normal or shifted log-normal distribution that
// has the overall quartiles. Outliers therefore share a bin with other patients.
type rankBins struct {
	variable *table.Variable
	quartile [3]float64
	places   int
	single   bool // each value has a bin of its own
}

// bins returns the bins of a numeric variable. number is an index into r.numbers.
func (r rankTest) bins(state engine.State, number int) rankBins {
	v, patients := r.Variables[r.numbers[number]], 0.
	for g := range r.Groups() {
		patients += r.sums(state, r.numbers[number], g)[0]
	}

	s, values := rankBins{variable: v, places: maxBins}, math.Round((v.Range[1]-v.Range[0])/v.Step)+1
	switch {
	case !r.exact:
		s.places = int(max(1, min(maxBins, math.Floor(patients/disclosure.FewestPatients))))
	case values <= float64(max(maxBins, maxExactValues/len(r.numbers))):
		s.places, s.single = int(values), true
	}

	// Each number has six searches for each group, followed by the six for all patients, which are read here.
	found := r.Quartiles(state).values(state, 6*(r.Groups()+1)*number+6*r.Groups(), patients)
	for i, q := range found {
		if s.quartile[i] = float64(q); q != q { // nothing but the range is known
			s.quartile[i] = v.Range[0] + (v.Range[1]-v.Range[0])*float64(1+i)/4
		}
	}

	least := max(v.Step, (v.Range[1]-v.Range[0])/Finest) // keeps the quartiles distinct, since share divides by their distances
	s.quartile[0], s.quartile[2] = min(s.quartile[0], s.quartile[1]-least), max(s.quartile[2], s.quartile[1]+least)
	return s
}

// share returns the distribution function at x.
func (s rankBins) share(x float64) float64 {
	const third = 0.6744897501960817 // of the normal distribution, the third quartile

	// z maps the three quartiles to −1, 0 and 1: linearly if they are symmetric, and otherwise by a shifted logarithm.
	lower, upper := s.quartile[1]-s.quartile[0], s.quartile[2]-s.quartile[1]
	z, skew := (x-s.quartile[1])/upper, upper/lower
	if math.Abs(skew-1) > 1e-6 {
		z = math.Log(max(0, 1+z*(skew-1))) / math.Log(skew)
	}
	return math.Erfc(-z*third/math.Sqrt2) / 2
}

// of returns the bin of a value and its relative position there, which is ½ in the two unbounded bins.
func (s rankBins) of(x float64) (place int, up float64) {
	half, all := s.variable.Step/2, float64(s.places)
	if s.single {
		return int(max(0, min(all-1, math.Round((x-s.variable.Range[0])/s.variable.Step)))), 0.5
	}
	// Nextafter keeps a share of 1 in the last bin.
	at := max(0, min(math.Nextafter(all, 0), s.share(x)*all))
	alone := s.share(x+half)-s.share(x-half) > 1/all // no other value is in it
	if place = int(at); alone || place == 0 || place == s.places-1 {
		return place, 0.5
	}
	return place, at - math.Floor(at)
}

// Step sums the patients in each bin, and then the ranks of each group with the squares of all. The quartiles must be known.
func (r rankTest) Step(state engine.State) engine.Step {
	switch {
	case state[keyRanks] != nil:
		return engine.Step{}
	case state[keyBins] != nil:
		return engine.Store(keyRanks, len(r.numbers)*(r.Groups()+1), func(rows *table.Table) []float64 { return r.rankSums(state, rows) })
	}

	length := 0
	for i := range r.numbers {
		length += r.bins(state, i).places
	}
	return engine.StoreCounts(keyBins, length, func(rows *table.Table) []float64 { return r.histograms(state, rows) })
}

func (r rankTest) histograms(state engine.State, rows *table.Table) (part []float64) {
	for i := range r.numbers {
		s := r.bins(state, i)
		own := make([]float64, s.places)
		for _, x := range r.patients(rows, s.variable, r.Groups()) {
			place, _ := s.of(x)
			own[place]++
		}
		part = append(part, own...)
	}
	return part
}

// rankSums returns, for each variable, the sum of this hospital's ranks in each group, and then the sum of all their squares.
func (r rankTest) rankSums(state engine.State, rows *table.Table) []float64 {
	part, from := make([]float64, len(r.numbers)*(r.Groups()+1)), 0
	for i := range r.numbers {
		s := r.bins(state, i)
		below, here := []float64{0}, state[keyBins][from:from+s.places]
		for _, n := range here {
			below = append(below, below[len(below)-1]+n)
		}
		from += s.places

		own := part[i*(r.Groups()+1):][:r.Groups()+1]
		for g := range r.Groups() {
			for _, x := range r.patients(rows, s.variable, g) {
				place, up := s.of(x)
				// For up = ½ this is the midrank of the bin's patients, below + (here + 1)/2.
				rank := (below[place] + 0.5 + up*here[place]) / below[s.places] // as a share
				own[g] += rank
				own[r.Groups()] += rank * rank
			}
		}
	}

	return part
}

// test returns the Kruskal–Wallis test of one number: n − 1 times the ranks' sum of squares between groups, divided by their total sum
// of squares. This form includes the correction for ties, and does not depend on the ranks' scale.
func (r rankTest) test(state engine.State, number int) *result.Test {
	sums := state[keyRanks][number*(r.Groups()+1):][:r.Groups()+1]
	size, all := make([]float64, r.Groups()), num.Sum(sums[:r.Groups()])
	for g := range size {
		size[g] = r.sums(state, r.numbers[number], g)[0]
	}

	n, between := num.Sum(size), 0.
	for g, patients := range size {
		if patients > 0 {
			off := sums[g]/patients - all/n
			between += patients * off * off
		}
	}
	return fit.ChiSquared((n-1)*between/(sums[r.Groups()]-all*all/n), num.CountPositive(size)-1)
}
