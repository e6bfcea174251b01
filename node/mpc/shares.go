package mpc

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"consilium/internal/base/durable"
	"consilium/model"
	"consilium/node"
	"consilium/protocol"
	"consilium/protocol/interactive"
	"consilium/protocol/spdz/learning"
)

// resultWait is how long a hospital that already has the result waits for the others, which may need it in order to finish.
const resultWait = 5 * time.Second

// LearnOnShares runs this hospital's part of a training on secret shares. It waits for offline hospitals until ctx ends. If one
// restarts, all resume from their last common checkpoint. Checkpoints contain secret shares; they are stored in the study's folder
// and erased when the study ends. A two-party study has no checkpoints and starts over, up to learning.MostBegunBetweenTwo times.
//
// No hospital returns before all have the result. It is saved in the study's folder, where a hospital that restarts later finds it
// even if the others are gone. A study that concerns too few patients ends permanently with a *node.AbortedError. LearnOnShares
// sets part's Kept, Keep and Finish, and also Seed unless part has a DrawSeed.
func (m *Mesh) LearnOnShares(ctx context.Context, study protocol.Hash, part learning.Study) (*learning.Result, Report, error) {
	name := "study " + study.String()[:16]
	dir := filepath.Join(m.hospital.StudyDir(study), "shares")
	if end, err := node.ReadEnd(filepath.Dir(dir)); err != nil {
		return nil, Report{}, err
	} else if end != nil {
		return nil, Report{}, errors.Join(end, eraseCheckpoints(dir)) // in case a crash came before the erasure
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, Report{}, err
	}
	part.Keep = func(data []byte) error { return saveCheckpoint(dir, data) }
	part.Finish = func(r *learning.Result) error { return saveResult(dir, r) }

	for {
		saved, err := loadResult(dir)
		if err != nil {
			return nil, Report{}, err
		}

		result, report, err := m.learnOnce(ctx, name, dir, part, saved != nil)
		var restarted *RestartedError
		var rare *model.RareError
		switch {
		case err == nil:
			err = eraseCheckpoints(dir)
		case errors.Is(err, errPeersFinished):
			return saved, report, eraseCheckpoints(dir)
		case errors.As(err, &restarted) && ctx.Err() == nil:
			from := "resuming from the last checkpoint"
			if part.BetweenTwo() {
				from = "starting over"
			}
			m.hospital.Logger.Info("a hospital has restarted: "+from, "hospital", restarted.Hospital)
			continue
		case errors.As(err, &rare):
			err = abortStudy(dir, rare)
		case errors.Is(err, learning.ErrBegunTooOften):
			err = abortStudy(dir, learning.ErrBegunTooOften)
		}
		return result, report, err
	}
}

// abortStudy records that the study has ended permanently without a result, and erases its checkpoints.
func abortStudy(dir string, why error) error {
	// The verdict is on the study as a whole, so it names no round and no set of contributors.
	end := node.Unusable(0, nil, why)
	return errors.Join(end, end.Keep(filepath.Dir(dir)), eraseCheckpoints(dir))
}

var errPeersFinished = errors.New("the others have ended")

// attempt runs one computation. A hospital that already has the result gives up with errPeersFinished after resultWait, unless the
// program has called met by then to report that all parties are present. It has restarted after saving the result, and cannot know
// whether the others still need it in order to finish, or have finished and left.
func (m *Mesh) attempt(ctx context.Context, name string, hasResult bool,
	program func(c *interactive.Channel, met func()) error) (Report, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	met := func() {}
	if hasResult {
		timer := time.AfterFunc(resultWait, func() { cancel(errPeersFinished) })
		defer timer.Stop()
		met = func() { timer.Stop() }
	}

	report, err := m.Compute(ctx, name, func(c *interactive.Channel) error { return program(c, met) })
	if err != nil && context.Cause(ctx) == errPeersFinished {
		err = errPeersFinished
	}
	return report, err
}

// learnOnce makes one attempt at the training, from the saved checkpoints.
func (m *Mesh) learnOnce(ctx context.Context, name, dir string, work learning.Study, saved bool) (result *learning.Result, report Report,
	err error) {
	report, err = m.attempt(ctx, name, saved, func(c *interactive.Channel, met func()) (err error) {
		part := work
		if part.Begun, err = readAttempts(filepath.Dir(dir)); err != nil {
			return err
		}

		// Only a study between two hospitals counts its attempts, because only that one starts over.
		part.Before = func(at learning.Moment) error {
			met()
			if part.BetweenTwo() && at.Round == 0 {
				if err := incrementAttempts(filepath.Dir(dir), part.Begun); err != nil {
					return err
				}
			}
			if work.Before == nil {
				return nil
			}
			return work.Before(at)
		}

		if part.Kept, err = loadCheckpoints(dir); err != nil {
			return err
		}
		if part.DrawSeed == nil {
			if _, err = rand.Read(part.Seed[:]); err != nil {
				return err
			}
		}

		result, err = part.Run(c)
		return err
	})
	return result, report, err
}

// resultFile returns the path of the result. It is outside dir, the folder of checkpoints, and so survives their erasure.
func resultFile(dir string) string { return filepath.Join(filepath.Dir(dir), "result.json") }

func saveResult(dir string, r *learning.Result) error {
	data, err := r.Encode()
	if err != nil {
		return err
	}
	return durable.WriteFile(resultFile(dir), data, 0o600)
}

// Learned returns the result of a training on shares, with this hospital's predictions, from the study's folder. It returns nil if
// the training has not finished.
func Learned(study string) (*learning.Result, error) {
	return loadResult(filepath.Join(study, "shares"))
}

// loadResult returns the saved result, or nil if there is none.
func loadResult(dir string) (*learning.Result, error) {
	data, err := durable.ReadFile(resultFile(dir))
	if data == nil || err != nil {
		return nil, err
	}

	r, err := learning.DecodeResult(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", resultFile(dir), err)
	}
	return r, nil
}

// checkpointFiles returns the paths of the latest checkpoint, of the previous one, and of one that is being erased.
func checkpointFiles(dir string) [3]string {
	return [3]string{filepath.Join(dir, "last"), filepath.Join(dir, "before"), filepath.Join(dir, "erased")}
}

// saveCheckpoint rotates the checkpoint files and writes a new latest one. The previous one is kept because another party may be
// one checkpoint behind. The oldest is renamed before it is overwritten, so that a crash cannot leave a half-erased file to be
// loaded.
func saveCheckpoint(dir string, data []byte) error {
	files := checkpointFiles(dir)

	// First "before" becomes "erased" and is overwritten, then "last" becomes "before".
	for _, to := range []int{2, 1} {
		if err := os.Rename(files[to-1], files[to]); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := durable.Erase(files[2]); err != nil {
			return fmt.Errorf("erase a checkpoint: %w", err)
		}
	}

	return durable.WriteFile(files[0], data, 0o600)
}

// loadCheckpoints returns the saved checkpoints, the latest first.
func loadCheckpoints(dir string) (kept [][]byte, err error) {
	files := checkpointFiles(dir)
	for _, file := range files[:2] {
		data, err := durable.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("read a checkpoint: %w", err)
		}
		if data != nil {
			kept = append(kept, data)
		}
	}
	return kept, nil
}

// eraseCheckpoints overwrites the checkpoints, as far as the file system allows, and removes their folder.
func eraseCheckpoints(dir string) error {
	for _, file := range checkpointFiles(dir) {
		if err := durable.Erase(file); err != nil {
			return fmt.Errorf("erase a checkpoint: %w", err)
		}
	}
	return os.RemoveAll(dir)
}
