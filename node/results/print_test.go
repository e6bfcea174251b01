package results

import (
	"strings"
	"testing"

	"consilium/model/analysis"
	"consilium/model/analysis/result"
	"consilium/model/curve"
	"consilium/model/privacy"
	"consilium/model/report"
)

// secondNetwork returns the report of a training that Oak has missed half of.
func secondNetwork() curve.Report {
	r := curve.Report{Question: 2, End: curve.Finished, Chosen: 8, Votes: 2, Warnings: []string{"It is flawed.", "It was not judged."}}
	r.Rounds = 8
	r.Hospitals = []string{"ash", "birch", "cedar", "oak"}
	r.Absences = []curve.Absence{{Hospital: "oak", From: 2, To: 5}}
	r.Rule = curve.Rule{Metric: "loss", Least: true}
	r.Points = []curve.Point{{Round: 8, Tested: 90, Metrics: map[string]float64{"loss": 0.5}}}
	r.AUC = []curve.AUC{{Metric: "auc", Estimate: 0.8, Interval: [2]float64{0.7, 0.9}}}
	return r
}

func networkAnswer() analysis.Answer {
	return analysis.Answer{
		Question: "nnet(ill ~ age)", Network: &result.Network{}, Glance: map[string]analysis.Number{"auc": 0.8}, Note: "It is flawed.",
	}
}

func TestANetworksReportDoesNotRepeatItsAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		answers []analysis.Answer
		isWhole bool
	}{
		"answered": {[]analysis.Answer{{}, networkAnswer()}, false},
		"refused":  {[]analysis.Answer{{}, {Refused: "by another version"}}, true},
		"stopped":  {nil, true},
	} {
		text := Text(report.Page{Answers: c.answers, Trainings: []curve.Report{secondNetwork()}}, Reader{})
		for _, said := range []string{"The result is", "too good", "2 votes", "95 %"} {
			if strings.Contains(text, said) != c.isWhole {
				t.Errorf("%s: want %q: %v, in\n%s", name, said, c.isWhole, text)
			}
		}
		for _, once := range []string{"flawed", "not judged", "Oak missed much"} {
			if strings.Count(text, once) != 1 {
				t.Errorf("%s: want %q once in\n%s", name, once, text)
			}
		}
	}
}

func TestFindingsAndOmissionsFollowTheFiguresOfTheirNetwork(t *testing.T) {
	page := report.Page{Answers: []analysis.Answer{networkAnswer(), networkAnswer()}, Trainings: []curve.Report{secondNetwork()}}
	text := Text(page, Reader{Findings: []string{"Glucose differs."}})

	first := "Result: AUC 0.80.\nGlucose differs.\nnnet(ill ~ age)\n"
	second := "Result: AUC 0.80.\nOak missed much of this model's training, so it may serve that hospital's patients worse.\nnnet(ill ~ age)\n"
	if !strings.HasPrefix(text, first) || !strings.Contains(text, second) {
		t.Errorf("want\n%sand\n%sin\n%s", first, second, text)
	}
}

func TestTheShortSummaryKeepsEveryWarningAndAbsence(t *testing.T) {
	answer, training := networkAnswer(), secondNetwork()
	answer.Note = "Inputs: age. " + answer.Note
	answer.NoteFacts.Details = []string{"Inputs: age."}
	answer.Privacy = &privacy.Guarantee{Epsilon: 3, Delta: 1e-5}
	training.Question = 1
	page := report.Page{Answers: []analysis.Answer{answer}, Trainings: []curve.Report{training}}

	const figures = "A regression predicts ill: AUC 0.80.\n"
	const rest = `Glucose differs.
Oak was in 4 of 8 rounds, and missing in rounds 2 to 5.
Oak missed much of this model's training, so it may serve that hospital's patients worse.
It was not judged.
It is flawed.
Noise protects each patient (epsilon = 3, delta = 0.00001).
`
	for hasFigures, want := range map[bool]string{false: figures + rest, true: rest} {
		if got := Text(page, Reader{Findings: []string{"Glucose differs."}, IsBrief: true, HasFigures: hasFigures}); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	}
}

func TestASurvivalFigureNamesWhomItLacks(t *testing.T) {
	answer, training := networkAnswer(), secondNetwork()
	answer.Glance = map[string]analysis.Number{"concordance": 0.67}
	training.Question, training.Untested, training.Metrics = 1, []string{"oak"}, []string{"loss"}
	page := report.Page{Answers: []analysis.Answer{answer}, Trainings: []curve.Report{training}, Hospitals: training.Hospitals}

	const lacks = "lack the test examples of Oak."
	if text := Text(page, Reader{IsBrief: true}); !strings.Contains(text, lacks) {
		t.Errorf("want %q in\n%s", lacks, text)
	}
	if text := Text(page, Reader{IsBrief: true, HasFigures: true}); strings.Contains(text, lacks) {
		t.Errorf("a rehearsal's table covers all hospitals, but is followed by\n%s", text)
	}
	html, err := report.HTML(page)
	for _, want := range []string{lacks, "and Oak (the training partly lacks Oak)"} {
		if err != nil || !strings.Contains(string(html), want) {
			t.Errorf("want %q in the page, got the error %v", want, err)
		}
	}
}
