package invitation

import (
	"testing"
	"time"
)

// The chances are R's pgeom(total − 1, 1/2000).
func TestSearchReportsTheGeometricDistribution(t *testing.T) {
	for _, c := range []struct {
		total, recent int
		elapsed       time.Duration
		percent       int
		want          string
	}{
		{100, 100, 12 * time.Second, 4, "searching for 12 s; on average 4 min more, but over 12 min in one search of 20"},
		{2000, 2000, 4 * time.Minute, 63, "searching for 4 min; on average 4 min more, but over 12 min in one search of 20"},
		{6000, 100, 6 * time.Minute, 95, "searching for 6 min; on average 2.0 h more, but over 6.0 h in one search of 20"}, // resumed
		{200_000, 200_000, 400 * time.Minute, 99, "searching for 6.7 h; on average 4 min more, but over 12 min in one search of 20"},
	} {
		if got := NewKeySearch(c.total, c.recent, c.elapsed, 2000); got.String() != c.want || got.Percent() != c.percent {
			t.Errorf("%d candidates: %q at %d %%, want %q at %d %%", c.total, got, got.Percent(), c.want, c.percent)
		}
	}
}
