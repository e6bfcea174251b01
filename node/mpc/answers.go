package mpc

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"consilium/internal/base/durable"
	"consilium/model/analysis"
	"consilium/node"
	"consilium/protocol"
	"consilium/protocol/interactive"
	"consilium/protocol/spdz/questions"
)

// Files in the study's folder.
const (
	answersFile  = "known" // the answers, once the study has finished
	attemptsFile = "begun" // how often the study has been started
)

// incrementAttempts durably counts one more start of the study, given the count so far. The count survives restarts, so that the
// limit on attempts holds across them.
func incrementAttempts(dir string, attempts int) error {
	return durable.WriteFile(filepath.Join(dir, attemptsFile), []byte(strconv.Itoa(attempts+1)), 0o600)
}

// readAttempts returns how often the study has been started.
func readAttempts(dir string) (int, error) {
	text, err := durable.ReadFile(filepath.Join(dir, attemptsFile))
	if text == nil || err != nil {
		return 0, err
	}
	return strconv.Atoi(string(text))
}

// AnswerOnShares runs this hospital's part of a study that answers statistical questions on secret shares. It waits for offline
// hospitals until ctx ends. The computation takes only seconds and has no checkpoints: if one hospital restarts, all start over, up
// to questions.MostBegun times.
//
// No hospital returns before all have the answers. They are saved in the study's folder, where a hospital that restarts later finds
// them even if the others are gone. If a revealed value cannot have come from real patients, the study ends permanently with a
// *node.AbortedError. AnswerOnShares sets part's Seed, Begun and Finish.
func (m *Mesh) AnswerOnShares(ctx context.Context, study protocol.Hash, part questions.Study) (*questions.Result, Report, error) {
	dir := m.hospital.StudyDir(study)
	file := filepath.Join(dir, answersFile)
	if end, err := node.ReadEnd(dir); err != nil || end != nil {
		return nil, Report{}, errors.Join(err, asError(end))
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, Report{}, err
	}

	part.Finish = func(r *questions.Result) error {
		data, err := r.Known.MarshalBinary()
		if err != nil {
			return err
		}
		return durable.WriteFile(file, data, 0o600)
	}

	for {
		saved, err := loadAnswers(file)
		if err != nil {
			return nil, Report{}, err
		}

		var result *questions.Result
		report, err := m.attempt(ctx, "study "+study.String()[:16], saved != nil, func(c *interactive.Channel, met func()) (err error) {
			own := part
			if own.Begun, err = readAttempts(dir); err != nil {
				return err
			}

			// Before runs once all hospitals are present, so only then does an attempt count towards the limit.
			own.Before = func() error {
				met()
				if err := incrementAttempts(dir, own.Begun); err != nil {
					return err
				}
				if part.Before == nil {
					return nil
				}
				return part.Before()
			}

			if _, err := rand.Read(own.Seed[:]); err != nil {
				return err
			}
			result, err = own.Run(c)
			return err
		})

		var restarted *RestartedError
		var ended *questions.EndedError
		switch {
		case errors.As(err, &ended):
			// A study on shares has no rounds and no set of contributors to name.
			end := node.Unusable(0, nil, ended)
			return nil, report, errors.Join(end, end.Keep(dir))
		case errors.Is(err, errPeersFinished):
			return saved, report, nil
		case errors.As(err, &restarted) && ctx.Err() == nil:
			m.hospital.Logger.Info("a hospital has restarted: starting over", "hospital", restarted.Hospital)
			continue
		}
		return result, report, err
	}
}

// asError avoids a non-nil error that holds a nil pointer.
func asError(end *node.AbortedError) error {
	if end == nil {
		return nil
	}
	return end
}

// loadAnswers returns the saved answers, or nil if the study has not finished.
func loadAnswers(file string) (*questions.Result, error) {
	data, err := durable.ReadFile(file)
	if data == nil || err != nil {
		return nil, err
	}

	known := analysis.Known{}
	if err := known.UnmarshalBinary(data); err != nil {
		return nil, err
	}
	return &questions.Result{Known: known}, nil
}
