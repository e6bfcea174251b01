package driver

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"consilium/protocol"
)

// plan is what a test chooses of its study.
type plan struct {
	Name      string
	Rounds    int // of the training, after its first sum
	Scheme    string
	Sliced    *bool
	Tick      time.Duration
	Deadlines protocol.Deadlines
}

const computation = 3

// defaultDeadlines are those of a study file that sets none, at a tick of 100 ms.
var defaultDeadlines = protocol.Deadlines{Commit: 100, Training: 3000, Deal: 100, Attest: 100, View: 20}

// description describes the plan as package rounds describes a task, whose rounds take both ways of adding: see Released.
func (p plan) description() Description {
	deadlines := cmp.Or(p.Deadlines, protocol.Deadlines{Commit: 100, Deal: 100, Attest: 50, View: 25})
	deadlines.Training = cmp.Or(deadlines.Training, defaultDeadlines.Training)
	return Description{
		Name:        cmp.Or(p.Name, "test"),
		Hash:        protocol.Digest("test", fmt.Append(nil, p.Name, p.Rounds)),
		Computation: computation,
		Differences: func([]byte) string { return "another plan" },
		Scheme:      cmp.Or(p.Scheme, protocol.SchemeShamir),
		Sliced:      p.Sliced,
		Thresholds:  func(t protocol.Thresholds) protocol.Thresholds { return t },
		Tick:        cmp.Or(p.Tick, 20*time.Millisecond),
		Deadlines:   deadlines,
		Released:    Released{FirstSlicing: true, ReplicatesSlices: true, LocalAbsences: true},

		TrainingStep: "train",
	}
}

// training is a Work in the shape of a training: a first sum of another length, and then some rounds. Its state is the number of sums
// and a hash of them all, so hospitals that have seen different sums end with different states.
type training struct{ party, rounds int }

func (training) Start() ([]byte, error) { return []byte{0}, nil }

func (w training) Next(state []byte) (Step, bool, error) {
	if state[0] == 0 {
		return Step{Name: "standardise", Length: 25, Limit: 1 << 40}, true, nil
	}
	return Step{Name: "train", Length: 12, Limit: 1 << 40}, int(state[0]) <= w.rounds, nil
}

func (w training) Update(a Attempt) (protocol.Vector, error) {
	return slices.Repeat(protocol.Vector{int64(1+a.State[0]) << w.party}, a.Step.Length), nil
}

func (training) Apply(state []byte, sum protocol.Vector, _ []protocol.Party) ([]byte, error) {
	encoded, err := binary.Append(nil, binary.BigEndian, []int64(sum))
	hash := protocol.Digest("test", state, encoded)
	return append([]byte{state[0] + 1}, hash[:]...), err
}

func (training) Close() {}

func replayerOf(w Work) Replayer {
	apply := func(state []byte, sum protocol.Vector) ([]byte, error) { return w.Apply(state, sum, nil) }
	return Replayer{Computation: computation, Apply: apply}
}

// strictQuorum returns the Description.Thresholds that hold against that many colluders.
func strictQuorum(colluders int) func(protocol.Thresholds) protocol.Thresholds {
	return func(t protocol.Thresholds) protocol.Thresholds { return t.WithStrictQuorum(colluders) }
}
