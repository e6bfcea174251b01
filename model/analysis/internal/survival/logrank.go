package survival

import (
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
)

// logRankSums are the score of the log-rank test, observed minus expected events in each group, and its covariance (Mantel 1966, Cancer
// Chemotherapy Reports 50, 163). The first group is left out, since the scores add up to 0. Both add up over strata, so the secure sum
// of the hospitals' values gives the test stratified by hospital.
type logRankSums struct {
	difference []float64
	covariance []float64 // upper triangle
}

func newLogRank(groups int) logRankSums {
	return logRankSums{make([]float64, groups-1), make([]float64, cholesky.TriangleLength(groups-1))}
}

// logRankOf is the inverse of values.
func logRankOf(values []float64, groups int) logRankSums {
	return logRankSums{values[1:groups], values[groups:]}
}

func (l logRankSums) length() int { return len(l.values()) }

// values returns the sums as one vector. It begins with a 0, so that it is not empty when there is only one group.
func (l logRankSums) values() []float64 {
	return append(append([]float64{0}, l.difference...), l.covariance...)
}

// logRank computes the sums from a life table by group.
func logRank(points []TimePoint, groups int) logRankSums {
	l := newLogRank(groups)
	for _, m := range points {
		var events, risk float64
		for g := range groups {
			events += m.events(g)
			risk += m.atRisk[g]
		}

		if events == 0 {
			continue
		}

		// Given the number of events, their division among the groups is hypergeometric.
		variance := 0.0
		if risk > 1 {
			variance = events * (risk - events) / (risk - 1)
		}

		for g := 1; g < groups; g++ {
			share := m.atRisk[g] / risk
			l.difference[g-1] += m.events(g) - events*share
			l.covariance[cholesky.Triangle(groups-1, g-1, g-1)] += variance * share
			for h := g; h < groups; h++ {
				l.covariance[cholesky.Triangle(groups-1, g-1, h-1)] -= variance * share * m.atRisk[h] / risk
			}
		}
	}

	return l
}

// test returns the χ² test of differenceᵀ·covariance⁻¹·difference. A group without patients at risk adds no degree of freedom.
func (l logRankSums) test() *result.Test {
	c := fit.Factorise(l.covariance, len(l.difference))
	u := c.Forward(l.difference)
	return fit.ChiSquared(cholesky.Dot(u, u), len(l.difference)-len(c.Dependent))
}
