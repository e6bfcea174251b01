package programs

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

// resultWait is how long a hospital with the result waits for others that may need its help.
const resultWait = 5 * time.Second

// LearnOnShares runs this hospital's part of a study on shares. It waits for offline hospitals until ctx ends. When one has
// restarted, all resume from the last checkpoint that all have. Checkpoints are secret, are stored in the study's folder, and are
// erased when the study ends. Two hospitals keep none: their study restarts, up to learning.MostBegunBetweenTwo times.
//
// No hospital ends before all have the result, which stays in the folder. A hospital that restarts later reads it there, even if
// the others are gone. A study that asks about too few patients ends with a *node.AbortedError, for good. LearnOnShares sets
// part's Kept, Keep and Finish. It also sets the Seed, unless part draws it.
func (m *Mesh) LearnOnShares(ctx context.Context, study protocol.Hash, part learning.Study) (*learning.Result, Report, error) {
	name, dir := "study "+study.String()[:16], filepath.Join(m.hospital.StudyDir(study), "shares")
	if end, err := node.ReadEnd(filepath.Dir(dir)); err != nil {
		return nil, Report{}, err
	} else if end != nil {
		return nil, Report{}, errors.Join(end, eraseShares(dir)) // a crash may have come before they were erased
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, Report{}, err
	}
	part.Keep = func(data []byte) error { return keepShares(dir, data) }
	part.Finish = func(r *learning.Result) error { return keepResult(dir, r) }
	for {
		before, err := keptResult(dir)
		if err != nil {
			return nil, Report{}, err
		}
		result, report, err := m.learnOnce(ctx, name, dir, part, before != nil)
		restarted, rare := (*RestartedError)(nil), (*model.RareError)(nil)
		switch {
		case err == nil:
			err = eraseShares(dir)
		case errors.Is(err, errNobodyNeeds):
			return before, report, eraseShares(dir)
		case errors.As(err, &restarted) && ctx.Err() == nil:
			from := "resuming from the last checkpoint"
			if part.BetweenTwo() {
				from = "starting over"
			}
			m.hospital.Logger.Info("a hospital has restarted: "+from, "hospital", restarted.Hospital)
			continue
		case errors.As(err, &rare):
			err = endShares(dir, rare)
		case errors.Is(err, learning.ErrBegunTooOften):
			err = endShares(dir, learning.ErrBegunTooOften)
		}
		return result, report, err
	}
}

// endShares ends a study for good after its first sum.
func endShares(dir string, why error) error {
	end := node.Unusable(0, nil, why)
	return errors.Join(end, end.Keep(filepath.Dir(dir)), eraseShares(dir))
}

var errNobodyNeeds = errors.New("the others have ended")

// attempt runs one computation. If this hospital has the result, it waits only resultWait for the others. The program calls met
// when all have connected.
func (m *Mesh) attempt(ctx context.Context, name string, has bool, program func(c *interactive.Channel, met func()) error) (Report, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	met := func() {}
	if has {
		timer := time.AfterFunc(resultWait, func() { cancel(errNobodyNeeds) })
		defer timer.Stop()
		met = func() { timer.Stop() }
	}
	report, err := m.Compute(ctx, name, func(c *interactive.Channel) error { return program(c, met) })
	if err != nil && context.Cause(ctx) == errNobodyNeeds {
		err = errNobodyNeeds
	}
	return report, err
}

// learnOnce makes one attempt at training on shares.
func (m *Mesh) learnOnce(ctx context.Context, name, dir string, work learning.Study, has bool) (result *learning.Result, report Report,
	err error) {
	report, err = m.attempt(ctx, name, has, func(c *interactive.Channel, met func()) (err error) {
		part := work
		if part.Begun, err = begunBefore(filepath.Dir(dir)); err != nil {
			return err
		}
		part.Before = func(at learning.Moment) error {
			met()
			if part.BetweenTwo() && at.Round == 0 {
				if err := begun(filepath.Dir(dir), part.Begun); err != nil {
					return err
				}
			}
			if work.Before == nil {
				return nil
			}
			return work.Before(at)
		}
		if part.Kept, err = keptShares(dir); err != nil {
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

// resultFile lies beside the folder of checkpoints, and stays.
func resultFile(dir string) string { return filepath.Join(filepath.Dir(dir), "result.json") }

func keepResult(dir string, r *learning.Result) error {
	data, err := r.Encode()
	if err != nil {
		return err
	}
	return durable.WriteFile(resultFile(dir), data, 0o600)
}

// Learned returns the result that a study on shares has left in its folder, with this hospital's predictions. It returns nil if
// there is none.
func Learned(study string) (*learning.Result, error) {
	return keptResult(filepath.Join(study, "shares"))
}

// keptResult returns nil if there is none.
func keptResult(dir string) (*learning.Result, error) {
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

// checkpointFiles returns the files of the last checkpoint, the one before it, and one that is being erased.
func checkpointFiles(dir string) [3]string {
	return [3]string{filepath.Join(dir, "last"), filepath.Join(dir, "before"), filepath.Join(dir, "erased")}
}

func keepShares(dir string, data []byte) error {
	files := checkpointFiles(dir)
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

func keptShares(dir string) (kept [][]byte, err error) {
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

// eraseShares overwrites the checkpoints, as far as the file system allows, and removes them.
func eraseShares(dir string) error {
	for _, file := range checkpointFiles(dir) {
		if err := durable.Erase(file); err != nil {
			return fmt.Errorf("erase a checkpoint: %w", err)
		}
	}
	return os.RemoveAll(dir)
}
