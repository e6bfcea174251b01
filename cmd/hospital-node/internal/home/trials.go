package home

import (
	"context"
	"errors"
	"fmt"
	"os"

	"consilium/node/ipc"
	"consilium/node/service"
	"consilium/node/store/studyfiles"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// BeginTrials makes a working folder for trials of a study's program, and keeps the study from starting that program until end has
// erased the folder. It refuses a study that is running.
func BeginTrials(ctx context.Context, dir, name, studyDir string) (folder string, end func(), err error) {
	release, err := lockForTrials(ctx, dir, name, studyDir)
	if err != nil {
		return "", nil, &InputError{err}
	}

	if folder, err = os.MkdirTemp(studyDir, "trials-"); err != nil {
		release()
		return "", nil, err
	}
	return folder, func() {
		_ = studyfiles.RemoveAll(folder) // `study delete` and `data remove --all` erase what is left
		release()
	}, nil
}

func lockForTrials(ctx context.Context, dir, name, studyDir string) (release func(), err error) {
	running := fmt.Errorf("study %s is running or is already being checked, and a trial could overwrite its program's files: check "+
		"it before you approve it, or after it has ended", name)

	// A node that does not answer may not be running at all. The lock covers one that is.
	if listed, err := service.NewClient(dir).Look(ctx, name); err == nil && listed.State == proposal.Running && tables.Begun(studyDir) {
		return nil, running
	}
	if err := os.MkdirAll(studyDir, 0o700); err != nil {
		return nil, err
	}
	if release, err = ipc.LockForTrial(studyDir); errors.Is(err, ipc.ErrProgramBusy) {
		return nil, running
	}
	return release, err
}
