package store

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// readLines reads a file of the home with one value a line. Any damage to a whole line is an error that names the file and the line.
func readLines[T any](file string, decode func(line []byte) (T, error)) ([]T, error) {
	data, err := durable.ReadFile(file)
	if err != nil {
		return nil, err
	}

	var all []T
	var damaged []int
	var cause error
	for i, line := range slices.Collect(bytes.Lines(syncedLines(data))) {
		one, err := decode(line[:len(line)-1])
		if err != nil {
			damaged = append(damaged, i+1)
			cause = cmp.Or(cause, err)
		}
		all = append(all, one)
	}
	if cause != nil {
		return nil, damageError(file, damaged[0], cause, damaged)
	}
	return all, nil
}

// wholeLines cuts off a last line without an end, which a power cut has torn. It was not durable, so no sum was revealed after it.
// Another process may be writing that line, so only appendLine removes it from the file.
func wholeLines(data []byte) []byte { return data[:bytes.LastIndexByte(data, '\n')+1] }

// syncedLines is wholeLines for a file in which every line is synced. There a power cut can also zero the beginning of the last line, and
// leave its end.
func syncedLines(data []byte) []byte {
	data = wholeLines(data)
	if before := wholeLines(bytes.TrimSuffix(data, []byte{'\n'})); slices.Contains(data[len(before):], 0) {
		return before
	}
	return data
}

// appendSyncedLine is appendLine for such a file.
func appendSyncedLine(file string, one any) error {
	data, err := durable.ReadFile(file)
	if intact := len(syncedLines(data)); err == nil && intact < len(data) {
		err = os.Truncate(file, int64(intact))
	}
	if err != nil {
		return fmt.Errorf("append to %s: %w", file, err)
	}
	return appendLine(file, one)
}

// damageError explains why a line cannot be read, and gives the command that removes all unreadable lines of its file.
func damageError(file string, line int, cause error, unreadable []int) error {
	var deletions []string
	for len(unreadable) > 0 {
		run := 1
		for run < len(unreadable) && unreadable[run] == unreadable[0]+run {
			run++
		}
		deletions = append(deletions, fmt.Sprintf("%d,%dd", unreadable[0], unreadable[run-1]))
		unreadable = unreadable[run:]
	}

	if absolute, err := filepath.Abs(file); err == nil { // the command may be typed in another folder
		file = absolute
	}
	return fmt.Errorf("%s: line %d is damaged (%w). Without it this hospital cannot detect that the difference between two sums would "+
		"reveal protected data. To go on without the unreadable lines and any that refer to them, and keep a copy, run `sed -i.damaged '%s' %s`",
		file, line, cause, strings.Join(deletions, ";"), words.Shell(file))
}

// appendLine adds one line, which is durable on return. The caller prevents two calls at the same time.
func appendLine(file string, one any) error {
	line, err := json.Marshal(one)
	if err != nil {
		return err
	}
	if err := durable.AppendFile(file, append(line, '\n'), durable.Lines|durable.Flush); err != nil {
		return fmt.Errorf("append to %s: %w", file, err)
	}
	return nil
}

func flushIf(sync bool) durable.AppendMode {
	if sync {
		return durable.Flush
	}
	return 0
}
