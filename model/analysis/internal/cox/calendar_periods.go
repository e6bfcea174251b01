package cox

import (
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/survival"
	"consilium/model/analysis/result"
	"consilium/model/disclosure"
)

// calendarPeriods returns the periods of a study that a release up to 0.3.0 has finished. It merged the last ones until no patient had
// more than a tenth of their person-time.
func (p Piecewise) calendarPeriods(state engine.State, list []result.Period) []result.Period {
	for len(list) > 0 {
		last := list[len(list)-1]
		from := 0.
		if len(list) > 1 {
			from = list[len(list)-2].Time
		}
		if p.observed(state, from, last.Time) >= float64(disclosure.FewestPatients*(last.Time-from)) {
			break
		}
		if list = list[:len(list)-1]; len(list) > 0 {
			list[len(list)-1] = joinPeriods(list[len(list)-1], last)
		}
	}

	return list
}

// joinPeriods returns both periods as one.
func joinPeriods(t result.Period, next result.Period) result.Period {
	// AtRisk − Exposed is a period's actuarial correction, and the joined period has those of both.
	both := result.Period{Time: next.Time, AtRisk: t.AtRisk, Exposed: t.Exposed + next.Exposed - next.AtRisk}
	for i, n := range t.Ended {
		both.Ended = append(both.Ended, n+next.Ended[i])
	}
	return both
}

// observed returns a lower bound of the person-time between two times: each patient counts as leaving at the start of the step in
// which the exit was counted.
func (p Piecewise) observed(state engine.State, from, to float64) (time float64) {
	if p.by != nil {
		begins := 0.
		for _, m := range p.timePoints(state) {
			time += float64(num.Sum(m.Ended[p.stratum]) * max(0, min(begins, to)-from))
			begins = m.Time
		}
		return time
	}

	for step, patients := range state[survival.KeyTimes] {
		begins := float64(max(0, step-1)) * p.pooledTable().Width(state)
		time += float64(patients * max(0, min(begins, to)-from))
	}
	return time
}
