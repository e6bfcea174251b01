package describe

import (
	"math"
	"slices"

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
// A bin holds about ten patients, and ranks within a bin are interpolated linearly.
type rankTest struct {
	Table1
	sums   tableSums
	tested []int // indices of the numeric variables; none without groups
}

// rankTest returns the rank tests of a disclosable table.
func (t Table1) rankTest(state engine.State) rankTest {
	r := rankTest{Table1: t, sums: t.sums(state)}
	for i, v := range t.Variables {
		if t.By != nil && v.Levels == nil {
			r.tested = append(r.tested, i)
		}
	}
	return r
}

// rankSums are the sums of one variable's ranks. A rank is divided by the number of all patients, so that it is at most 1.
type rankSums struct {
	byGroup []float64
	squares float64 // of all groups
}

// values returns the sums as they are stored under keyRanks, where one tested variable follows the other.
func (s rankSums) values() []float64 { return append(slices.Clone(s.byGroup), s.squares) }

// rankSumsOf decodes the rank sums of a variable.
func (r rankTest) rankSumsOf(state engine.State, variable int) rankSums {
	values := state[keyRanks][slices.Index(r.tested, variable)*(r.Groups()+1):]
	return rankSums{byGroup: values[:r.Groups()], squares: values[r.Groups()]}
}

const maxBins = 10_000 // of a variable

// rankBins divides the range of a variable into bins of equal probability under the normal or shifted log-normal distribution that
// has the overall quartiles. Outliers therefore share a bin with other patients.
type rankBins struct {
	variable *table.Variable
	quartile [3]float64
	count    int
}

// bins returns the bins of each tested variable. The quartiles must be known.
func (r rankTest) bins(state engine.State) (all []rankBins) {
	search := r.Quartiles(state)
	for _, variable := range r.tested {
		v := r.Variables[variable]
		patients := r.sums.observed(variable)
		length := v.Range[1] - v.Range[0]

		s := rankBins{variable: v, count: int(max(1, min(maxBins, math.Floor(patients/disclosure.FewestPatients))))}
		for i, q := range search.quartiles(state, v, r.overall(), patients) {
			s.quartile[i] = float64(q)
			if math.IsNaN(float64(q)) { // nothing but the range is known
				s.quartile[i] = v.Range[0] + length*float64(1+i)/4
			}
		}

		gap := max(v.Step, length/MaxPositions) // keeps the quartiles distinct, since cdf divides by their distances
		s.quartile[0] = min(s.quartile[0], s.quartile[1]-gap)
		s.quartile[2] = max(s.quartile[2], s.quartile[1]+gap)
		all = append(all, s)
	}
	return all
}

// cdf returns the distribution function at x.
func (s rankBins) cdf(x float64) float64 {
	const third = 0.6744897501960817 // of the normal distribution, the third quartile

	// z maps the three quartiles to −1, 0 and 1: linearly if they are symmetric, and otherwise by a shifted logarithm.
	lower := s.quartile[1] - s.quartile[0]
	upper := s.quartile[2] - s.quartile[1]
	z := (x - s.quartile[1]) / upper
	skew := upper / lower
	if math.Abs(skew-1) > 1e-6 {
		z = math.Log(max(0, 1+z*(skew-1))) / math.Log(skew)
	}
	return math.Erfc(-z*third/math.Sqrt2) / 2
}

// locate returns the bin of a value and its relative position there. That is ½ in the two unbounded bins, and in a bin of one value.
func (s rankBins) locate(x float64) (bin int, position float64) {
	v := s.variable
	count := float64(s.count)

	// Nextafter keeps a probability of 1 in the last bin.
	at := max(0, min(math.Nextafter(count, 0), s.cdf(x)*count))
	bin = int(at)
	fillsBin := s.cdf(x+v.Step/2)-s.cdf(x-v.Step/2) > 1/count
	if fillsBin || bin == 0 || bin == s.count-1 {
		return bin, 0.5
	}
	return bin, at - math.Floor(at)
}

// Step sums the patients in each bin, and then the ranks.
func (r rankTest) Step(state engine.State) engine.Step {
	switch {
	case state[keyRanks] != nil:
		return engine.Step{}
	case state[keyBins] != nil:
		return engine.Store(keyRanks, len(r.tested)*(r.Groups()+1), func(rows *table.Table) []float64 { return r.localRanks(state, rows) })
	}

	length := 0
	for _, s := range r.bins(state) {
		length += s.count
	}
	return engine.StoreCounts(keyBins, length, func(rows *table.Table) []float64 { return r.localHistograms(state, rows) })
}

// localHistograms counts this hospital's patients in the bins of each tested variable.
func (r rankTest) localHistograms(state engine.State, rows *table.Table) (part []float64) {
	for _, s := range r.bins(state) {
		counts := make([]float64, s.count)
		for _, x := range r.observed(rows, s.variable, r.overall()) {
			bin, _ := s.locate(x)
			counts[bin]++
		}
		part = append(part, counts...)
	}
	return part
}

// localRanks returns this hospital's [rankSums] of each tested variable.
func (r rankTest) localRanks(state engine.State, rows *table.Table) (part []float64) {
	histograms := state[keyBins]
	for _, s := range r.bins(state) {
		counts := histograms[:s.count]
		histograms = histograms[s.count:]

		below := make([]float64, s.count)
		patients := 0.0
		for bin, n := range counts {
			below[bin] = patients
			patients += n
		}

		sums := rankSums{byGroup: make([]float64, r.Groups())}
		for g := range r.Groups() {
			for _, x := range r.observed(rows, s.variable, g) {
				// At the position ½ this is the midrank of the bin's patients, below + (count + 1)/2.
				bin, position := s.locate(x)
				rank := (below[bin] + 0.5 + position*counts[bin]) / patients
				sums.byGroup[g] += rank
				sums.squares += rank * rank
			}
		}
		part = append(part, sums.values()...)
	}

	return part
}

// kruskalWallis returns the test of one variable: n − 1 times the ranks' sum of squares between groups, divided by their total sum of
// squares. This form includes the correction for ties, and does not depend on the ranks' scale.
func (r rankTest) kruskalWallis(state engine.State, variable int) *result.Test {
	ranks := r.rankSumsOf(state, variable)
	total := num.Sum(ranks.byGroup)
	n := r.sums.observed(variable)

	between := 0.0
	groups := 0
	for g, c := range r.sums.cells[variable] {
		if c.observed > 0 {
			deviation := ranks.byGroup[g]/c.observed - total/n
			between += c.observed * deviation * deviation
			groups++
		}
	}
	return fit.ChiSquared((n-1)*between/(ranks.squares-total*total/n), groups-1)
}
