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
	}

	got := fmt.Sprint(study.milestones("bern"))
	for _, want := range []string{"Chur rejected it.", "Bern stopped it.", "Aachen took no further part."} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in %s", want, got)
		}
	}
}
