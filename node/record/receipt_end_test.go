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
		{Kind: Ended, Study: "stay", Time: at(17)},
	}

	for _, known := range [][]Event{events[:2], events} {
		if got := groupByStudy(known, "bern", "stay")[0].describeParticipation(); !strings.Contains(got, "09:00 to 10:00 UTC") {
			t.Errorf("after %d events: %s", len(known), got)
		}
	}
}
