package keyrequest

import (
	"strings"
	"testing"
	"time"
)

func TestTimeLeftFollowsThePace(t *testing.T) {
	for _, c := range []struct {
		tried   int
		elapsed time.Duration
		want    string
	}{
		{100, time.Second, "about 20 s left, rarely over 60 s"},
		{100, 12 * time.Second, "about 4 min left, rarely over 12 min"},
		{10_000, 20 * time.Minute, "about 4 min left, rarely over 12 min"}, // bad luck so far changes nothing
		{100, 6 * time.Minute, "about 2.0 h left, rarely over 6.0 h"},
	} {
		if got := TimeLeft(c.tried, c.elapsed, 2000); !strings.HasSuffix(got, c.want) {
			t.Errorf("%d in %v: %q, want %q", c.tried, c.elapsed, got, c.want)
		}
	}
}
