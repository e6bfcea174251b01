package page

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/node/catalogue"
	"consilium/node/record"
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

	got := fmt.Sprint(study.milestones("bern"), study.decision("aachen"), study.decision("bern"), study.decision("chur"),
		study.decision("dresden"))
	for _, want := range []string{"Chur rejected it.", "Bern stopped it.", "Aachen took no further part.", "Dresden withdrew the approval.",
		"Rejected by Chur", "Stopped by Bern", "Ended for Aachen", "Approval withdrawn by Dresden"} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in %s", want, got)
		}
	}
}

func TestTheRegisterDeniesNoRecipientAfterARestore(t *testing.T) {
	study := recordedStudy{&catalogue.History{}}
	if got := fmt.Sprint(study.recipients("Bern", true)); strings.Contains(got, "Nobody") {
		t.Errorf("after a restore: %s", got)
	}
}
