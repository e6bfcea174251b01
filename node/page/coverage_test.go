package page

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/model/report"
	"consilium/node/record"
	"consilium/node/study/catalogue"
)

// recordOfChur has the given rounds, each of which covers all hospitals.
func recordOfChur(all []string, rounds ...uint64) (events []record.Event) {
	for _, round := range rounds {
		events = append(events, record.Event{Kind: record.Round, Round: &round, Included: all, Values: 10})
	}
	return events
}

func TestAHospitalThatMissedRoundsGivesNoFalseAssurance(t *testing.T) {
	four := []string{"aachen", "bern", "chur", "dresden"}
	five := append(slices.Clone(four), "erfurt")
	absent := func(runs ...report.Absence) *report.Attendance { return &report.Attendance{Rounds: 10, Missing: runs} }
	chur := report.Absence{Hospital: "chur", From: 2, To: 8}

	for name, c := range map[string]struct {
		events []record.Event
		whole  extent
		want   []string
	}{
		"it returned": {recordOfChur(four, 0, 1, 1, 9), extent{3, four, true, absent(chur)},
			[]string{"3 or more hospitals. Chur was missing in steps 3 to 9 (7 of 10 steps)."}},
		"it stayed away": {recordOfChur(four, 0, 1), extent{3, four, true, absent(report.Absence{Hospital: "chur", From: 2, To: 9})},
			[]string{"3 or more", "from step 3 on"}},
		"another left meanwhile": {recordOfChur(five, 0, 1, 9),
			extent{3, five, true, absent(chur, report.Absence{Hospital: "bern", From: 4, To: 5})}, []string{"3 or more", "Bern was missing"}},
		"others may have abstained": {recordOfChur(five, 0, 1, 9), extent{3, five, true, absent(chur)}, []string{"4 or more", "as few as 3"}},
		"the study was stopped":     {recordOfChur(four, 0, 1, 9), extent{floor: 3}, []string{"3 or more", "Chur missed steps 3 to 9."}},
		"the others went on":        {recordOfChur(four, 0, 1), extent{floor: 3}, []string{"3 or more"}},
		"it was run by hand":        {recordOfChur(four, 0, 2), extent{}, []string{"Chur missed step 2.", "may have covered fewer"}},
		"nobody was missing":        {recordOfChur(four, 0, 1), extent{3, four, true, nil}, []string{"4 or more"}},
	} {
		part := record.Register(c.events, "chur", "")
		for _, got := range []string{describeSent(part, c.whole, "Chur"), strings.Join(describeRecipients(part, c.whole, "Chur").Lines, " ")} {
			for _, want := range c.want {
				if !strings.Contains(got, want) {
					t.Errorf("%s: want %q in %q", name, want, got)
				}
			}
		}
	}
}

func TestAStoppedStudyListsItsRoundsOnceEach(t *testing.T) {
	events := append(recordOfChur([]string{"aachen", "bern", "chur"}, 0, 1, 1), record.Event{Kind: record.Ended, Reason: "chur withdrew"})
	sent := describeSent(record.Register(events, "chur", ""), extent{floor: 3}, "Chur")

	got := fmt.Sprint(recordedStudy{&catalogue.History{Events: events}}.milestones(sent, nil), entries(events))
	same(t, strings.Contains(got, "did not finish. Chur sent 20 protected numbers in 2 steps."), true)
	same(t, strings.Contains(got, "without results"), false)
	same(t, strings.Count(got, "counts once"), 1)
}

func TestTheRegisterExplainsAStepWithoutATotal(t *testing.T) {
	got := describeRecipients(record.RegisterEntry{Smallest: 4, HasOpenStep: true}, extent{floor: 4}, "Chur").Lines
	same(t, strings.Contains(strings.Join(got, " "), "Chur sent its encrypted or shared numbers, but saw no total. Its program stopped"), true)
}
