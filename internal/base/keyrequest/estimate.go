package keyrequest

import (
	"fmt"
	"math"
	"time"
)

// TimeLeft estimates the rest of the search for a modulus, in which tried candidates have taken elapsed and one in expected
// succeeds. Candidates are independent, so the remaining time is exponentially distributed, and its mean does not shrink with the
// time already spent. The text says so, and gives the mean and the 95th percentile.
func TimeLeft(tried int, elapsed time.Duration, expected float64) string {
	mean := elapsed.Seconds() / float64(tried) * expected
	return fmt.Sprintf("about %s left, rarely over %s", roughly(mean), roughly(mean*math.Log(20)))
}

func roughly(seconds float64) string {
	switch {
	case seconds < 90:
		return fmt.Sprintf("%.0f s", math.Ceil(seconds))
	case seconds < 90*60:
		return fmt.Sprintf("%.0f min", seconds/60)
	}
	return fmt.Sprintf("%.1f h", seconds/3600)
}
