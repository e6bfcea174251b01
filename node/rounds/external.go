package rounds

import (
	"fmt"
	"math"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/trainer"
	"consilium/protocol"
)

// External is the work of a study that a program of the hospital trains.
type External struct{ *trainer.Trainer }

var _ Work = External{}

// Next returns the plan's next step.
func (e External) Next(state []byte) (Step, bool, error) {
	name, length, err := e.Trainer.Next(state)
	step := Step{Name: name, Length: length, Limit: e.Limit(), Trains: e.TrainingRound(state), Noisy: e.Mechanism() != nil}
	if name == trainer.StepTrain && e.Quantises() {
		step.Limit, step.wraps = math.MaxInt32, true
	}
	contributors, exact := e.Contributors(state)
	if step.contributors, step.exact = protocol.NewSet(contributors...), exact; exact {
		step.Smallest = len(contributors)
	}
	return step, name != "", err
}

// tellStatus adds a program that is failing to the status of the hospital.
func (e External) tellStatus(s *node.Status) {
	if rounds, cause := e.Failing(); rounds > 0 {
		s.Failing = rounds
		s.Warnings = append(s.Warnings, fmt.Sprintf("study %s has had no update from this hospital for %s: %v", s.Study,
			words.Count(rounds, "round"), cause))
	}
}
