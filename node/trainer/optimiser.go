package trainer

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/optimiser"
)

// The joint step makes the next model from the hospitals' average change.
const (
	Average  = optimiser.Average  // the change as it is: FedAvg (McMahan et al., 2017)
	Momentum = optimiser.Momentum // with a share of the last step: FedAvgM (Hsu et al., 2019)
	Adam     = optimiser.Adam     // FedAdam (Reddi et al., 2021); on gradients, Adam (Kingma and Ba, 2015)
)

// Optimisers are the joint steps that this version knows.
var Optimisers = optimiser.Names()

// Values of the key schedule.
const (
	scheduleConstant = "constant"
	scheduleCosine   = "cosine"
)

// sectionIdle counts the latest rounds of training in which the hospitals' mean change of every weight was zero.
const sectionIdle = "idle"

// settleOptimiser reduces the spellings of the key, and of its values, to one.
func (p *Plan) settleOptimiser() error {
	if p.Optimiser != "" && p.Optimizer != "" {
		return errors.New("optimiser and optimizer are the same key: write one of them")
	}

	name := cmp.Or(p.Optimiser, p.Optimizer)
	method, known := optimiser.Find(name)
	if !known && name != "" {
		return fmt.Errorf("optimiser %q: this version knows %s", name, strings.Join(Optimisers, ", "))
	}
	p.Optimiser, p.Optimizer = method.Name, ""
	return nil
}

func (p *Plan) checkSchedule() error {
	switch {
	case p.Schedule != "" && p.Schedule != scheduleConstant && p.Schedule != scheduleCosine:
		return fmt.Errorf("schedule %q: %q or %q", p.Schedule, scheduleConstant, scheduleCosine)
	case p.Warmup < 0 || p.Warmup > p.Rounds:
		return fmt.Errorf("warmup %d: a number of rounds, at most the study's %d", p.Warmup, p.Rounds)
	case !(p.Decay >= 0 && p.Decay*p.Rate < 1):
		return fmt.Errorf("decay %v: at least 0, and below 1 / rate, since each step multiplies the weights by 1 − rate × decay", p.Decay)
	}
	return nil
}

func (p *Plan) method() optimiser.Method {
	method, _ := optimiser.Find(p.Optimiser) // NewPlan has checked it
	return method
}

// scheduledRate returns the key rate as the schedule has it in the round after a state.
func (p *Plan) scheduledRate(s state) float64 {
	schedule := optimiser.Schedule{Steps: p.Rounds, Warmup: p.Warmup, Cosine: p.Schedule == scheduleCosine}
	return float64(p.Rate * schedule.Factor(max(min(s.step(), p.Rounds), 1)))
}

// jointStep applies one round's mean change to the tensors of a state.
type jointStep struct {
	optimiser.Step
	moments int
	size    int     // of the model, and so of each moment
	retain  float64 // what weight decay leaves of a weight

	weights, moved bool // whether it has seen a weight, and a change of one that was not zero
}

// jointStep returns the step of the round after a state. Its weight decay is decoupled from the moments, as in AdamW (Loshchilov and
// Hutter, 2019), and stands for that of all local steps.
func (p *Plan) jointStep(s state) *jointStep {
	rate := p.scheduledRate(s)
	c := optimiser.Config{Method: p.method(), Rate: rate, Beta1: p.Settings.Momentum, Beta2: 0.99, Epsilon: p.AdamEpsilon}
	if p.SumsGradients() {
		c.Beta2, c.Unbiased = 0.999, true
	}
	if p.LocalSteps > 1 { // the schedule is theirs
		c.Rate = p.JointRate()
	}

	retain := optimiser.Power(1-float64(rate*p.Decay), max(p.LocalSteps, 1))
	return &jointStep{Step: c.Step(s.step()), moments: c.Moments, size: p.Size(), retain: retain}
}

// batchSize is how many values a joint step converts and updates together.
const batchSize = 256

// update changes the tensor that begins at value first. Weights take the joint step, and statistics become the hospitals' mean.
func (o *jointStep) update(s, next state, t Tensor, first int, meanChange func(i int) float64) {
	weight, integer, size := t.IsWeight(), t.DType == "I64", t.Size()
	o.weights = o.weights || weight

	// Each loop over a batch is short and free of calls, so that the processor overlaps the roots and divisions of many weights.
	var batch [batchSize]float64
	for at := 0; at < size; at += len(batch) {
		changes := batch[:min(len(batch), size-at)]
		for i := range changes {
			changes[i] = meanChange(at + i)
		}

		retain := 1.0
		if weight {
			o.moved = o.moved || slices.ContainsFunc(changes, func(change float64) bool { return change != 0 })
			o.move(next.more, first+at, changes)
			retain = o.retain
		}

		before, after := s.model[4*(first+at):], next.model[4*(first+at):]
		for i, change := range changes {
			value := float64(float(before, i)*retain) + change
			if integer {
				value = math.RoundToEven(value)
			}
			putFloat(after, i, value)
		}
	}
}

// move updates the moments of the weights from first on, and replaces their changes by what is added to them.
func (o *jointStep) move(moments []byte, first int, changes []float64) {
	var batch [2][batchSize]float64
	for k := range o.moments {
		stored := moments[4*(k*o.size+first):]
		for i := range changes {
			batch[k][i] = float(stored, i)
		}
	}

	o.MoveAll(changes, batch[0][:], batch[1][:])
	for k := range o.moments {
		stored := moments[4*(k*o.size+first):]
		for i := range changes {
			putFloat(stored, i, batch[k][i])
		}
	}
}

// countIdle maintains sectionIdle, after all tensors were updated.
func (o *jointStep) countIdle(next state) {
	if o.weights && !o.moved {
		next.setNumbers(sectionIdle, float64(next.count(sectionIdle)+1))
	} else {
		next.set(sectionIdle, nil)
	}
}
