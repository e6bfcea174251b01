package cox

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
)

// pairCounts are weighted counts of the pairs of patients that Harrell's concordance compares.
type pairCounts struct {
	concordant, discordant float64
	tiedRisk, tiedTime     float64
	tiedBoth               float64
}

func (p *pairCounts) add(other pairCounts) {
	p.concordant += other.concordant
	p.discordant += other.discordant
	p.tiedRisk += other.tiedRisk
	p.tiedTime += other.tiedTime
	p.tiedBoth += other.tiedBoth
}

// concordanceSums begin the sum of the diagnostics. The standard error needs two influences of each patient: a, the patient's
// concordant minus discordant pairs, and n, all its comparable pairs.
type concordanceSums struct {
	pairCounts
	aa, an, nn float64 // the sums of a², a·n and n²
}

const concordanceLength = 8

func (s concordanceSums) values() []float64 {
	return []float64{s.concordant, s.discordant, s.tiedRisk, s.tiedTime, s.tiedBoth, s.aa, s.an, s.nn}
}

func concordanceSumsOf(v []float64) concordanceSums {
	return concordanceSums{pairCounts{v[0], v[1], v[2], v[3], v[4]}, v[5], v[6], v[7]}
}

// ownPairs counts the pairs of one patient, each weighted by the other patient's weight.
type ownPairs struct{ concordant, discordant, tied float64 }

// concordance returns a cohort's pairs, and each patient's influences a and n: see [concordanceSums]. A Fenwick tree over the ranks of
// the scores counts them in O(n log n).
func (c cohort) concordance(scores []float64) (pairs pairCounts, influences [][]float64) {
	distinct := slices.Compact(slices.Sorted(slices.Values(scores)))
	ranks := make([]int, len(scores))
	for i, s := range scores {
		ranks[i], _ = slices.BinarySearch(distinct, s)
	}

	own := make([]ownPairs, len(scores))
	pairs.tiedTime, pairs.tiedBoth = c.withLater(ranks, num.NewFenwickTree(len(distinct)), own)
	for i, o := range own { // so far each pair was met once, at its event
		pairs.concordant += c.weight[i] * o.concordant
		pairs.discordant += c.weight[i] * o.discordant
		pairs.tiedRisk += c.weight[i] * o.tied
	}

	c.withEarlier(ranks, num.NewFenwickTree(len(distinct)), own)
	for i, o := range own {
		a := o.concordant - o.discordant
		n := o.concordant + o.discordant + o.tied
		influences = append(influences, []float64{c.weight[i] * a, c.weight[i] * n})
	}
	return pairs, influences
}

// withLater compares each patient who has an event with the patients still at risk without one. It returns the pairs that are tied
// in time, with different and with equal risks.
func (c cohort) withLater(ranks []int, riskSet num.FenwickTree, own []ownPairs) (different, same float64) {
	entries := c.latestFirst()
	for _, day := range c.days() {
		var dying []int
		for i := day.from; i < day.to; i++ {
			if c.died[i] {
				dying = append(dying, i)
			} else {
				riskSet.Add(ranks[i], c.weight[i])
			}
		}

		// Time runs backwards, so a patient leaves the risk set when the entry is passed.
		for ; len(entries) > 0 && c.from[entries[0]] >= c.time[day.from]; entries = entries[1:] {
			riskSet.Add(ranks[entries[0]], -c.weight[entries[0]])
		}

		for _, i := range dying {
			own[i].concordant, own[i].discordant, own[i].tied = riskSet.Against(ranks[i])
		}

		slices.SortFunc(dying, func(i, j int) int { return cmp.Compare(ranks[i], ranks[j]) })
		var below, tied float64 // those with a lower rank, and with this one
		for at, i := range dying {
			if at > 0 && ranks[i] != ranks[dying[at-1]] {
				below += tied
				tied = 0
			}
			different += c.weight[i] * below
			same += c.weight[i] * tied
			tied += c.weight[i]
			riskSet.Add(ranks[i], c.weight[i])
		}
	}

	return different, same
}

// withEarlier compares each patient with the patients who had an event while that patient was at risk.
func (c cohort) withEarlier(ranks []int, died num.FenwickTree, own []ownPairs) {
	compare := func(i int, sign float64) {
		lower, higher, same := died.Against(ranks[i])
		own[i].concordant += sign * higher
		own[i].discordant += sign * lower
		own[i].tied += sign * same
	}

	// Time runs forwards. A patient's pairs are the events up to the exit, minus those up to the entry. Events of the same day count
	// for a censored patient, and not for one who has the event too.
	entries := c.latestFirst()
	for _, day := range slices.Backward(c.days()) {
		for ; len(entries) > 0 && c.from[entries[len(entries)-1]] < c.time[day.from]; entries = entries[:len(entries)-1] {
			compare(entries[len(entries)-1], -1)
		}

		for i := day.from; i < day.to; i++ {
			if c.died[i] {
				compare(i, 1)
			}
		}

		for i := day.from; i < day.to; i++ {
			if c.died[i] {
				died.Add(ranks[i], c.weight[i])
			}
		}

		for i := day.from; i < day.to; i++ {
			if !c.died[i] {
				compare(i, 1)
			}
		}
	}
}

// day holds the patients who were last seen at one time.
type day struct{ from, to int }

// days groups the patients by exit time, the latest first.
func (c cohort) days() (list []day) {
	for from := 0; from < len(c.time); {
		to := from + 1
		for to < len(c.time) && c.time[to] == c.time[from] {
			to++
		}
		list = append(list, day{from, to})
		from = to
	}
	return list
}

// result returns Harrell's concordance with its standard error by the infinitesimal jackknife, and the counts of pairs.
func (s concordanceSums) result() (concordance, stdError result.Number, pairs *result.Pairs) {
	// With Somers' D the concordance is (1 + D)/2. A patient moves D by (a − D·n)/comparable, and squares is Σ(a − D·n)².
	comparable := s.concordant + s.discordant + s.tiedRisk
	d := (s.concordant - s.discordant) / comparable
	squares := s.aa - 2*d*s.an + d*d*s.nn

	return result.Number((1 + d) / 2), result.Number(math.Sqrt(squares) / (2 * comparable)),
		&result.Pairs{
			Concordant: result.Count(s.concordant),
			Discordant: result.Count(s.discordant),
			TiedRisk:   result.Count(s.tiedRisk),
			TiedTime:   result.Count(s.tiedTime),
			TiedBoth:   result.Count(s.tiedBoth),
		}
}
