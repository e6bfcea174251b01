package sim

import (
	"consilium/model"
	"consilium/protocol"
	"consilium/protocol/pacing"
	"consilium/protocol/protocoltest"
)

// Training adapts a task's program to the simulator, for `testnet run --mode sim`. All simulated hospitals share one list of states, which
// the first to finish a round extends.
type Training struct {
	program *model.Program
	last    uint64
	update  func(model.State, protocol.Party) (protocol.Vector, error)
	states  []model.State // before each round
}

var _ protocoltest.Work = (*Training)(nil)

// NewTraining returns a training whose last round is at most last. update computes a hospital's update of a state.
func NewTraining(program *model.Program, last uint64, update func(model.State, protocol.Party) (protocol.Vector, error)) *Training {
	return &Training{program: program, last: last, update: update, states: []model.State{program.Start()}}
}

// Last returns the study's last round.
func (w *Training) Last() uint64 { return w.last }

// Over reports whether the program needs no further round, or has failed before it.
func (w *Training) Over(round uint64) bool {
	if round >= uint64(len(w.states)) {
		return true
	}
	_, more := w.program.Next(w.states[round])
	return !more
}

func (w *Training) step(round uint64) model.Step {
	step, _ := w.program.Next(w.states[round])
	return step
}

// StepName returns the name of the program's step in a round.
func (w *Training) StepName(round uint64) string { return w.step(round).Name }

// PacedStep implements pacing.Steps. A task has no optional sums.
func (w *Training) PacedStep(round uint64) pacing.Step {
	trains := w.StepName(round) == model.StepTrain
	return pacing.Step{Training: trains, Unnumbered: !trains}
}

// Shape returns the shape of the study's updates.
func (w *Training) Shape(round uint64) (values int, limit int64) {
	step := w.step(round)
	return step.Length, step.Codec.Limit()
}

// Update returns the trainer's update.
func (w *Training) Update(p protocol.Party, round uint64) (protocol.Vector, error) {
	return w.update(w.states[round], p)
}

// Apply returns the state that follows from a hospital's outcome of a round. A round without a sum leaves the state as it was.
func (w *Training) Apply(round uint64, o protocol.Outcome) (next model.State, err error) {
	next = w.states[round]
	if w.PacedStep(round).After(o, 0) == pacing.Apply {
		if next, err = w.program.Open(next, o.Sum); err != nil {
			return next, err
		}
	}

	if uint64(len(w.states)) == round+1 {
		w.states = append(w.states, next)
	}
	return next, nil
}
