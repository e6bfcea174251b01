//go:build unix

package processor

import (
	"syscall"
	"time"
)

// Time returns the user and system processor time that this process has used, over all its threads.
func Time() time.Duration {
	var usage syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &usage) != nil {
		return 0
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
