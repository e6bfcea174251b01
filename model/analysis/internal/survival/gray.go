package survival

import "consilium/model/analysis/internal/num"

// Gray's test compares the cumulative incidence of one cause between groups, under competing risks (Gray 1988, Annals of Statistics 16,
// 1141). It is a log-rank test on the subdistribution risk set, in which a patient with a competing event stays at risk for as long as
// the patient would have remained uncensored. Scores and covariances add up over strata, and so over hospitals.

// gray returns the score of Gray's test for one cause and its covariance, from a life table by group.
func gray(points []TimePoint, groups, cause int) logRankSums {
	v := newGrayVariance(groups)
	sums := newLogRank(groups)
	incidence := 0. // of the cause in all groups, if they do not differ
	// before each time: without any event, and with this one
	surviving := make([]float64, groups)
	own := make([]float64, groups)
	for g := range surviving {
		surviving[g] = 1
	}

	for _, m := range points {
		// atRisk/surviving estimates how many of a group would be uncensored if no event removed anybody; weight is its total. Times 1
		// − own it is the group's subdistribution risk set, in proportion to which the events that happened are expected.
		var events, weight, subdistribution float64
		for g := range groups {
			if m.atRisk[g] > 0 {
				events += m.Ended[g][cause]
				weight += m.atRisk[g] / surviving[g]
				subdistribution += m.atRisk[g] * (1 - own[g]) / surviving[g]
			}
		}

		if weight == 0 {
			break
		}

		for g := 1; g < groups; g++ {
			if m.atRisk[g] > 0 {
				sums.difference[g-1] += m.Ended[g][cause] - events*m.atRisk[g]*(1-own[g])/surviving[g]/subdistribution
			}
		}

		next := incidence + events/weight
		v.addTime(m, cause, surviving, events, weight, incidence, next)
		for g := range groups {
			if m.atRisk[g] > 0 {
				own[g] += surviving[g] * m.Ended[g][cause] / m.atRisk[g]
				surviving[g] *= 1 - m.events(g)/m.atRisk[g]
			}
		}
		incidence = next
	}
	sums.covariance = v.covariance()
	return sums
}

// grayVariance accumulates the covariance of Gray's score. An event in group k moves score i at once, and again through the estimated
// incidence at all later times. Its whole influence is a + carry·L, where L is the final value of later[i][k] and a is known at the
// time of the event. So the products of two influences are summed in three parts, which covariance combines.
type grayVariance struct {
	groups int
	later  [][]float64 // how a change of the incidence moves each score, by the group that changes
	sum    [][]float64 // Σ aᵢ·aⱼ·variance
	cross  [][]float64 // Σ aᵢ·carry·variance, by the group of the event
	own    []float64   // Σ stays²·variance, by the group of the event
}

func newGrayVariance(groups int) *grayVariance {
	square := func() (rows [][]float64) {
		for range groups {
			rows = append(rows, make([]float64, groups))
		}
		return rows
	}
	return &grayVariance{groups, square(), square(), square(), make([]float64, groups)}
}

// addTime adds one time. surviving is each group's survival just before it, and before and after are the pooled incidence.
func (v *grayVariance) addTime(m TimePoint, cause int, surviving []float64, events, weight, before, after float64) {
	moves := make([][]float64, v.groups) // of each score, by one event in a group
	for i := range moves {
		moves[i] = make([]float64, v.groups)
		for k := range v.groups {
			if m.atRisk[i] > 0 && m.atRisk[k] > 0 {
				share := m.atRisk[k] / surviving[k] / weight
				moves[i][k] = m.atRisk[i] / surviving[i] * (num.Indicator(i == k) - share)
				v.later[i][k] += moves[i][k] * events / (weight * (1 - before))
			}
		}
	}

	for k := range v.groups {
		if m.atRisk[k] == 0 {
			continue
		}

		left := surviving[k] * (1 - m.events(k)/m.atRisk[k])

		// Events of the cause, with the hypergeometric correction for ties.
		if events > 0 {
			carry := 1.
			variance := surviving[k] * events / (weight * m.atRisk[k])
			if left > 0 {
				carry = 1 - (1-after)/left
			}
			if events > 1 {
				variance *= 1 - (events-1)/(weight*surviving[k]-1)
			}
			v.add(k, carry, variance, func(i int) float64 { return moves[i][k] })
		}

		// Competing events move no score at once, only through the later incidence.
		if others := m.events(k) - m.Ended[k][cause]; others > 0 && left > 0 {
			variance := surviving[k] * surviving[k] * others / (m.atRisk[k] * m.atRisk[k])
			if others > 1 {
				variance *= 1 - (others-1)/(m.atRisk[k]-1)
			}
			v.add(k, (1-after)/left, variance, func(int) float64 { return 0 })
		}
	}
}

// add accumulates the influence of the events in group k at the current time. moves gives their immediate effect on each group's score.
func (v *grayVariance) add(k int, carry, variance float64, moves func(group int) float64) {
	v.own[k] += carry * carry * variance
	for i := range v.groups {
		a := moves(i) - carry*v.later[i][k]
		v.cross[i][k] += a * carry * variance
		for j := range v.groups {
			v.sum[i][j] += a * (moves(j) - carry*v.later[j][k]) * variance
		}
	}
}

// covariance returns the upper triangle for all groups but the first.
func (v *grayVariance) covariance() (triangle []float64) {
	for i := 1; i < v.groups; i++ {
		for j := i; j < v.groups; j++ {
			x := v.sum[i][j]
			for k := range v.groups {
				x += v.later[i][k]*v.later[j][k]*v.own[k] + v.later[i][k]*v.cross[j][k] + v.later[j][k]*v.cross[i][k]
			}
			triangle = append(triangle, x)
		}
	}
	return triangle
}
