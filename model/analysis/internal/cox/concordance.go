package cox

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
)

// pairSums is the length of the concordance's sum: five counts of pairs, and the squares and the product of two influences of each
// patient, the concordant minus the discordant pairs and all comparable pairs.
const pairSums = 5 + 3

// ownPairs counts the pairs of one patient, each weighted by the other patient's weight.
type ownPairs struct{ concordant, discordant, tied float64 }

// concordance returns a cohort's weighted counts of pairs: concordant, discordant, tied in risk, tied in time, and tied in both. It
// also returns each patient's two influences: see pairSums. A Fenwick tree over the ranks of the scores counts them in O(n log n).
func (c cohort) concordance(scores []float64) (sums []float64, influences [][]float64) {
	distinct := slices.Compact(slices.Sorted(slices.Values(scores)))
	ranks := make([]int, len(scores))
	for i, s := range scores {
		ranks[i], _ = slices.BinarySearch(distinct, s)
	}

	sums, own := make([]float64, 5), make([]ownPairs, len(scores))
	sums[3], sums[4] = c.withLater(ranks, num.NewFenwickTree(len(distinct)), own)
	for i, o := range own { // so far each pair was met once, at its event
		sums[0] += c.weight[i] * o.concordant
		sums[1] += c.weight[i] * o.discordant
		sums[2] += c.weight[i] * o.tied
	}

	c.withEarlier(ranks, num.NewFenwickTree(len(distinct)), own)
	for i, o := range own {
		ahead, all := o.concordant-o.discordant, o.concordant+o.discordant+o.tied
		influences = append(influences, []float64{c.weight[i] * ahead, c.weight[i] * all})
	}
	return sums, influences
}

// withLater compares each patient who has an event with the patients still at risk without one. It returns the pairs that are tied
// in time, with different and with equal risks.
func (c cohort) withLater(ranks []int, there num.FenwickTree, own []ownPairs) (different, same float64) {
	entries := c.latestFirst()
	for _, day := range c.days() {
		var dying []int
		for i := day.from; i < day.to; i++ {
			if c.died[i] {
				dying = append(dying, i)
			} else {
				there.Add(ranks[i], c.weight[i])
			}
		}

		// Time runs backwards, so a patient leaves the risk set when the entry is passed.
		for ; len(entries) > 0 && c.from[entries[0]] >= c.time[day.from]; entries = entries[1:] {
			there.Add(ranks[entries[0]], -c.weight[entries[0]])
		}

		for _, i := range dying {
			own[i].concordant, own[i].discordant, own[i].tied = there.Against(ranks[i])
		}

		slices.SortFunc(dying, func(i, j int) int { return cmp.Compare(ranks[i], ranks[j]) })
		below, alike := 0., 0. // those with a lower rank, and with this one
		for at, i := range dying {
			if at > 0 && ranks[i] != ranks[dying[at-1]] {
				below, alike = below+alike, 0
			}
			different, same = different+c.weight[i]*below, same+c.weight[i]*alike
			alike += c.weight[i]
			there.Add(ranks[i], c.weight[i])
		}
	}

	return different, same
}

// withEarlier compares each patient with the patients who had an event while that patient was at risk.
func (c cohort) withEarlier(ranks []int, died num.FenwickTree, own []ownPairs) {
	compare := func(i int, times float64) {
		lower, higher, same := died.Against(ranks[i])
		own[i].concordant += times * higher
		own[i].discordant += times * lower
		own[i].tied += times * same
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
		list, from = append(list, day{from, to}), to
	}
	return list
}

// pairsOf returns Harrell's concordance with its standard error by the infinitesimal jackknife, and the counts of pairs.
func pairsOf(sums []float64) (share, stdError result.Number, pairs *result.Pairs) {
	// ahead is Somers' D, and the concordance is (1 + D)/2. A patient with the influences a and n moves D by (a − D·n)/all, and square
	// is Σ(a − D·n)², expanded into the summed a², a·n and n².
	all := sums[0] + sums[1] + sums[2]
	ahead := (sums[0] - sums[1]) / all
	square := sums[5] - 2*ahead*sums[6] + ahead*ahead*sums[7]

	return result.Number((1 + ahead) / 2), result.Number(math.Sqrt(square) / (2 * all)),
		&result.Pairs{
			Concordant: result.Count(sums[0]),
			Discordant: result.Count(sums[1]),
			TiedRisk:   result.Count(sums[2]),
			TiedTime:   result.Count(sums[3]),
			TiedBoth:   result.Count(sums[4]),
		}
}
