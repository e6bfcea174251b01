package main

import (
	"strings"
	"testing"
	"time"
)

func TestMistypedCommandIsNamedBeforeItsFlags(t *testing.T) {
	for typed, want := range map[string]string{
		"stauts --home alder":                 `unknown command "stauts"; did you mean "status"`,
		"--home alder stauts":                 `unknown command "stauts"; did you mean "status"`,
		"--quiet study aprove net --home=a":   `unknown command "aprove"; did you mean "approve"`,
		"study --home alder aprove net --yes": `unknown command "aprove"; did you mean "approve"`,
		"study --home alder":                  "unknown flag --home of hospital-node study",
		"status --hoem alder":                 "did you mean --home?",
	} {
		var said strings.Builder
		if code := execute(t.Context(), strings.Fields(typed), &said, &said); code != exitInput || !strings.Contains(said.String(), want) {
			t.Errorf("%s: exit code %d, %s", typed, code, &said)
		}
	}
}

func TestOnlySlowStepsPrintProgress(t *testing.T) {
	var out strings.Builder
	var now time.Time
	report := (&app{stderr: &out}).slowSteps(func() time.Time { return now })
	for done := 1000; done <= 5000; done += 1000 {
		now = now.Add(time.Second)
		report("files checked", done, 5000)
	}
	if want := "2,000 of 5,000 files checked\n4,000 of 5,000 files checked\n"; out.String() != want {
		t.Errorf("got %v, want %v", out.String(), want)
	}
}
