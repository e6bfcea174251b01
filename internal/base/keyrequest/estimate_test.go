package keyrequest

import (
	"testing"
	"time"
)

// The chances are R's pgeom(total − 1, 1/2000).
func TestSearchReportsTheGeometricDistribution(t *testing.T) {
	for _, c := range []struct {
		total, recent int
		elapsed       time.Duration
		want          string
	}{
		{100, 100, 12 * time.Second, "searching for 12 s; 4 % of searches have ended by now, and the mean is 4 min"},
		{2000, 2000, 4 * time.Minute, "searching for 4 min; 63 % of searches have ended by now, and the mean is 4 min"},
		{6000, 100, 6 * time.Minute, "searching for 6 min; 95 % of searches have ended by now, and the mean is 2.0 h"}, // after a restart
		{200_000, 200_000, 400 * time.Minute, "searching for 6.7 h; 99 % of searches have ended by now, and the mean is 4 min"},
	} {
		if got := NewSearch(c.total, c.recent, c.elapsed, 2000).String(); got != c.want {
			t.Errorf("%d candidates: %q, want %q", c.total, got, c.want)
		}
	}
}
