package record

import (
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
