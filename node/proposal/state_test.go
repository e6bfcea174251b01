package proposal

import (
	"testing"
	"time"
)

func TestShortDurationKeepsItsValue(t *testing.T) {
	for _, want := range []string{"30s", "10m", "1h", "1h30m", "10h", "1m30s", "1h30s"} {
		d, _ := time.ParseDuration(want)
		if got := shortDuration(d); got != want {
			t.Errorf("%v is written as %s, want %s", d, got, want)
		}
	}
}
