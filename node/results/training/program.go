package training

import (
	"consilium/model/curve"
	"consilium/node/rounds"
	"consilium/node/trainer"
	"consilium/protocol"
)

// This file has what a Source does for a study that trains with a user's program. network.go has the same for nnet.

// plan returns the program's plan. A state reads the same in any federation, but a report judges private figures by the noise of this one.
func (s Source) plan() (*trainer.Plan, error) {
	if s.Roster == nil {
		return s.Study.ExternalPlan(protocol.Thresholds{Parties: 1})
	}
	return s.Study.ExternalPlan(s.Roster.Thresholds())
}

// programReports returns the one report of the program's training, or none before its first round has ended.
func (s Source) programReports(state []byte) ([]curve.Report, error) {
	plan, err := s.plan()
	if err != nil {
		return nil, err
	}

	r, err := plan.Report(state)
	if err != nil || r.Round() == 0 && r.End != curve.Finished { // only a validation finishes without a round of training
		return nil, err
	}

	r.Warnings = append(r.Warnings, s.validationWarnings()...)
	return []curve.Report{r}, nil
}

// EndLog deletes the log of sums of a study that will not be resumed, and keeps the state that it leads to.
func (s Source) EndLog() error { return rounds.EndLog(s.dir(), s.applySum) }

// applySum repeats a round of a program, the only kind of study that logs its sums.
func (s Source) applySum(state []byte, sum protocol.Vector) ([]byte, error) {
	plan, err := s.plan()
	if err != nil {
		return nil, err
	}
	return plan.Apply(state, sum)
}
