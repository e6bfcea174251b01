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

// noisyUpdate returns a simulated hospital's update with its share of the noise, as a node computes it. surplus is the number of
// hospitals that the round demands beyond the study's smallest set.
func (f *Federation) noisyUpdate(p protocol.Party, round uint64, state []byte, surplus int) (protocol.Vector, error) {
	work := f.Learner.Work(p)
	switch work.(type) {
	case rounds.PrivateNetwork, programWork:
		return rounds.SampledUpdate(work, f.noiseKey(p), rounds.SamplePurpose(f.Study.Hash(), round, ""), state, surplus)
	}

	update, err := work.Update(state)
	if err != nil {
		return nil, err
	}
	return update, f.noiseKey(p).AddNoise(f.Study.Hash(), state, update)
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

// interceptor is called in place of the function that computes an update.
type interceptor func(state []byte, compute func() (protocol.Vector, error)) (protocol.Vector, error)

// intercept returns a Work whose updates pass through around. A node treats the kinds of Work differently, so each has its own wrapper.
func intercept(w rounds.Work, around interceptor) rounds.Work {
	switch w := w.(type) {
	case rounds.Questions:
		w.Once = around
		return w
	case rounds.PrivateNetwork:
		return interceptedNetwork{w, around}
	case programWork:
		return programWork{w.External, func(state []byte, compute func() (protocol.Vector, error)) (protocol.Vector, error) {
			return around(state, func() (protocol.Vector, error) { return w.around(state, compute) })
		}}
	}
	return interceptedWork{w, around}
}

type interceptedWork struct {
	rounds.Work
	around interceptor
}

func (w interceptedWork) Update(state []byte) (protocol.Vector, error) {
	return w.around(state, func() (protocol.Vector, error) { return w.Work.Update(state) })
}

type interceptedNetwork struct {
	rounds.PrivateNetwork
	around interceptor
}

func (w interceptedNetwork) UpdateSampled(state []byte, seed [32]byte) (protocol.Vector, error) {
	return w.UpdateWithSurplus(state, seed, 0)
}

func (w interceptedNetwork) UpdateWithSurplus(state []byte, seed [32]byte, surplus int) (protocol.Vector, error) {
	return w.around(state, func() (protocol.Vector, error) { return w.PrivateNetwork.UpdateWithSurplus(state, seed, surplus) })
}

// programWork is a hospital's program. Neither the last sum nor Close ends it, since it scores the models afterwards.
type programWork struct {
	rounds.External
	around interceptor
}

func (w programWork) Update(state []byte) (protocol.Vector, error) {
	return w.around(state, func() (protocol.Vector, error) { return w.External.Update(state) })
}

func (w programWork) UpdateSampled(state []byte, seed [32]byte) (protocol.Vector, error) {
	return w.UpdateWithSurplus(state, seed, 0)
}

func (w programWork) UpdateWithSurplus(state []byte, seed [32]byte, surplus int) (protocol.Vector, error) {
	return w.around(state, func() (protocol.Vector, error) { return w.External.UpdateWithSurplus(state, seed, surplus) })
}

func (w programWork) Apply(state []byte, sum protocol.Vector) ([]byte, error) {
	return w.Plan.Apply(state, sum)
}

func (programWork) Close() {}
