package study

import (
	"slices"
	"strings"
	"testing"
)

func TestApproversReadWhatFillingAndJoiningReveal(t *testing.T) {
	for call, want := range map[string][]string{
		"age, hidden = 2":                                          nil,
		"age, missing = mean":                                      {meanRisk},
		"age, missing = typical, simplify = FALSE":                 {byTypical, byReplacing},
		"age, missing = typical, simplify = TRUE":                  {byTypical, byReplacing, simplifyRisk},
		"log(age), missing = typical":                              {byTypical, byCurve, byReplacing},
		"age, missing = typical, simplify = TRUE, tolerant = TRUE": {byTypical, byTolerance, byReplacing, simplifyRisk},

		"age + log(age) - log(age), missing = typical, simplify = TRUE, tolerant = TRUE": {
			byTypical, byTolerance, byCurve, byReplacing, simplifyRisk, leftOutRisk,
		},
	} {
		s, thresholds := settled(t, asks("", "nnet(weight ~ "+call+")"), layered, 3)
		text := strings.Join(s.Brief(Members{Self: "Bern", Others: []string{"Aachen", "Chur"}, Thresholds: thresholds}).Possible(), " ")

		want = append(want, standOutRisk, byOutlier)
		for _, risk := range []string{standOutRisk, byOutlier, meanRisk, byTypical, byCurve, byTolerance, byReplacing, simplifyRisk, leftOutRisk} {
			if got := strings.Contains(text, risk); got != slices.Contains(want, risk) {
				t.Errorf("%s: approvers read %q: %v, want the opposite", call, risk, got)
			}
		}
	}
}

func TestApproversReadThatAnAbsenceCanRevealExactTotals(t *testing.T) {
	for keys, want := range map[string]bool{"": true, "smallest_set = 4\n": false} {
		s, thresholds := settled(t, asks(keys, "nnet(weight ~ age)"), layered, 4)
		b := s.Brief(Members{Self: "Bern", Others: []string{"Aachen", "Chur", "Dresden"}, Thresholds: thresholds})
		if got := strings.Contains(strings.Join(b.Possible(), " "), exactAbsenceRisk); got != want {
			t.Errorf("%q: approvers read of the risk: %v, want %v", keys, got, want)
		}
	}
}

func TestPossibleBeginsWithTheReadersHospitalAndHasOneParagraphForEachCause(t *testing.T) {
	s, thresholds := settled(t, asks("", "nnet(weight ~ age, missing = mean)"), layered, 4)
	b := s.Brief(Members{Self: "Bern", Others: []string{"Aachen", "Chur", "Dresden"}, Thresholds: thresholds})

	want := []string{"work out Bern's totals", "no differential privacy", "misses a round", standOutRisk, meanRisk}
	if !slices.EqualFunc(b.Possible(), want, strings.Contains) {
		t.Errorf("got %q, want paragraphs on %q", b.Possible(), want)
	}
}
