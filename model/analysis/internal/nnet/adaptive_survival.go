package nnet

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/model/table"
)

// This file has what a survival time adds to a network with adaptive = TRUE.

const adaptiveSurvivalReveals = " With noise, how many patients had the event or left the follow-up in each period of time."

// negativeTimes is the rule by which such a time counts as missing. A private draft has no range that would exclude it.
func (n Network) negativeTimes() map[string]func(rows *table.Table, row int) bool {
	if n.time == nil {
		return nil
	}
	return map[string]func(*table.Table, int) bool{
		n.time.Name: func(rows *table.Table, row int) bool { return rows.Columns[n.time.Name][row] < 0 },
	}
}

// addBaseline makes a model one of hazards. Its intercept moves into the baseline, so that the average patient has the ratio 1.
func (n Network) addBaseline(m *fitted.Model, f adaptive.Fit) {
	times, hazards := f.Baseline()
	m.Scale = fitted.Hazard
	m.Baseline = &fitted.Baseline{
		Variable: n.time.Name, Unit: n.time.Unit, NinthDecile: n.time.NinthDecile, Followed: true, Competing: n.hasOtherCauses,
		Times: times, Hazards: num.Multiple(num.Exp(m.Network.Weights[0]), hazards),
	}
	m.Network.Weights[0] = 0
}

// Absolute risks need so many events, unless there is more noise than that of ε = 3.
const eventsForRisks = 400

// survivalFlaws returns what limits the absolute risks of a model of a survival time.
func survivalFlaws(f adaptive.Fit) []curve.Flaw {
	if f.Time == nil {
		return nil
	}

	needed := max(eventsForRisks, f.EventsAgainstNoise())
	if f.Events() >= needed {
		return nil
	}
	return []curve.Flaw{{Summary: fmt.Sprintf(
		"Absolute risks need about %s events, and there are fewer: their mean is often off by more than a tenth.", about(needed))}}
}

// about returns a noisy count as readers see it.
func about(count float64) string {
	return words.Thousands(result.Rows{Used: int(count), About: true}.Told())
}

// scoreSurvival counts the pairs of some tables' rows again, now also across hospitals, as the check of the training does.
func (n Network) scoreSurvival(s scored, tables []*table.Table) {
	var times []float64
	for _, rows := range tables {
		times = append(times, rows.Columns[n.time.Name]...)
	}
	s.evaluation[evalNumerator], s.evaluation[evalDenominator] = concordantPairs(s.scores, times, s.outcomes)
}
