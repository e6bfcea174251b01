package validation

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/analysis/result"
	"consilium/model/fitted"
)

type patient struct {
	time, event float64
	score       float64 // the logarithm of the hazard ratio
	rank        int     // among the distinct scores, from 0
}

// cohort has the patients in the order in which they leave, with those who have the event before those who are censored at that time.
// A group shares both, so a patient with the event is comparable to all of the later groups.
type cohort struct {
	patients []patient
	groups   [][]patient
	ranks    int
}

func newCohort(times, events, ratios []float64) cohort {
	distinct := slices.Compact(slices.Sorted(slices.Values(ratios)))
	c := cohort{ranks: len(distinct)}
	for i, ratio := range ratios {
		rank, _ := slices.BinarySearch(distinct, ratio)
		c.patients = append(c.patients, patient{times[i], events[i], math.Log(ratio), rank})
	}

	order := func(a, b patient) int { return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(b.event, a.event)) }
	slices.SortFunc(c.patients, order)
	first := 0
	for i, p := range c.patients {
		if i+1 == len(c.patients) || order(p, c.patients[i+1]) != 0 {
			c.groups = append(c.groups, c.patients[first:i+1])
			first = i + 1
		}
	}
	return c
}

// score returns the cohort's figures. b may be nil, and time is nil or within its times.
func (c cohort) score(b *fitted.Baseline, time *float64) (*Calibration, *Survival) {
	concordance, stdError := c.concordance()
	s := &Survival{Concordance: concordance, ConcordanceInterval: intervalOf(concordance, stdError)}
	calibration := &Calibration{Slope: result.Number(c.slope())}
	if b != nil {
		s.variable, s.Until = b.Variable, b.Times[len(b.Times)-1]
	}

	for _, p := range c.patients {
		if b == nil || p.time <= s.Until {
			calibration.Observed += int(p.event)
		}
		if b != nil {
			calibration.Expected += b.Cumulative(min(p.time, s.Until)) * math.Exp(p.score)
		}
	}

	if time != nil {
		s.Risk = &Risk{Time: *time, KaplanMeier: result.Number(c.kaplanMeier(*time))}
		hazard := b.Cumulative(*time)
		for _, p := range c.patients {
			s.Risk.Predicted -= math.Expm1(-hazard*math.Exp(p.score)) / float64(len(c.patients))
		}
	}
	return calibration, s
}

// concordance returns Harrell's C with its standard error by the infinitesimal jackknife, as R's concordance does.
func (c cohort) concordance() (concordance, stdError float64) {
	// Each patient's comparable pairs, and the concordant less the discordant ones among them.
	pairs, net := make([]float64, len(c.patients)), make([]float64, len(c.patients))

	earlier, later := make(rankCounts, c.ranks+1), make(rankCounts, c.ranks+1)
	for _, p := range c.patients {
		later.add(p.rank, 1)
	}
	i := 0
	for _, group := range c.groups {
		for _, p := range group {
			later.add(p.rank, -1)
		}
		for _, p := range group {
			eventsBelow, eventsAbove, events := earlier.around(p.rank)
			below, above, all := later.around(p.rank)
			pairs[i] = events + p.event*all
			net[i] = eventsAbove - eventsBelow + p.event*(below-above)
			i++
		}
		for _, p := range group {
			earlier.add(p.rank, p.event)
		}
	}

	total := sum(pairs)
	somers, squares := sum(net)/total, 0.0
	for i := range pairs {
		squares += (net[i] - somers*pairs[i]) * (net[i] - somers*pairs[i])
	}
	return (1 + somers) / 2, math.Sqrt(squares) / total
}

// rankCounts is a Fenwick tree, which counts patients by rank in logarithmic time. Its first entry is unused.
type rankCounts []float64

func (r rankCounts) add(rank int, patients float64) {
	for i := rank + 1; i < len(r); i += i & -i {
		r[i] += patients
	}
}

func (r rankCounts) below(rank int) (patients float64) {
	for i := rank; i > 0; i -= i & -i {
		patients += r[i]
	}
	return patients
}

func (r rankCounts) around(rank int) (below, above, all float64) {
	all = r.below(len(r) - 1)
	return r.below(rank), all - r.below(rank+1), all
}

// slope returns the coefficient of the scores in a Cox model with Efron's ties, or NaN if no finite one is best. The derivative of the
// partial likelihood falls, so bisection finds its root.
func (c cohort) slope() float64 {
	const (
		limit     = 500  // of the coefficient times the scores' range, within which exp does not overflow
		tolerance = 1e-6 // above the derivative's rounding errors
	)

	byScore := func(a, b patient) int { return cmp.Compare(a.score, b.score) }
	least, most := slices.MinFunc(c.patients, byScore).score, slices.MaxFunc(c.patients, byScore).score
	derivative := func(slope float64) (total float64) {
		var weight, moment float64 // of the later groups
		for _, group := range slices.Backward(c.groups) {
			var ownWeight, ownMoment float64
			for _, p := range group {
				x := (p.score - least) / (most - least)
				w := math.Exp(slope * x)
				ownWeight += w
				ownMoment += w * x
				total += p.event * x
			}
			for gone, p := range group {
				remaining := 1 - float64(gone)/float64(len(group))
				total -= p.event * (moment + remaining*ownMoment) / (weight + remaining*ownWeight)
			}
			weight += ownWeight
			moment += ownMoment
		}
		return total
	}

	low, high := float64(-limit), float64(limit)
	if !(derivative(low) > tolerance && derivative(high) < -tolerance) {
		return math.NaN()
	}
	for high-low > 1e-9 {
		if middle := (low + high) / 2; derivative(middle) > 0 {
			low = middle
		} else {
			high = middle
		}
	}
	return low / (most - least)
}

// kaplanMeier returns the risk up to a time, or NaN if the last patient was censored before it.
func (c cohort) kaplanMeier(time float64) float64 {
	if last := c.patients[len(c.patients)-1]; last.time < time && last.event == 0 {
		return math.NaN()
	}

	surviving, atRisk := 1.0, len(c.patients)
	for _, group := range c.groups {
		if group[0].event == 1 && group[0].time <= time {
			surviving *= 1 - float64(len(group))/float64(atRisk)
		}
		atRisk -= len(group)
	}
	return 1 - surviving
}
