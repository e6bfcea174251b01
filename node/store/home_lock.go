package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// ErrInUse says that another process runs on the home.
var ErrInUse = errors.New("hospital-node is already running on this folder. Stop it first")

// Lock keeps a second process away from a home: two with one key would contradict each other. The lock ends with the process,
// even if it is killed.
type Lock struct{ file *os.File }

// LockHome takes the lock of a home, or returns ErrInUse.
func LockHome(home string) (*Lock, error) {
	name := filepath.Join(home, "lock")
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock the home: %w", err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("%s: %w", home, ErrInUse)
		}
		return nil, fmt.Errorf("lock %s: %w", name, err)
	}
	return &Lock{f}, nil
}

// Unlock releases the home. Closing the file would not be enough: a child that another goroutine has just forked shares the lock
// until it executes its program.
func (l *Lock) Unlock() error {
	return errors.Join(syscall.Flock(int(l.file.Fd()), syscall.LOCK_UN), l.file.Close())
}
