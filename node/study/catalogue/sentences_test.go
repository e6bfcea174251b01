package catalogue

import (
	"testing"

	"consilium/node/record"
)

func TestOnlyTheProposersOwnNoIsAStop(t *testing.T) {
	proposal := record.Event{Kind: record.Asked, Study: "pilot", Hash: "1", Hospital: "bern"}
	for want, e := range map[string]record.Event{
		"Bern stopped pilot.":                 {Hash: "1", Hospital: "bern", Answer: "no"},
		"Bern approved pilot.":                {Hash: "1", Hospital: "bern", Answer: "yes"},
		"Bern took no further part in pilot.": {Hash: "1", Hospital: "bern", Answer: "no", Follows: true},
		"Bern rejected pilot.":                {Hash: "2", Hospital: "bern", Answer: "no"},
		"Chur rejected pilot.":                {Hash: "1", Hospital: "chur", Answer: "no"},
	} {
		e.Kind = record.Answered
		e.Study = "pilot"
		events := []record.Event{proposal, e}

		if got := Sentences(events)[1]; got != want || events[1].Answer != e.Answer {
			t.Errorf("got %q and the answer %q, want %q and %q", got, events[1].Answer, want, e.Answer)
		}
	}
}

func TestANoAfterTheSameHospitalsYesIsAWithdrawal(t *testing.T) {
	approval := record.Event{Kind: record.Answered, Study: "pilot", Hash: "1", Hospital: "bern", Answer: "yes"}
	for want, e := range map[string]record.Event{
		"Bern withdrew the approval of pilot.": {Hash: "1", Hospital: "bern"},
		"Bern took no further part in pilot.":  {Hash: "1", Hospital: "bern", Follows: true},
		"Bern rejected pilot.":                 {Hash: "2", Hospital: "bern"},
		"Chur rejected pilot.":                 {Hash: "1", Hospital: "chur"},
	} {
		e.Kind = record.Answered
		e.Study = "pilot"
		e.Answer = "no"

		if got := Sentences([]record.Event{approval, e})[1]; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
