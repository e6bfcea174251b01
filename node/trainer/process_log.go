package trainer

import (
	"errors"
	"io"
	"os"
	"strings"
	"sync"

	"consilium/internal/base/durable"
)

const maxLog = 1 << 20

// Log is a file for a program's standard error. It is truncated at 1 MiB, so that a program cannot fill the disk. It can contain
// patients' values, and stays in the home.
type Log struct {
	file *os.File
	mu   sync.Mutex
	size int64
}

// OpenLog opens a log, and appends to what it has.
func OpenLog(name string) (*Log, error) {
	f, err := durable.OpenAppend(name)
	if err != nil {
		return nil, err
	}
	size, err := f.Seek(0, io.SeekEnd)
	return &Log{file: f, size: size}, err
}

// Name returns the name of the file.
func (l *Log) Name() string { return l.file.Name() }

func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.size+int64(len(p)) > maxLog {
		l.size = 0
		if l.file.Truncate(0) != nil {
			return 0, errors.New("the log of the program cannot be truncated")
		}
	}

	// What a full disk refuses is dropped. An error would close the program's standard error for good, and its next warning would end it.
	kept := p[:min(len(p), maxLog)]
	err := durable.Append(l.file, kept, 0)
	if err == nil {
		l.size += int64(len(kept))
	} else if !durable.IsFull(err) {
		return 0, err
	}
	return len(p), nil
}

// Last returns the last lines of a log, for people who may see all of it.
func Last(name string, lines int) string {
	text, err := os.ReadFile(name)
	if err != nil {
		return ""
	}
	all := strings.Split(strings.TrimRight(string(text), "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// Close closes the file.
func (l *Log) Close() error { return l.file.Close() }
