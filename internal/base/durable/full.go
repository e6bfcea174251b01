package durable

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
)

// IsFull reports whether an error comes from a disk or a quota that has no blocks or no inodes left.
func IsFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// simulated maps a folder to the function of its SimulateFull.
var simulated sync.Map

// SimulateFull is for tests. Until stop is called, this package asks isFull before each write to a file below dir. If the answer is
// true, it writes half of the data and fails as on a full disk. isFull is called concurrently.
func SimulateFull(dir string, isFull func(name string) bool) (stop func()) {
	dir += string(filepath.Separator)
	simulated.Store(dir, isFull)
	return func() { simulated.Delete(dir) }
}

func write(f *os.File, data []byte) error {
	for dir, isFull := range simulated.Range {
		if strings.HasPrefix(f.Name(), dir.(string)) && isFull.(func(string) bool)(f.Name()) {
			_, err := f.Write(data[:len(data)/2])
			return &fs.PathError{Op: "write", Path: f.Name(), Err: cmp.Or(err, error(syscall.ENOSPC))}
		}
	}

	_, err := f.Write(data)
	return err
}
