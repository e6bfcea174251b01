package testnet

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const userHz = 10 * time.Millisecond // the unit of processor times in /proc

// usage is what a process has used so far, as Linux accounts for it.
type usage struct {
	processor     time.Duration
	peak, written int // bytes resident, and sent to the disk
}

// usageOf returns zeros if the process has ended.
func usageOf(pid int) usage {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	counters, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	peak := numberAfter(status, "VmHWM:")
	if peak == 0 || len(stat) == 0 {
		return usage{}
	}

	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return usage{time.Duration(user+system) * userHz, 1024 * peak, numberAfter(counters, "\nwrite_bytes:")}
}

// childOf returns the id of a process's first child, or 0.
func childOf(pid int) int {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, name := range threads {
		if children, _ := os.ReadFile(name); len(children) > 0 {
			return numberAfter(children, "")
		}
	}
	return 0
}

// loopbackBytes returns what all processes have sent over the loopback interface.
func loopbackBytes() int {
	devices, _ := os.ReadFile("/proc/net/dev")
	return numberAfter(devices, " lo:")
}

func numberAfter(text []byte, label string) (number int) {
	_, rest, _ := bytes.Cut(text, []byte(label))
	_, _ = fmt.Sscan(string(rest), &number) // it stays 0 without the label
	return number
}

// awaitLines waits until the first file that matches a pattern has a text so many times. It gives up if the process ends.
func awaitLines(pid int, pattern, text string, count int) bool {
	for poll := time.Tick(userHz); ; <-poll {
		files, _ := filepath.Glob(pattern)
		if content, _ := os.ReadFile(cmp.Or(files...)); bytes.Count(content, []byte(text)) >= count {
			return true
		}
		if usageOf(pid).peak == 0 {
			return false
		}
	}
}
