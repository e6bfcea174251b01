package reference

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"

	"consilium/model"
	"consilium/node/identity"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/pacing"
)

// Plain recomputes the rounds of a study without secure aggregation, by asking each hospital's Work for its update and adding them up. A
// testnet checks the nodes' sums against it. All hospitals apply a sum alike, so that step uses the Work of party 1.
type Plain struct {
	Study      *study.Study
	Names      []string             // of the hospitals
	Identities []*identity.Identity // from which their noise is drawn; nil: derived from the study's seed
	Sums       []*rounds.Sums       // of their jobs, whose tables enter those draws, too; nil: they have none
	Work       func(protocol.Party) rounds.StudyWork
	Number     uint64 // of the round, on which samples of patients depend
	Repeats    bool   // the round before it had no sum
	Floor      int    // the smallest set that roster and study allow
}

// Round returns the sum of these hospitals' updates in the round that follows a state, and the state after that sum.
func (c Plain) Round(state []byte, included []protocol.Party) (sum protocol.Vector, next []byte, err error) {
	if sum, err = c.sum(state, included); err != nil {
		return nil, nil, err
	}
	next, err = c.Work(1).Apply(state, sum, included)
	return sum, next, err
}

// Unopened returns the state after a round without a sum. Its step is repeated, unless it is optional, as a vote is.
func (c Plain) Unopened(state []byte) ([]byte, error) { return afterUnopened(c.Work(1), state) }

func afterUnopened(w rounds.StudyWork, state []byte) ([]byte, error) {
	step, _, err := w.Next(state)
	if err != nil {
		return state, err
	}

	paced := pacing.Step{Optional: step.Contributors() != protocol.Set{}}
	if paced.After(protocol.Outcome{Unopened: "no set"}, 0) == pacing.Retry {
		return state, nil
	}
	return w.Apply(state, nil, nil)
}

// SumAt returns the sum of these hospitals' updates in the round that follows a state of a task's training.
func (c Plain) SumAt(state model.State, included []protocol.Party) (protocol.Vector, error) {
	encoded, err := state.MarshalBinary()
	if err != nil {
		return nil, err
	}
	return c.sum(encoded, included)
}

// Step returns the state after one step of a task's program. An evaluation takes several sums.
func (c Plain) Step(program *model.Program, state model.State, included []protocol.Party) (model.State, error) {
	for round := state.Round; ; {
		if _, more := program.Next(state); !more || state.Round != round {
			return state, nil
		}

		sum, err := c.SumAt(state, included)
		if err != nil {
			return state, err
		}
		if state, err = program.Open(state, sum); err != nil {
			return state, err
		}
	}
}

func (c Plain) sum(state []byte, included []protocol.Party) (sum protocol.Vector, err error) {
	for _, p := range included {
		update, err := c.update(p, state)
		if err != nil {
			return nil, fmt.Errorf("recompute the update of %s: %w", c.Names[p-1], err)
		}

		if sum == nil {
			sum = make(protocol.Vector, len(update))
		}
		for i, x := range update {
			sum[i] += x
		}
	}
	return sum, nil
}

// update returns a hospital's update, with its noise.
func (c Plain) update(p protocol.Party, state []byte) (protocol.Vector, error) {
	work := c.Work(p)
	step, _, err := work.Next(state)
	if err != nil {
		return nil, err
	}

	member := rounds.Contributor{StudyWork: work, Study: c.Study.Hash(), Key: c.identity(p)}
	if c.Sums != nil {
		member.Sums = c.Sums[p-1]
	}

	// A first attempt demands more hospitals than Floor, so that its sum needs less noise. A repeated round demands only Floor.
	surplus := 0
	if !c.Repeats {
		surplus = step.Surplus(c.Floor)
	}
	return member.Update(step.Attempt(c.Number, state, surplus))
}

func (c Plain) identity(p protocol.Party) *identity.Identity {
	if c.Identities == nil {
		seed := sha256.Sum256(fmt.Appendf(nil, "%d %d", c.Study.Seed, p))
		return identity.FromKey(ed25519.NewKeyFromSeed(seed[:]))
	}
	return c.Identities[p-1]
}
