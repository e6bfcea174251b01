package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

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
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	if err = truncateTornLine(f); err == nil {
		_, err = f.Write(append(line, '\n'))
	}
	if err == nil && sync {
		err = errors.Join(durable.Sync(f), durable.SyncDir(filepath.Dir(file)))
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("append to %s: %w", f.Name(), err)
	}
	return nil
}

// truncateTornLine cuts off a last line that has no end, after a power cut or a failed write.
func truncateTornLine(f *os.File) error {
	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return err
	}
	last := make([]byte, 1)
	if _, err := f.ReadAt(last, info.Size()-1); err != nil || last[0] == '\n' {
		return err
	}
	data, err := io.ReadAll(io.NewSectionReader(f, 0, info.Size()))
	if err != nil {
		return err
	}
	return f.Truncate(int64(bytes.LastIndexByte(data, '\n') + 1))
}
