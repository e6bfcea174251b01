package record

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAHospitalsPartEndsWithItsNo(t *testing.T) {
	at := func(hour int) time.Time { return time.Date(2027, 3, 1, hour, 0, 0, 0, time.UTC) }
	events := []Event{
		{Kind: Began, Study: "stay", Time: at(9)},
		{Kind: Answered, Study: "stay", Hospital: "bern", Answer: "no", Time: at(10)},
		{Kind: Answered, Study: "stay", Hospital: "chur", Answer: "no", Time: at(11)},
		{Kind: Ended, Study: "stay", Time: at(17)},
	}

	for _, known := range [][]Event{events[:2], events} {
		if got := groupByStudy(known, "bern", "stay")[0].describeParticipation(); !strings.Contains(got, "09:00 to 10:00 UTC") {
			t.Errorf("after %d events: %s", len(known), got)
		}
	}
}

func TestAReceiptSaysWhoSaidNoAndInWhatWay(t *testing.T) {
	no := func(hospital string) Event {
		return Event{Time: at(10, 0), Kind: Answered, Study: "los-pilot", Hash: "5d", Hospital: hospital, Answer: "no", Person: "DPO"}
	}
	follows := func(hospital string) Event {
		e := no(hospital)
		e.Follows = true
		e.Reason = "too few hospitals take part"
		return e
	}

	const proposed = 5 // by bern; aachen and dresden have approved
	for want, answers := range map[string][]Event{
		"DPO withdrew the approval on 3 May 2026.": {no("dresden"), follows("chur")},
		"Aachen withdrew the approval.":            {no("aachen")},
		"Bern stopped it.":                         {no("bern")},
		"Dresden's part ended on 3 May 2026: too few hospitals take part. Chur rejected it.": {follows("dresden"), no("chur")},
	} {
		got := receiptOf(append(pilot()[:proposed], answers...), "los-pilot")
		if want = "Anna Weber approved it on 3 May 2026. " + want + " No patient's"; !strings.Contains(got, want) {
			t.Errorf("%s\nwant %q", got, want)
		}
	}
}

func TestAReceiptDeniesNothingThatARestoreMayHaveLost(t *testing.T) {
	whole := pilot()
	restore := []Event{{Time: at(16, 0), Kind: Restored}}
	decided := pilot()
	decided[4].Shown = "3e"
	fetched := Event{Kind: Asked, Study: "los-pilot", Hash: "5d", Hospital: "bern", Reason: PredatesRestore}
	charged := Event{Kind: Cost, Study: "los-pilot", Hash: "5d", Rho: 0.3}

	for backup, c := range map[string]struct {
		events []Event
		hasGap bool
	}{
		"before the proposal":             {slices.Concat(restore, whole[:5], whole[10:]), true},
		"before the start":                {slices.Concat(decided[:5], restore, whole[10:]), true},
		"between two rounds":              {slices.Concat(decided[:7], restore, whole[10:]), true},
		"and only the proposal is back":   {append(restore, fetched), true},
		"of an earlier roster, by 0.12.0": {append(restore, charged), true},
		"after the end":                   {slices.Concat(whole, restore), false},
		"restored before that":            {slices.Concat(restore, decided), false},
	} {
		got := receiptOf(c.events, "los-pilot")
		if strings.Contains(got, "restored from a backup on 3 May") != c.hasGap || strings.Contains(got, "No patient's record") == c.hasGap ||
			strings.Contains(got, "not taken part") || strings.Contains(got, "sent no number") {
			t.Errorf("a backup %s, want a gap: %t\n%s", backup, c.hasGap, got)
		}
	}
}

func TestAnInterruptedRoundSharesNoRecords(t *testing.T) {
	interrupted := pilot()[:7]
	interrupted[6].Included = nil
	if got := receiptOf(interrupted, "los-pilot"); !strings.Contains(got, "no total that includes them. No patient's record left") {
		t.Error(got)
	}
}
