package studycmd

import (
	"strings"
	"testing"

	"consilium/internal/model/curve"
)

func TestANetworksReportDoesNotRepeatItsAnswer(t *testing.T) {
	r := curve.Report{Question: 2, End: curve.Finished, Chosen: 1, Warnings: []string{"It is flawed.", "It was not judged."}}
	r.Rounds = 1
	r.Votes = 2
	r.Rule = curve.Rule{Metric: "loss", Least: true}
	r.Points = []curve.Point{{Round: 1, Tested: 90, Metrics: map[string]float64{"loss": 0.5}}}
	r.AUC = []curve.AUC{{Metric: "auc", Estimate: 0.8, Interval: [2]float64{0.7, 0.9}}}

	for answers, repeats := range map[string]bool{
		`[{}, {"text": "AUC 0.8. It is flawed."}]`: false,
		`[{}, {"refused": "by another version"}]`:  true,
		`[]`: true,
	} {
		text := curve.Texts(belowAnswers([]curve.Report{r}, decodeAnswers([]byte(answers))))
		for _, said := range []string{"The result is", "too good", "2 votes", "95 %", "flawed"} {
			if strings.Contains(text, said) != repeats || !strings.Contains(text, "not judged") {
				t.Errorf("below %s, want %q: %v, and the other warning, in\n%s", answers, said, repeats, text)
			}
		}
	}
}
