//go:build !linux

package processor

import "time"

// SetTimerSlack does nothing, since only Linux has timer slack.
func SetTimerSlack(time.Duration) {}
