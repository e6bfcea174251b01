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
type Lock struct{ release func() error }

// LockHome takes the lock of a home, or returns ErrInUse.
func LockHome(home string) (*Lock, error) {
	release, err := durable.OpenLocked(filepath.Join(home, "lock"), os.O_CREATE|os.O_RDWR, durable.Exclusive|durable.NoWait)
	switch {
	case errors.Is(err, durable.ErrLocked):
		return nil, fmt.Errorf("%s: %w", home, ErrInUse)
	case err != nil:
		return nil, fmt.Errorf("lock the home: %w", err)
	}
	return &Lock{release}, nil
}

// Unlock releases the home.
func (l *Lock) Unlock() error { return l.release() }
