package testnet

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

// external is a program at all hospitals of a scenario. It sees their answers, which no hospital does, and repeats each round in
// the clear.
type external struct {
	aggregation
	TrainOptions
	plan   *trainer.Plan
	packed *trainer.Bundle // as the program made it, with its fixed tensors
	dir    string          // of the logs

	mu      sync.Mutex
	answers map[int]map[protocol.Party]answered // by the number of the step
	last    []step                              // by party
	metrics []map[string]float64
	tested  int
	away    float64          // largest difference from plain FedAvg
	failed  []protocol.Party // whose program had no update in some round, as they came
}

// answered is the answer of a program to the joint model.
type answered struct {
	examples int64
	values   []byte
}

// step has the states before and after a round.
type step struct{ before, after []byte }

func (x *external) heard(step int, p protocol.Party, a answered) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.answers[step] == nil {
		x.answers[step] = map[protocol.Party]answered{}
	}
	x.answers[step][p] = a
}

// watched is a Work that also shows each state to the demonstration.
type watched struct {
	rounds.External
	seen  *external
	party protocol.Party
}

// Update returns the program's part in a round.
func (w watched) Update(state []byte) (protocol.Vector, error) {
	v, err := w.External.Update(state)
	if err != nil && !errors.Is(err, context.Canceled) { // as from a killed hospital
		w.seen.mu.Lock()
		defer w.seen.mu.Unlock()
		w.seen.failed = append(w.seen.failed, w.party)
	}
	return v, err
}

// Apply returns the state after a round.
func (w watched) Apply(state []byte, sum protocol.Vector) ([]byte, error) {
	next, err := w.External.Apply(state, sum)
	w.seen.mu.Lock()
	defer w.seen.mu.Unlock()
	w.seen.last[w.party] = step{state, next}
	return next, err
}

// compare repeats a round in the clear, for the first hospital that has ended it.
func (x *external) compare(p protocol.Party, included []protocol.Party) {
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
	if after.Evaluated {
		x.metrics, x.tested = append(x.metrics, after.Metrics), after.Tested
	}
	if after.Round > before.Round && x.plan.Optimiser == trainer.Average {
		x.away = max(x.away, x.fromFedAvg(before, after, included))
	}
	if after.Step > before.Step {
		delete(x.answers, before.Step)
	}
	x.last[p] = step{}
}

// fromFedAvg returns how far the joint model is from FedAvg in the clear: the average of the answers, weighted by examples.
func (x *external) fromFedAvg(before, after *trainer.Result, included []protocol.Party) (away float64) {
	answers := x.answers[before.Step]
	at := func(b []byte, i int) float64 {
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(b[4*i:])))
	}
	all, list := 0.0, make([]answered, len(included))
	for i, p := range included {
		list[i] = answers[p]
		all += float64(answers[p].examples)
	}

	i := 0
	for _, tensor := range x.plan.Tensors {
		rate := 1.0
		if tensor.IsWeight() {
			rate = x.plan.JointRate()
		}

		for end := i + tensor.Size(); i < end; i++ {
			was, change := at(before.Model, i), 0.0
			for _, a := range list {
				change += float64(a.examples) / all * (at(a.values, i) - was)
			}
			want := was + rate*change
			if tensor.DType == "I64" {
				want = math.RoundToEven(want)
			}
			away = max(away, math.Abs(at(after.Model, i)-want))
		}
	}
	return away
}
