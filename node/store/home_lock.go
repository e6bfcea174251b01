package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
)

// ErrInUse says that another process runs on the home.
var ErrInUse = errors.New("hospital-node is already running on this folder. Stop it first")

// Lock keeps a second process away from a home: two with one key would contradict each other. The lock ends with the process,
// even if it is killed.
type Lock struct {
	file   *os.File
	unlock func() error
}

// LockHome takes the lock of a home, or returns ErrInUse.
func LockHome(home string) (*Lock, error) {
	f, err := os.OpenFile(filepath.Join(home, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock the home: %w", err)
	}

	unlock, err := durable.Lock(f, durable.Exclusive|durable.NoWait)
	if errors.Is(err, durable.ErrLocked) {
		err = fmt.Errorf("%s: %w", home, ErrInUse)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &Lock{f, unlock}, nil
}

// Unlock releases the home.
func (l *Lock) Unlock() error { return errors.Join(l.unlock(), l.file.Close()) }
