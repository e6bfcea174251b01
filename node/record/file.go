package record

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
)

// This file has the format of the audit record: its events, the lines that chain them, the commitments that stand for private
// values, and the lock of the file.

// fileName is the name of the record in a home.
const fileName = "record.jsonl"

// view calls read with the record of a home, to which nobody appends meanwhile.
func view(home string, read func(*os.File) error) error {
	file, err := os.Open(filepath.Join(home, fileName))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s has no record: no node has run there, or somebody removed %s: %w", home, fileName, err)
	}
	if err != nil {
		return err
	}
	defer file.Close()
	return locked(file, durable.Shared, func() error { return read(file) })
}

// eachLine calls do with every line, without its break, and returns what follows the last break. A last line with zeros is incomplete too,
// since its end may reach the disk before its beginning.
func eachLine(from io.Reader, do func(line []byte) error) (rest []byte, err error) {
	lines := bufio.NewReaderSize(from, 64<<10)
	for {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return line, nil
		}
		if err != nil {
			return nil, err
		}
		if _, err := lines.Peek(1); errors.Is(err, io.EOF) && bytes.IndexByte(line, 0) >= 0 {
			return line, nil
		}
		if err := do(line[:len(line)-1]); err != nil {
			return nil, err
		}
	}
}

// locked runs do under a lock of the file, which is exclusive for writers and shared for readers, so that nobody sees half a line.
func locked(file *os.File, mode durable.LockMode, do func() error) error {
	unlock, err := durable.Lock(file, mode)
	if err != nil {
		return err
	}
	defer unlock()
	return do()
}
