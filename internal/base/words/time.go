package words

import (
	"fmt"
	"time"
)

// TimeLeft writes an estimate of the remaining time in seconds, minutes or hours. atMost marks a job that may end early.
func TimeLeft(left time.Duration, atMost bool) string {
	text := fmt.Sprintf("%.0f s left", left.Seconds())
	if left >= 100*time.Minute {
		text = fmt.Sprintf("%.1f h left", left.Hours())
	} else if left >= 100*time.Second {
		text = fmt.Sprintf("%.0f min left", left.Minutes())
	}

	if atMost {
		return "at most " + text
	}
	return text
}
