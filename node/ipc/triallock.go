package ipc

import (
	"context"
	"errors"
	"time"

	"consilium/internal/base/clock"
	"consilium/internal/base/durable"
)

// This file keeps the trial runs of a program apart in time from the study that trains with it. A trial works on altered tables, and
// could overwrite files that the real program has prepared outside its working folder.
//
// The lock is a flock of the study's folder, so it ends with the process that holds it.

// ErrProgramBusy reports that the study's program or another trial is running.
var ErrProgramBusy = errors.New("the study's program is running")

const pollInterval = 200 * time.Millisecond

// LockForTrial locks a study's folder exclusively, or returns ErrProgramBusy.
func LockForTrial(folder string) (release func(), err error) {
	return lockStudy(folder, durable.Exclusive)
}

// LockForTraining takes a shared lock, and waits for a trial that is under way. It fails only when ctx ends: a folder that cannot be
// locked at all cannot be locked by a trial either.
func LockForTraining(ctx context.Context, folder string) (release func(), err error) {
	for {
		release, err := lockStudy(folder, durable.Shared)
		if err == nil {
			return release, nil
		}
		if !errors.Is(err, ErrProgramBusy) {
			return func() {}, nil
		}

		if !clock.Sleep(ctx, pollInterval) {
			return nil, errors.New("it cannot start until `hospital-node program check --study` has ended")
		}
	}
}

func lockStudy(folder string, mode durable.LockMode) (release func(), err error) {
	release, err = lockFolder(folder, mode|durable.NoWait)
	if errors.Is(err, durable.ErrLocked) {
		err = ErrProgramBusy
	}
	return release, err
}
