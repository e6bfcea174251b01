package sweep

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"time"

	"consilium/internal/base/words"
	"consilium/model"
	"consilium/node/identity"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/trainer/footprint"
	"consilium/protocol"
)

// trains reports whether a step is a round of training. Only tasks leave Step.Trains unset, and only their names can be trusted: nnet
// names a step by whether it tolerates a dropout.
func (f *Federation) trains(step rounds.Step) bool {
	return step.Trains > 0 || f.Study.Kind() == study.Task && step.Name == model.StepTrain
}

// stepTime returns how long a hospital works on its update. Only training takes time. An error means that it has no update in the
// end, because a node stops a program at the deadline.
func (f *Federation) stepTime(p protocol.Party, step rounds.Step) (time.Duration, error) {
	if !f.trains(step) {
		return 0, nil
	}

	needed := f.Hospitals[p-1].Step
	deadline := f.Study.TickLength() * time.Duration(f.Study.Deadlines.Training)
	if _, isProgram := f.Learner.(*Program); isProgram && needed >= deadline {
		return deadline, fmt.Errorf("a step takes %s, but a node stops its program after %s: raise deadlines.training in the study",
			words.ExactDuration(needed), words.ExactDuration(deadline))
	}
	return needed, nil
}

// processorSeconds estimates what a step's sum takes each hospital, with the key of a real federation.
func (f *Federation) processorSeconds(step rounds.Step) float64 {
	return footprint.Sum{
		Scheme:     f.Study.Scheme,
		Hybrid:     f.Study.Hybrid,
		Thresholds: f.Thresholds,
		Length:     uint64(step.Length),
		Limit:      uint64(step.Limit),
	}.Seconds()
}

// noiseKey returns the key from which a simulated hospital draws its samples and its noise. It follows from the run's seed, and so
// protects nothing. No node can be given it: a node draws from the identity in its home, which [RunNodes] generates at random.
func (f *Federation) noiseKey(p protocol.Party) *identity.Identity {
	if f.identities != nil {
		return f.identities[p-1]
	}
	seed := sha256.Sum256(fmt.Appendf(nil, "consilium/simulated noise/1 %d %d", f.Seed, p))
	return identity.FromKey(ed25519.NewKeyFromSeed(seed[:]))
}

// intercepted is a hospital's work, whose updates pass through around.
type intercepted struct {
	rounds.StudyWork
	around func(state []byte, compute func() (protocol.Vector, error)) (protocol.Vector, error)
}

func (w intercepted) Update(state []byte, d rounds.Draw) (protocol.Vector, error) {
	return w.around(state, func() (protocol.Vector, error) { return w.StudyWork.Update(state, d) })
}

// lastingProgram is a hospital's program that the last sum does not end, since it scores the models afterwards. Nor can a node close it
// through [intercepted].
type lastingProgram struct{ rounds.External }

func (w lastingProgram) Apply(state []byte, sum protocol.Vector, _ []protocol.Party) ([]byte, error) {
	return w.Plan.Apply(state, sum)
}
