//go:build linux

package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

var began = time.Now()

// usage is what all nodes together have used. The commands that drive them are not counted.
type usage struct {
	elapsed   time.Duration
	processor time.Duration
	packets   int // sent over the loopback interface
}

func (u usage) minus(earlier usage) usage {
	return usage{u.elapsed - earlier.elapsed, u.processor - earlier.processor, u.packets - earlier.packets}
}

func (f *federation) usage() usage {
	u := usage{elapsed: time.Since(began)}
	for _, m := range f.members {
		u.processor += processorTime(m)
	}

	var bytes int
	scanAfter("/proc/self/net/dev", " lo:", &bytes, &u.packets)
	return u
}

// processorTime reads the CPU-time clock of a member's node, since the 10 ms of /proc/PID/stat are too coarse for an idle one.
func processorTime(m *member) time.Duration {
	const schedulerClock = 2 // CPUCLOCK_SCHED; the clock's ID is that of clock_getcpuclockid(3)

	var t unix.Timespec
	_ = unix.ClockGettime(int32(^m.process.Pid<<3|schedulerClock), &t) // the next wait reports a node that has exited
	return time.Duration(t.Nano())
}

// privateMemory returns the resident memory of all nodes in MB, without the program's text, which they share.
func (f *federation) privateMemory() (total float64) {
	for _, m := range f.members {
		var kibibytes float64
		scanAfter(fmt.Sprintf("/proc/%d/status", m.process.Pid), "RssAnon:", &kibibytes)
		total += kibibytes * 1024 / 1e6
	}
	return total
}

// scanAfter reads the numbers that follow a label in a file. They stay as they are if the file or the label is missing.
func scanAfter(file, label string, numbers ...any) {
	text, _ := os.ReadFile(file)
	_, rest, _ := strings.Cut(string(text), label)
	_, _ = fmt.Sscan(rest, numbers...)
}
