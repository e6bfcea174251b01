package main

import (
	"strings"
	"testing"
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
