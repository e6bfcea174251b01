package analysis

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// This file computes from the pooled table what a study knows only in intervals. TestLeukaemia holds the curves to R's.

// curvesByDay is survfit(Surv(time, event) ~ by) with a step at each patient's time. by may be "1".
func curvesByDay(all *table.Table, time, event, by string) Answer {
	return curvesByDayOn("", all, time, event, by)
}

// curvesByDayOn is curvesByDay with confidence intervals on the scale confType.
func curvesByDayOn(confType string, all *table.Table, time, event, by string) (a Answer) {
	a.ConfType = confType
	endings := all.Dictionary.Find(event).Levels
	var causes []string
	if len(endings) > 2 {
		causes = endings[1:]
	}

	add := func(strata string, rows *table.Table) {
		var periods []result.Period
		atRisk := float64(rows.Rows)
		for _, day := range slices.Compact(slices.Sorted(slices.Values(rows.Columns[time]))) {
			ended := make([]float64, len(endings))
			for i, own := range rows.Columns[time] {
				ended[int(rows.Columns[event][i])] += num.Indicator(own == day)
			}
			periods = append(periods, result.Period{Time: day, AtRisk: atRisk, Exposed: atRisk, Ended: ended})
			atRisk -= num.Sum(ended)
		}

		curve := result.Curves(strata, causes, periods, confType)
		a.Curve = append(a.Curve, curve...)
		if causes == nil {
			a.Median = append(a.Median, result.MedianOf(strata, curve, false))
		}
	}

	if by == "1" {
		add("all", all)
		return a
	}
	for g, level := range all.Dictionary.Find(by).Levels {
		add(by+"="+level, all.Select(func(row int) bool { return int(all.Columns[by][row]) == g }))
	}
	return a
}

// wilcoxonZ is the absolute z of wilcox.test(x ~ group), from midranks and with the corrections for ties and continuity.
func wilcoxonZ(x, group []float64) float64 {
	n := float64(len(x))
	second := num.Sum(group)
	var sum, squares float64 // of centred ranks
	for i := range x {
		rank := 0.
		for _, other := range x {
			rank += (num.Indicator(other < x[i]) - num.Indicator(other > x[i])) / 2
		}
		sum += rank * group[i]
		squares += rank * rank
	}
	return max(0, math.Abs(sum)-0.5) / math.Sqrt(squares*second*(n-second)/n/(n-1))
}

// quantile is R's default, type 7.
func quantile(values []float64, share float64) float64 {
	values = slices.Sorted(slices.Values(slices.DeleteFunc(slices.Clone(values), math.IsNaN)))
	rank, weight := math.Modf(share * float64(len(values)-1))
	lower := values[int(rank)]
	return lower + weight*(values[min(int(rank)+1, len(values)-1)]-lower)
}
