package ipc

import (
	"errors"
	"os"
	"syscall"
)

// This file lets a command distinguish a stopped node from one that will answer in a moment. A node closes its sockets and releases
// the home's lock at every change of members, but keeps this mark.
//
// The mark is a shared lock on the home directory itself, so it ends with its process and leaves no file behind.

// MarkServing marks a home as served until unmark is called. Where directories cannot be locked it does nothing, and commands do not wait.
func MarkServing(home string) (unmark func()) {
	unmark, _ = lockHome(home, syscall.LOCK_SH)
	return unmark
}

// IsServing reports whether a process has marked the home.
func IsServing(home string) bool {
	unlock, err := lockHome(home, syscall.LOCK_EX|syscall.LOCK_NB)
	unlock()
	if !errors.Is(err, syscall.EWOULDBLOCK) {
		return false
	}

	// The obstacle may be another call of IsServing. Unlike a mark, that also excludes a shared lock.
	unlock, err = lockHome(home, syscall.LOCK_SH|syscall.LOCK_NB)
	unlock()
	return err == nil
}

// lockHome applies flock to a directory. unlock must be called even after an error.
func lockHome(dir string, how int) (unlock func(), err error) {
	f, err := os.Open(dir)
	if err != nil {
		return func() {}, err
	}

	unlock = func() {
		_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN) // a child that has just been forked would keep the lock past Close
		_ = f.Close()
	}
	return unlock, syscall.Flock(int(f.Fd()), how)
}
