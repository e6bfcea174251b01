package ipc

import (
	"errors"
	"os"

	"consilium/internal/base/durable"
)

// This file lets a command distinguish a stopped node from one that will answer in a moment. A node closes its sockets and releases
// the home's lock at every change of members, but keeps this mark.
//
// The mark is a shared lock on the home directory itself, so it ends with its process and leaves no file behind.

// MarkServing marks a home as served until unmark is called. Where directories cannot be locked it does nothing, and commands do not wait.
func MarkServing(home string) (unmark func()) {
	unmark, _ = lockFolder(home, durable.Shared)
	return unmark
}

// IsServing reports whether a process has marked the home.
func IsServing(home string) bool {
	unlock, err := lockFolder(home, durable.Exclusive|durable.NoWait)
	unlock()
	if !errors.Is(err, durable.ErrLocked) {
		return false
	}

	// The obstacle may be another call of IsServing. Unlike a mark, that also excludes a shared lock.
	unlock, err = lockFolder(home, durable.Shared|durable.NoWait)
	unlock()
	return err == nil
}

// lockFolder locks a directory. After an error, unlock does nothing.
func lockFolder(dir string, mode durable.LockMode) (unlock func(), err error) {
	release, err := durable.OpenLocked(dir, os.O_RDONLY, mode)
	if err != nil {
		return func() {}, err
	}
	return func() { _ = release() }, nil // nothing was written
}
