package report

import "consilium/model/analysis"

// kind holds the fixed texts with which the results page presents one type of answer to lay readers.
type kind struct {
	title     string
	caption   string   // of its table
	explained []string // how to read it
}

const (
	aboutInterval = "The 95 % interval shows how precise an estimate is. " +
		"A small p means that chance alone would rarely give such a difference."
	aboutTerms  = "Each row compares patients who are alike in the other items."
	aboutRisk   = "At risk are the patients who are still observed at that time."
	aboutMedian = "The median is the time by which half of them have had the event."
)

var (
	refusedKind  = kind{title: "Not answered"}
	baselineKind = kind{"Table 1", "Numbers and averages", []string{
		"SD is the standard deviation. Half of the patients lie between the quartiles.",
		"A small p means that chance alone would rarely give such a difference. SMD is the difference in standard deviations."}}
	noisyBaselineKind = kind{baselineKind.title, baselineKind.caption, []string{
		"SD is the standard deviation. SMD is the difference in standard deviations."}}
	survivalKind = kind{"Survival", "Patients without the event, at some times", []string{
		aboutRisk, aboutMedian + " The log-rank test shows how often chance alone would set the curves as far apart."}}
	noisySurvivalKind = kind{survivalKind.title, survivalKind.caption, []string{aboutRisk, aboutMedian}}
	incidenceKind     = kind{"Events by cause", "Patients who have had the event, by its cause", []string{
		"At risk are the patients who are still observed at that time, and have had no event.",
		"Gray's test shows how often chance alone would set the curves of a cause as far apart."}}
	crosstabKind   = kind{"Counts", "Patients", []string{"The test shows how often chance alone would give counts as uneven."}}
	stratifiedKind = kind{title: "Odds ratio within hospitals", explained: []string{oddsRatio}}
	linearKind     = kind{"Differences", "By how much the outcome is higher", []string{aboutTerms, aboutInterval}}
)

const oddsRatio = "An odds ratio of 1 is no difference. 2 is twice the odds of the outcome."

// ratios has the kind for each meaning of exp(estimate).
var ratios = map[string]kind{
	"hazard": {"Hazard ratios", "Hazard ratios: 1 is no difference, 2 is twice as often at any time", []string{aboutTerms, aboutInterval}},
	"odds":   {"Odds ratios", "Odds ratios: 1 is no difference, 2 is twice the odds", []string{aboutTerms, aboutInterval}},
	"risk":   {"Risk ratios", "Risk ratios: 1 is no difference, 2 is twice the risk", []string{aboutTerms, aboutInterval}},
	"rate":   {"Rate ratios", "Rate ratios: 1 is no difference, 2 is twice as often", []string{aboutTerms, aboutInterval}},
}

// kindOf recognises the type of an answer by the fields that it fills.
func kindOf(a analysis.Answer) kind {
	switch {
	case a.Refused != "":
		return refusedKind
	case len(a.Table) > 0 && a.Privacy != nil:
		return noisyBaselineKind
	case len(a.Table) > 0:
		return baselineKind
	case len(a.Curve) > 0 && a.Privacy != nil:
		return noisySurvivalKind
	case len(a.Curve) > 0:
		return curveKind(a).kind
	case len(a.Terms) > 0 && a.Terms[0].Ratio == "":
		return linearKind
	case len(a.Terms) > 0:
		return ratios[a.Terms[0].Ratio]
	case a.MantelHaenszel != nil:
		return stratifiedKind
	case len(a.Counts) > 0:
		return crosstabKind
	}
	return kind{title: "Answer"}
}

// shown describes a survival curve or a cumulative incidence.
type shown struct {
	kind
	share string  // the label of its estimates
	start float64 // its value at time 0
}

// curveKind describes an answer's curves. Those with a cause are cumulative incidences.
func curveKind(a analysis.Answer) shown {
	if a.Curve[0].Cause != "" {
		return shown{incidenceKind, "with the event", 0}
	}
	return shown{survivalKind, "survival", 1}
}
