package study

import (
	"slices"
	"testing"
)

func TestApproversReadWhatFillingAndJoiningReveal(t *testing.T) {
	for options, want := range map[string][]string{
		"hidden = 2":                          nil,
		"missing = mean":                      {meanRisk},
		"missing = typical, simplify = FALSE": {typicalRisk},
		"missing = typical, simplify = TRUE":  {typicalRisk, simplifyRisk},
	} {
		s, thresholds := settled(t, asks("", "nnet(weight ~ age, "+options+")"), layered, 3)
		b := s.Brief(Members{Self: "Bern", Others: []string{"Aachen", "Chur"}, Thresholds: thresholds})
		for _, risk := range []string{meanRisk, typicalRisk, simplifyRisk} {
			if got := slices.Contains(b.Possible, risk); got != slices.Contains(want, risk) {
				t.Errorf("%s: approvers read %q: %v, want the opposite", options, risk, got)
			}
		}
	}
}

func TestApproversReadThatAnAbsenceCanRevealExactTotals(t *testing.T) {
	for keys, want := range map[string]bool{"": true, "smallest_set = 4\n": false} {
		s, thresholds := settled(t, asks(keys, "nnet(weight ~ age)"), layered, 4)
		b := s.Brief(Members{Self: "Bern", Others: []string{"Aachen", "Chur", "Dresden"}, Thresholds: thresholds})
		if got := slices.Contains(b.Possible, exactAbsenceRisk); got != want {
			t.Errorf("%q: approvers read of the risk: %v, want %v", keys, got, want)
		}
	}
}
