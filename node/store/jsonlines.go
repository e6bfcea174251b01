package store

import (
	"bytes"
	"encoding/json"
	"fmt"

	"consilium/internal/base/durable"
)

// readLines reads a file of the home with one value a line. A last line without an end was torn by a power cut. It was not durable,
// so no sum was revealed after it, and it is ignored. Another process may be writing that line, so only appendLine removes it. Any
// other damage is an error that names the file and the line.
func readLines[T any](file string, decode func(line []byte) (T, error)) ([]T, error) {
	data, err := durable.ReadFile(file)
	if data == nil || err != nil {
		return nil, err
	}
	all, _, err := decodeLines(data, decode)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return all, nil
}

// decodeLines reads the whole lines, and returns how many bytes they have.
func decodeLines[T any](data []byte, decode func(line []byte) (T, error)) (all []T, whole int, err error) {
	for line := 1; ; line++ {
		length := bytes.IndexByte(data[whole:], '\n')
		if length < 0 {
			return all, whole, nil
		}
		one, err := decode(data[whole : whole+length])
		if err != nil {
			return nil, 0, fmt.Errorf("line %d is damaged (%w): restore the file from a backup. Without that line this hospital cannot "+
				"detect that the difference between two sums would reveal protected data", line, err)
		}
		all = append(all, one)
		whole = whole + length + 1
	}
}

// appendLine adds one line. With sync it is durable on return. The caller prevents two calls at the same time.
func appendLine(file string, one any, sync bool) error {
	line, err := json.Marshal(one)
	if err != nil {
		return err
	}
	if err := durable.AppendFile(file, append(line, '\n'), durable.Lines|flushIf(sync)); err != nil {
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
