package durable

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// LockMode says how [Lock] takes the advisory lock of a file or a folder.
type LockMode int

const (
	Shared    LockMode = syscall.LOCK_SH
	Exclusive LockMode = syscall.LOCK_EX
	NoWait    LockMode = syscall.LOCK_NB // added to either
)

// ErrLocked says that a lock with NoWait is held by another process, or through another descriptor.
var ErrLocked error = syscall.EWOULDBLOCK

// Lock locks an open file until unlock is called, or the process ends. Closing the file would not be enough: a child that another
// goroutine has just forked shares the lock until it executes its program.
func Lock(f *os.File, mode LockMode) (unlock func() error, err error) {
	flock := func(how int) error {
		for {
			if err := syscall.Flock(int(f.Fd()), how); !errors.Is(err, syscall.EINTR) {
				return err
			}
		}
	}

	if err := flock(int(mode)); err != nil {
		return nil, fmt.Errorf("lock %s: %w", f.Name(), err)
	}
	return func() error { return flock(syscall.LOCK_UN) }, nil
}

// OpenLocked opens a file or a folder with the flags of [os.OpenFile], and locks it. release unlocks and closes it.
func OpenLocked(name string, flags int, mode LockMode) (release func() error, err error) {
	f, err := os.OpenFile(name, flags, 0o600)
	if err != nil {
		return nil, err
	}

	unlock, err := Lock(f, mode)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() error { return errors.Join(unlock(), f.Close()) }, nil
}
