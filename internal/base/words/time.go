package words

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// Durations are given in seconds, as the reports and estimates have them.
const (
	minute = 60
	hour   = 60 * minute
	day    = 24 * hour
)

// Duration writes a measured time with at least two digits: "0.24 s", "36 s", "4.2 min", "7.5 h", "12 days".
func Duration(seconds float64) string {
	size := seconds
	unit := "s"
	switch {
	case seconds >= 2*day:
		size = seconds / day
		unit = "days"
	case seconds >= 100*minute:
		size = seconds / hour
		unit = "h"
	case seconds >= 100:
		size = seconds / minute
		unit = "min"
	}

	// The limits are those from which rounding would give "1.00" and "10.0".
	decimals := 0
	if size < 0.995 {
		decimals = 2
	} else if size < 9.95 {
		decimals = 1
	}
	return strconv.FormatFloat(size, 'f', decimals, 64) + " " + unit
}

// ExactDuration writes a setting as a flag takes it, without trailing zero units: "4h" for 4h0m0s.
func ExactDuration(d time.Duration) string {
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.String())
}

// RoughDuration writes an estimated time: "4 s", "12 min", "2.5 h".
func RoughDuration(seconds float64) string {
	switch {
	case seconds < 100:
		return fmt.Sprintf("%.0f s", seconds)
	case seconds < 100*minute:
		return fmt.Sprintf("%.0f min", seconds/minute)
	}
	return fmt.Sprintf("%.1f h", seconds/hour)
}

// LessThanAMinute is the shortest [SpokenDuration].
const LessThanAMinute = "less than a minute"

// SpokenDuration writes a time for lay readers: "less than a minute", "12 minutes", "3 hours".
func SpokenDuration(seconds float64) string {
	switch {
	case seconds < 45:
		return LessThanAMinute
	case seconds < 90*minute:
		return Count(int(math.Round(seconds/minute)), "minute")
	}
	return Count(int(math.Round(seconds/hour)), "hour")
}

// TimeLeft writes an estimate of the remaining time. A job that ends by itself should show none, since its limit says little.
func TimeLeft(left time.Duration) string { return RoughDuration(left.Seconds()) + " left" }
