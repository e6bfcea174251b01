package record

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestOnlyAStartWithoutAStopMayHideARound(t *testing.T) {
	// A number stands for the line of that round, and no for this hospital's refusal.
	for record, want := range map[string]bool{
		"started began 0 started ended":              true,
		"started began 0 started 2 ended":            true,
		"started began 0 started stopped started 2":  true,
		"started began 0 started 0 2":                true,
		"started began 0 no started":                 true,
		"started began 0 started 1 3 ended":          false,
		"started began 0 stopped started 2 ended":    false,
		"started began 0 restored started 2 ended":   false,
		"started started began 1 ended started":      false,
		"started began 0 no stopped started started": false,
		"began 0 2 ended":                            false,
	} {
		var lines []Event
		for kind := range strings.FieldsSeq(record) {
			l := Event{Time: time.Unix(1e9, 0), Kind: Kind(kind)}
			if round, err := strconv.ParseUint(kind, 10, 64); err == nil {
				l.Kind, l.Round = "round", &round
			} else if kind == "no" {
				l.Kind, l.Hospital, l.Answer = "answered", "bern", "no"
			}
			lines = append(lines, l)
		}

		if got := !findInterruption(lines, "bern").IsZero(); got != want {
			t.Errorf("%s: a round may be missing: %t, want %t", record, got, want)
		}
	}
}
