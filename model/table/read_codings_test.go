package table

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestAFlagInAnotherCodingNeedsADecision(t *testing.T) {
	const numbers = "levels = ['0', '1']"
	for _, c := range []struct {
		levels, common, further string
		rows                    int
		isDecided               bool
	}{
		{numbers, "1", "2", 5, true},
		{numbers, "1.0", "2.0", 5, true},
		{numbers, "1", "-1", 5, true},
		{"levels = ['no', 'yes'], codes = [0, 1]", "1", "2", 5, true},
		{numbers, "1", "2", 4, false},
		{numbers, "0\n1", "2", 9, false},
		{numbers, "0", "99", 9, false},
		{numbers, "0", "-1", 9, false},
		{numbers, "0", "unsure", 9, false},
	} {
		d, m := parse(t, "[variable]\nshock = {"+c.levels+"}", "")
		m.Options.Tolerance = &Tolerance{}
		_, report, err := Read([]byte("shock\n"+strings.Repeat(c.common+"\n", 99)+strings.Repeat(c.further+"\n", c.rows)), m, d)
		require.NoError(t, err)
		if err := report.Err(); (err != nil) != c.isDecided || c.isDecided && !strings.Contains(err.Error(), `, 1 = "…" }`) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestOnlyASharedCodeNeedsADecision(t *testing.T) {
	d, err := ParseDictionary([]byte("[variable]\nward = { levels = ['45', '46'] }\ny = { levels = ['no', 'yes'] }"))
	require.NoError(t, err)
	options := Options{Tolerance: &Tolerance{Outcome: []string{"y"}}}

	for rows, needsDecision := range map[string]bool{"1,no\n2,yes\n": false, "46,no\n47,yes\n": true} {
		_, report, err := Read([]byte("ward,y\n"+strings.Repeat(rows, 20)), &Mapping{Options: options}, d)
		require.NoError(t, err)
		if (report.Err() != nil) != needsDecision {
			t.Errorf("%q: got %v, want a decision: %v", rows, report.Err(), needsDecision)
		}
	}
}
