package page

import (
	"fmt"
	"strings"
	"testing"

	"consilium/node/record"
	"consilium/node/study/catalogue"
)

func TestOnlyARejectionIsShownAsOne(t *testing.T) {
	study := recordedStudy{&catalogue.History{}}
	study.Events = []record.Event{
		{Kind: record.Asked, Hospital: "bern"},
		{Kind: record.Answered, Answer: "no", Hospital: "chur"},
		{Kind: record.Answered, Answer: "no", Hospital: "bern"},
		{Kind: record.Answered, Answer: "no", Hospital: "aachen", Follows: true},
		{Kind: record.Answered, Answer: "yes", Hospital: "dresden"},
		{Kind: record.Answered, Answer: "no", Hospital: "dresden"},
	}

	got := fmt.Sprint(study.milestones("", nil))
	for _, hospital := range []string{"aachen", "bern", "chur", "dresden"} {
		got += fmt.Sprint(describeOwnDecisions(record.Register(study.Events, hospital, "")))
	}
	for _, want := range []string{"Chur rejected it.", "Bern stopped it.", "Aachen took no further part.", "Dresden withdrew the approval.",
		"Rejected by Chur", "Stopped by Bern", "Ended for Aachen", "Approval withdrawn by Dresden"} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in %s", want, got)
		}
	}
}

func TestTheRegisterDeniesNoRecipientAfterARestore(t *testing.T) {
	for _, e := range []record.RegisterEntry{{MayLackSteps: true}, {MayLackSteps: true, Recipients: []string{"bern", "chur"}, Smallest: 2}} {
		got := fmt.Sprint(describeRecipients(e, extent{}, "Bern"), describeOwnDecisions(e))
		if strings.Contains(got, "Nobody.") || strings.Contains(got, "None yet") || !strings.Contains(got, "restored from a backup") {
			t.Errorf("after a restore: %s", got)
		}
	}
}
