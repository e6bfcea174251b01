package recordtext

import (
	"testing"

	"consilium/node/record"
)

func TestOnlyTheProposersOwnNoIsAStop(t *testing.T) {
	proposal := record.Event{Kind: record.Asked, Study: "pilot", Hash: "1", Hospital: "bern"}
	for want, e := range map[string]record.Event{
		"Bern stopped pilot.":              {Hash: "1", Hospital: "bern", Answer: "no"},
		"Bern approved pilot.":             {Hash: "1", Hospital: "bern", Answer: "yes"},
		"Bern did not take part in pilot.": {Hash: "1", Hospital: "bern", Answer: "no", Follows: true},
		"Bern rejected pilot.":             {Hash: "2", Hospital: "bern", Answer: "no"},
		"Chur rejected pilot.":             {Hash: "1", Hospital: "chur", Answer: "no"},
	} {
		e.Kind = record.Answered
		e.Study = "pilot"
		events := []record.Event{proposal, e}

		if got := Sentences(events)[1]; got != want || events[1].Answer != e.Answer {
			t.Errorf("got %q and the answer %q, want %q and %q", got, events[1].Answer, want, e.Answer)
		}
	}
}
