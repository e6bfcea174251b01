package durable

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// AppendMode is a set of options for Append.
type AppendMode int

const (
	// Flush makes the data durable before Append returns.
	Flush AppendMode = 1 << iota
	// Lines is for files in which every entry ends with a newline. Append first cuts off a last line that a crash has left without one.
	Lines
)

// OpenAppend opens a private file for reading and for Append, and creates it if necessary.
func OpenAppend(name string) (*os.File, error) {
	return os.OpenFile(name, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
}

// Append adds all of data to the end of a file, or none of it. A write that fails part-way is cut off, since the next one would
// otherwise bury the fragment in the middle of the file. The caller excludes other writers.
func Append(f *os.File, data []byte, mode AppendMode) error {
	if mode&Lines != 0 {
		if err := cutTornLine(f); err != nil {
			return err
		}
	}
	end, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}

	if err = write(f, data); err == nil && mode&Flush != 0 {
		err = Sync(f)
	}
	if err != nil {
		return errors.Join(err, f.Truncate(end))
	}
	return nil
}

// AppendFile is Append for a file that is not open, and need not exist. With Flush its name is durable, too, provided that
// the first append had Flush as well.
func AppendFile(name string, data []byte, mode AppendMode) error {
	f, err := OpenAppend(name)
	if err != nil {
		return err
	}

	if mode&Flush != 0 {
		err = syncNameIfEmpty(f)
	}
	if err == nil {
		err = Append(f, data, mode)
	}
	return errors.Join(err, f.Close())
}

// syncNameIfEmpty makes a file's name durable before its first byte is written. So a file with content has a durable name, even if
// the process that created it has crashed, and later appends need not sync the folder.
func syncNameIfEmpty(f *os.File) error {
	info, err := f.Stat()
	if err != nil || info.Size() > 0 {
		return err
	}
	return SyncDir(filepath.Dir(f.Name()))
}

func cutTornLine(f *os.File) error {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil || size == 0 {
		return err
	}
	last := make([]byte, 1)
	if _, err := f.ReadAt(last, size-1); err != nil || last[0] == '\n' {
		return err
	}

	data, err := io.ReadAll(io.NewSectionReader(f, 0, size))
	if err != nil {
		return err
	}
	return f.Truncate(int64(bytes.LastIndexByte(data, '\n') + 1))
}
