package words

import (
	"testing"
	"time"
)

func TestExactDurationKeepsItsValue(t *testing.T) {
	for _, want := range []string{"30s", "10m", "1h", "1h30m", "10h", "1m30s"} {
		d, _ := time.ParseDuration(want)
		if got := ExactDuration(d); got != want {
			t.Errorf("%v is written as %s, want %s", d, got, want)
		}
	}
}

func TestDurations(t *testing.T) {
	for _, c := range []struct {
		seconds                 float64
		measured, rough, spoken string
	}{
		{0.24, "0.24 s", "0 s", "less than a minute"},
		{0.999, "1.0 s", "1 s", "less than a minute"},
		{9.99, "10 s", "10 s", "less than a minute"},
		{45, "45 s", "45 s", "1 minute"},
		{252, "4.2 min", "4 min", "4 minutes"},
		{95 * minute, "95 min", "95 min", "2 hours"},
		{7.5 * hour, "7.5 h", "7.5 h", "8 hours"},
		{12 * day, "12 days", "288.0 h", "288 hours"},
	} {
		got := [3]string{Duration(c.seconds), RoughDuration(c.seconds), SpokenDuration(c.seconds)}
		if want := [3]string{c.measured, c.rough, c.spoken}; got != want {
			t.Errorf("%v seconds are %q, want %q", c.seconds, got, want)
		}
	}
}
