package reference

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"sync"

	"consilium/node/rounds"
	"consilium/node/trainer"
	"consilium/protocol"
)

// FedAvg sees the answers of a user's training program at all hospitals, and repeats each round in the clear. Its results may be
// read once the hospitals have ended.
type FedAvg struct {
	Metrics []map[string]float64 // of the joint model, at each evaluation
	Tested  int                  // examples of the last evaluation
	Counted int                  // examples of all hospitals before the training; 0 until they are counted
	MaxDiff float64              // between any joint model and plain federated averaging
	Failed  []protocol.Party     // whose program had no update in some round, in order of time

	mu      sync.Mutex
	plan    *trainer.Plan
	answers map[int]map[protocol.Party]answer // by the number of the step
	last    map[protocol.Party]transition
}

// Follow sets the plan of the training, before any hospital starts.
func (x *FedAvg) Follow(plan *trainer.Plan) {
	x.plan = plan
	x.answers = map[int]map[protocol.Party]answer{}
	x.last = map[protocol.Party]transition{}
}

// Work starts a hospital's trainer, and returns its work with every answer and state recorded. Everything that may start or end the
// program is called through run, which lets it leave virtual time.
func (x *FedAvg) Work(p protocol.Party, cfg trainer.Config, run func(func())) rounds.StudyWork {
	cfg.Trained = func(step int, examples int64, values []byte) { x.record(step, p, answer{examples, values}) }
	w := recordedWork{plain: x, party: p, run: run}
	run(func() { w.Trainer = trainer.New(context.Background(), x.plan, cfg) })
	return w
}

// answer is a program's locally trained model, with its number of examples.
type answer struct {
	examples int64
	values   []byte
}

// transition has the states before and after a round.
type transition struct{ before, after []byte }

func (x *FedAvg) record(step int, p protocol.Party, a answer) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.answers[step] == nil {
		x.answers[step] = map[protocol.Party]answer{}
	}
	x.answers[step][p] = a
}

// recordedWork passes failures and state transitions to a [FedAvg].
type recordedWork struct {
	rounds.External
	plain *FedAvg
	party protocol.Party
	run   func(func())
}

// Start returns the state before the first round.
func (w recordedWork) Start() (state []byte, err error) {
	w.run(func() { state, err = w.External.Start() })
	return state, err
}

// Close ends the program.
func (w recordedWork) Close() { w.run(w.External.Close) }

// Update returns the program's part in a round.
func (w recordedWork) Update(state []byte, d rounds.Draw) (v protocol.Vector, err error) {
	w.run(func() { v, err = w.External.Update(state, d) })
	if err != nil && !errors.Is(err, context.Canceled) { // as from a killed hospital
		w.plain.mu.Lock()
		defer w.plain.mu.Unlock()
		w.plain.Failed = append(w.plain.Failed, w.party)
	}
	return v, err
}

// Apply returns the state after a round.
func (w recordedWork) Apply(state []byte, sum protocol.Vector, included []protocol.Party) (next []byte, err error) {
	w.run(func() { next, err = w.External.Apply(state, sum, included) })
	w.plain.mu.Lock()
	defer w.plain.mu.Unlock()
	w.plain.last[w.party] = transition{state, next}
	return next, err
}

// Compare repeats a round in the clear. p is the first hospital that has finished it.
func (x *FedAvg) Compare(p protocol.Party, included []protocol.Party) {
	x.mu.Lock()
	defer x.mu.Unlock()
	before, err := x.plan.Result(x.last[p].before)
	if err != nil {
		return // a round without a result
	}

	after, err := x.plan.Result(x.last[p].after)
	if err != nil {
		return
	}
	// Step 0 only counts the examples.
	if before.Step == 0 {
		x.Counted = after.Examples
	}
	if after.Evaluated {
		x.Metrics = append(x.Metrics, after.Metrics)
		x.Tested = after.Tested
	}

	// Only a round of training with plain averaging and without noise has an exact counterpart in the clear.
	if after.Round > before.Round && included != nil && x.plan.Optimiser == trainer.Average && x.plan.Privacy == nil {
		x.MaxDiff = max(x.MaxDiff, x.distanceFromPlain(before, after, included))
	}
	if after.Step > before.Step {
		delete(x.answers, before.Step)
	}

	x.last[p] = transition{}
}

// distanceFromPlain returns how far the joint model is from FedAvg in the clear: the average of the answers, weighted by examples.
func (x *FedAvg) distanceFromPlain(before, after *trainer.Result, included []protocol.Party) (distance float64) {
	answers := x.answers[before.Step]
	// Models are flat lists of little-endian float32 values.
	at := func(b []byte, i int) float64 {
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(b[4*i:])))
	}
	all := 0.0
	list := make([]answer, len(included))
	for i, p := range included {
		list[i] = answers[p]
		all += float64(answers[p].examples)
	}

	// Plain FedAvg gives w + rate·Σₖ (nₖ/n)·(wₖ − w), where hospital k has trained w to wₖ on nₖ of the n examples. The server's
	// learning rate applies only to weights, not to buffers.
	i := 0
	for _, tensor := range x.plan.Tensors {
		rate := 1.0
		if tensor.IsWeight() {
			rate = x.plan.JointRate()
		}

		for end := i + tensor.Size(); i < end; i++ {
			was := at(before.Model, i)
			change := 0.0
			for _, a := range list {
				change += float64(a.examples) / all * (at(a.values, i) - was)
			}
			want := was + rate*change
			if tensor.DType == "I64" {
				want = math.RoundToEven(want)
			}
			distance = max(distance, math.Abs(at(after.Model, i)-want))
		}
	}
	return distance
}
