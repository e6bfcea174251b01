package live

import (
	"strings"
	"testing"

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
		if strings.Count(told, c.ending) != 1 || strings.Contains(told, "PREDICT") != (c.command != "") {
			t.Errorf("want %q once, and a command only for a model, in\n%s", c.ending, told)
		}
		expectAll(t, told, r.Text, c.command)
		expectAll(t, s.render(t, ""), "The study "+c.ending, r.Text, r.Another, c.command)
	}
}

func TestNoFaultHasTheButtonOfAPace(t *testing.T) {
	if page := newScript("north", "south", "east").render(t, ""); strings.Count(page, ">Slow<") != 1 {
		t.Errorf("want one button Slow in\n%s", page)
	}
}
