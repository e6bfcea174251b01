package study

import (
	"slices"
	"strings"
	"testing"
)

func TestEachRiskHasOneLineAndTheGravestIsFirst(t *testing.T) {
	s, thresholds := settled(t, asks("", "nnet(weight ~ age, missing = mean)"), layered, 4)
	b := s.Brief(Members{Self: "Bern", Others: []string{"Aachen", "Chur", "Dresden"}, Thresholds: thresholds})
	b.Possible = append(b.Possible, mergedRisk, "A risk without a summary.")

	want := []string{
		"reconstruct the data of single patients", "who stands out", "very few patients lack", "estimate its totals",
		"Those totals can show", "lacks an item altogether", "work out Bern's totals", "A risk without a summary.", "the proposer merged",
	}
	if got, isShortened := b.Risks(); !slices.EqualFunc(got, want, strings.Contains) || !isShortened {
		t.Errorf("got %q, want lines on %q", got, want)
	}

	for _, summary := range riskSummaries {
		if len(strings.Fields(summary.line)) > 20 || strings.Contains(summary.line, ". ") {
			t.Errorf("%q is not one sentence of at most 20 words", summary.line)
		}
	}
}

func TestOnlyAJointKeyIsSaidToBeNobodysAlone(t *testing.T) {
	s := &Study{Scheme: "paillier"}
	for want, m := range map[string]Members{"no hospital has alone": {}, "one party made": {DealtKey: true}, "test key": {TestKey: true}} {
		if got := s.describeScheme(m); !strings.Contains(got, want) || strings.Contains(got, "alone") != strings.Contains(want, "alone") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
