package processor

import (
	"syscall"
	"time"
)

// SetTimerSlack lets the kernel delay the timers of all threads by up to slack, so that they wake the process less often. The runtime's
// monitor thread otherwise polls every 20 µs after each packet. It does nothing in a build with cgo.
func SetTimerSlack(slack time.Duration) {
	_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(slack), 0) // a failure costs only time
}
