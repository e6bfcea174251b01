package programs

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
	answersFile = "known" // the answers
	begunFile   = "begun" // how many times the study has begun
)

// begun counts one more beginning of the study.
func begun(dir string, before int) error {
	return durable.WriteFile(filepath.Join(dir, begunFile), []byte(strconv.Itoa(before+1)), 0o600)
}

func begunBefore(dir string) (int, error) {
	text, err := durable.ReadFile(filepath.Join(dir, begunFile))
	if text == nil || err != nil {
		return 0, err
	}
	return strconv.Atoi(string(text))
}

// AnswerOnShares runs this hospital's part of a study that asks questions on shares. It waits for offline hospitals until ctx ends.
// The computation takes seconds, so all start over when one has restarted, up to questions.MostBegun times.
//
// No hospital ends before all have the answers, which stay in the study's folder. A hospital that restarts later reads them
// there, even if the others are gone. A study ends with a *node.AbortedError, for good, if an opened value cannot come from
// patients. AnswerOnShares sets part's Seed, Begun and Finish.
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
		before, err := keptAnswers(file)
		if err != nil {
			return nil, Report{}, err
		}
		var result *questions.Result
		report, err := m.attempt(ctx, "study "+study.String()[:16], before != nil, func(c *interactive.Channel, met func()) (err error) {
			own := part
			if own.Begun, err = begunBefore(dir); err != nil {
				return err
			}
			own.Before = func() error {
				met()
				if err := begun(dir, own.Begun); err != nil {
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
		restarted, ended := (*RestartedError)(nil), (*questions.EndedError)(nil)
		switch {
		case errors.As(err, &ended):
			end := node.Unusable(0, nil, ended)
			return nil, report, errors.Join(end, end.Keep(dir))
		case errors.Is(err, errNobodyNeeds):
			return before, report, nil
		case errors.As(err, &restarted) && ctx.Err() == nil:
			m.hospital.Logger.Info("a hospital has restarted: starting over", "hospital", restarted.Hospital)
			continue
		}
		return result, report, err
	}
}

func asError(end *node.AbortedError) error {
	if end == nil {
		return nil
	}
	return end
}

// keptAnswers returns nil if there are none.
func keptAnswers(file string) (*questions.Result, error) {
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
