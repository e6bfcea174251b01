// Package probe is what the command conditions links into the tests. It imports nothing of the module, so any package can import it.
package probe

import (
	"os"
	"strconv"
	"sync/atomic"
)

// MaxConditions bounds the numbers of the conditions.
const MaxConditions = 1 << 17

// The linker sets these, since tests clear the environment of their processes. A change then compiles nothing again.
var (
	record string // the file that gets a line for each outcome
	forced string // an outcome, or empty
)

var isRecorded [MaxConditions][2]atomic.Bool

// Outcome is the line of the record which says that a condition has had a value.
func Outcome(condition int, value bool) string {
	return strconv.Itoa(condition) + "=" + strconv.FormatBool(value)
}

// Note records the value of a condition, and returns it unless the other one is forced.
func Note[T ~bool](condition int, value T) T {
	index := 0
	if value {
		index = 1
	}
	if done := &isRecorded[condition][index]; !done.Load() && write(Outcome(condition, bool(value))) {
		done.Store(true)
	}

	if forced != "" && forced == Outcome(condition, !bool(value)) {
		return !value
	}
	return value
}

// write appends at once, because a test may kill this process.
func write(line string) (isWritten bool) {
	file, err := os.OpenFile(record, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return false
	}
	defer file.Close()

	_, err = file.WriteString(line + "\n")
	return err == nil
}
