package sweep

import (
	"fmt"
	"math"
	"slices"

	"consilium/model"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/pacing"
	"consilium/protocol/protocoltest"
)

// replica is the state that all hospitals of a run share. Every node holds the same bytes, so the simulation keeps them once, and
// the first hospital to finish a round advances them.
type replica struct {
	*Federation
	positions []position // by round; the last is that of the running round
	state     []byte     // before the running round
	following *outcome   // of the running round, once a hospital has its sum

	updates  map[protocol.Party]protocol.Vector // at state
	noUpdate map[protocol.Party]error           // why a hospital first had none
}

var _ protocoltest.Work = (*replica)(nil)

// position says what a round attempts.
type position struct {
	step  rounds.Step
	more  bool // the study has such a round
	tries int  // consecutive rounds without a sum just before it
}

// outcome is the result of applying a sum.
type outcome struct {
	position
	state []byte
	err   error
}

func newReplica(f *Federation) (*replica, error) {
	r := &replica{Federation: f, noUpdate: map[protocol.Party]error{}}
	state, err := f.Learner.Work(0).Start()
	if err != nil {
		return nil, err
	}
	return r, r.advance(r.after(state, nil))
}

// running returns the number of the round that no hospital has finished yet.
func (r *replica) running() uint64 { return uint64(len(r.positions)) - 1 }

// Last is unknown, since rounds are repeated and evaluations vary in length.
func (r *replica) Last() uint64 { return math.MaxInt32 }

func (r *replica) Over(round uint64) bool { return round > r.running() || !r.positions[round].more }

func (r *replica) Shape(round uint64) (values int, limit int64) {
	step := r.positions[round].step
	return step.Length, step.Limit
}

// Update returns a hospital's update, or nil if it abstains. As at a node, a hospital whose trainer fails takes part without one. A
// hospital that resumes a finished round abstains too, since that round's set is certified.
func (r *replica) Update(p protocol.Party, round uint64) (protocol.Vector, error) {
	contributors := r.positions[round].step.Contributors()
	if round < r.running() || contributors != (protocol.Set{}) && !contributors.Has(p) {
		return nil, nil
	}

	update, computed := r.updates[p]
	if !computed {
		update = r.compute(p)
		r.updates[p] = update
	}
	return slices.Clone(update), nil // a round erases its update when it ends
}

func (r *replica) compute(p protocol.Party) protocol.Vector {
	update, err := r.attempt(p)
	if err == nil {
		return update
	}
	if r.noUpdate[p] == nil {
		r.noUpdate[p] = err
	}
	return nil
}

// attempt returns a hospital's update in the running round.
func (r *replica) attempt(p protocol.Party) (protocol.Vector, error) {
	at := r.positions[r.running()]
	if _, err := r.stepTime(p, at.step); err != nil {
		return nil, err
	}
	if !at.step.Noisy {
		return r.Learner.Work(p).Update(r.state, rounds.Draw{})
	}

	smallest := func(tries int) int {
		return at.step.RoundConfig(r.Study, r.Thresholds, tries).Description.SmallestSet()
	}
	member := rounds.Contributor{StudyWork: r.Learner.Work(p), Study: r.Study.Hash(), Key: r.noiseKey(p)}
	return member.Update(at.step.Attempt(r.running(), r.state, smallest(at.tries)-smallest(1))) // a retry has no surplus
}

// roundConfig returns the configuration that a node's driver gives a round.
func (r *replica) roundConfig(round uint64) protocol.Config {
	at := r.positions[round]
	return at.step.RoundConfig(r.Study, r.Thresholds, at.tries)
}

// PacedStep implements pacing.Steps.
func (r *replica) PacedStep(round uint64) pacing.Step {
	step := r.positions[round].step
	return pacing.Step{
		Training:      step.Name == model.StepTrain,
		Optional:      step.Contributors() != protocol.Set{},
		RaisesMinimum: step.RoundConfig(r.Study, r.Thresholds, 0).Impatient,
		Unnumbered:    !r.trains(step),
	}
}

// configure replaces the simulator's description of a round by the driver's.
func (r *replica) configure(cfg *protocol.Config) {
	simulated := *cfg
	*cfg = r.roundConfig(simulated.Description.Round)

	cfg.Self = simulated.Self
	cfg.Signer = simulated.Signer
	cfg.Sealer = simulated.Sealer
	cfg.Random = simulated.Random
	cfg.GoesOn = simulated.GoesOn
	cfg.Description.Federation = simulated.Description.Federation
	cfg.Description.Epoch = simulated.Description.Epoch
	cfg.Description.Round = simulated.Description.Round
	cfg.Description.State = simulated.Description.State
}

// goesOn reports whether another round follows a sum.
func (r *replica) goesOn(round uint64, sum protocol.Vector, included protocol.Set) bool {
	if round < r.running() {
		return r.positions[round+1].more
	}
	return r.apply(sum, included.Parties()).more
}

// apply returns what follows from the sum of the running round.
func (r *replica) apply(sum protocol.Vector, included []protocol.Party) *outcome {
	if r.following == nil {
		r.following = r.after(r.Learner.Work(0).Apply(r.state, sum, included))
	}
	return r.following
}

// after finds the step that follows a state.
func (r *replica) after(state []byte, err error) *outcome {
	o := &outcome{state: state, err: err}
	if err == nil {
		o.step, o.more, o.err = r.Learner.Work(0).Next(state)
	}
	return o
}

// conclude ends the running round as a node's driver does: it applies the sum, passes over an optional step that has none, or
// repeats the step. An error ends the study.
func (r *replica) conclude(o protocol.Outcome) (repeated bool, err error) {
	at := r.positions[r.running()]
	switch r.PacedStep(r.running()).After(o, at.tries) {
	case pacing.Apply:
		return false, r.advance(r.apply(o.Sum, o.Included))
	case pacing.Skip:
		return false, r.advance(r.apply(nil, nil))
	case pacing.AbortIdle:
		return false, r.idleError(o.Idle)
	}

	if at.step.Noisy { // a retry draws a new sample and new noise
		clear(r.updates)
	}
	at.tries++
	r.positions = append(r.positions, at)
	return true, nil
}

func (r *replica) advance(o *outcome) error {
	if o.err != nil {
		return o.err
	}

	r.positions = append(r.positions, o.position)
	r.state = o.state
	r.following = nil
	r.updates = map[protocol.Party]protocol.Vector{}
	return nil
}

// idleError explains why hospitals have had no update.
func (r *replica) idleError(idle []protocol.Party) error {
	for _, p := range idle {
		if err := r.noUpdate[p]; err != nil {
			return fmt.Errorf("too many hospitals have no update, such as %s: %w", r.Hospitals[p-1].Name, err)
		}
	}
	return fmt.Errorf("%d hospitals have no update", len(idle))
}
