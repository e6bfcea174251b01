package live

import (
	"strings"
	"testing"

	"consilium/model/curve"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

func TestTheEndOfAStudyIsShownOnceWithItsResult(t *testing.T) {
	model := func(title string) answer { return answer{Title: title, Model: &struct{}{}} }
	refused := answer{Refused: "too many weights"}

	for _, c := range []struct {
		answers         []answer
		ending, command string
	}{
		{[]answer{model("Risk")}, "has finished.", "PREDICT"},
		{[]answer{model("Risk"), model("Stay"), refused}, "has ended, with 1 of 3 questions unanswered.", "PREDICT --title Stay"},
		{[]answer{refused}, "has ended without an answer.", ""},
	} {
		r := &result{Text: "The figures.", Another: "PROPOSE", study: "2"}
		r.addAnswers(c.answers, "PREDICT")

		// No poll has seen this study run, and the second asks a node that has no result yet.
		s := newScript("north", "south", "east")
		study := &service.Listed{Name: "quick", Hash: "2", State: proposal.Finished}
		for _, found := range []*result{r, nil, r} {
			s.setOverview(overview{study: study, result: found})
		}

		told := strings.Join(s.told, "\n")
		if strings.Count(told, c.ending) != 1 || strings.Contains(told, "predict") != (c.command != "") {
			t.Errorf("want %q once, and a command only for a model, in\n%s", c.ending, told)
		}
		expectAll(t, told, r.Text, r.Another, c.command+"\n")
		expectAll(t, s.render(t, ""), "The study "+c.ending, r.Text, r.Another, c.command)
	}
}

func TestNoFaultHasTheButtonOfAPace(t *testing.T) {
	if page := newScript("north", "south", "east").render(t, ""); strings.Count(page, ">Slow<") != 1 {
		t.Errorf("want one button Slow in\n%s", page)
	}
}

func TestAResultSaysWhetherJoiningHasHelped(t *testing.T) {
	own := curve.Own{Hospital: "north", Points: []curve.Point{{Round: 3, Metrics: map[string]float64{"loss": 0.6, "mse": 40}}}}
	if got := describeGain(curve.Report{Chosen: 3, Own: []curve.Own{own}}); got != "" {
		t.Errorf("without a model of its own: %s", got)
	}

	for want, alone := range map[string]map[string]float64{
		"may have helped North, but the gain is not certain. At North the joint model has a loss of 0.600": {"loss": 0.7},
		"no clear difference to North. At North the joint model has a mean squared error of 40":            {"mse": 40.1},
		"may not have helped North": {"mse": 30},
	} {
		own.Alone = alone
		expectAll(t, describeGain(curve.Report{Question: 1, Chosen: 3, Own: []curve.Own{own}}), want)
	}

	own.Alone["auc"] = 0.75
	own.Comparison = &curve.Comparison{AUC: 0.85, Difference: 0.1, Interval: [2]float64{0.02, 0.18}}
	expectAll(t, describeGain(curve.Report{Chosen: 3, Own: []curve.Own{own}}), "an AUC of 0.850", "Joining has helped North")
}
