package testnet

import (
	"fmt"
	"math"
	"reflect"
	"strings"

	"consilium/model"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/learning"
	"consilium/testnet/htmlreport"
)

// SharesResult describes a training on shares.
type SharesResult struct {
	Security       string       `json:"security"`
	Reveal         string       `json:"reveal"`
	Threshold      int          `json:"threshold"`    // this many hospitals together learn nothing
	Hospitals      []string     `json:"hospitals"`    // that took part to the end
	Computations   int          `json:"computations"` // 1, and one more each time they resumed from a checkpoint
	Halvings       int          `json:"halvings"`     // of the rate, by the range guard
	Rounds         int          `json:"rounds"`       // communication rounds
	RoundsPerEpoch float64      `json:"rounds_per_epoch"`
	Bytes          int64        `json:"bytes_sent"` // by a hospital, mean
	BytesPerEpoch  float64      `json:"bytes_per_epoch"`
	Ranges         []spdz.Range `json:"ranges"`
}

// sharedTraining trains the model of a task on secret-shared rows, by scheme spdz.
type sharedTraining struct {
	taskTraining
	plan *learning.Plan
	cost string // the estimated time and traffic, between two hospitals
	seen *sharesRun
}

func newSharedTraining(s *scenario) (*sharedTraining, error) {
	if s.mode == Sim {
		return nil, fmt.Errorf("scheme %s has no rounds of package protocol to simulate; modes %s and %s run it, and its schedules "+
			"are in the tests of protocol/spdz", study.SchemeShares, Process, Virtual)
	}

	plan, err := s.study.SharesPlan(s.program, len(s.hospitals))
	if err != nil {
		return nil, err
	}
	if plan.Reveal != learning.RevealWeights {
		return nil, fmt.Errorf("reveal = %q: a testnet compares models, and so needs their weights; leave reveal out", plan.Reveal)
	}
	return &sharedTraining{taskTraining: taskTraining{aggregation{s}}, plan: plan}, nil
}

// lastRound counts one round after the training, in which the model and all of its evaluation are opened.
func (t *sharedTraining) lastRound() uint64 { return uint64(t.program.Plan().Rounds) + 1 }

func (t *sharedTraining) threshold() int { return t.plan.Threshold + 1 }

func (t *sharedTraining) summary() string {
	return strings.TrimSpace(fmt.Sprintf("%s\nScheme %s, %s: rows are secret-shared, any %s nothing, %s open in the end.\n%s",
		t.headline(t.describeModel()), t.study.Scheme, securityModel(t.plan.Config()), coalitionLearns(t.plan.Threshold), t.plan.Reveal, t.cost))
}

// coalitionLearns returns the subject of a sentence about what that many hospitals learn.
func coalitionLearns(hospitals int) string {
	if hospitals == 1 {
		return "one hospital learns"
	}
	return fmt.Sprintf("%d hospitals together learn", hospitals)
}

// securityModel says against which hospitals a computation is secure.
func securityModel(c spdz.Config) string {
	if c.Passive {
		return "passive"
	}
	return "malicious, with abort"
}

func (t *sharedTraining) verify(n *network) (*verdict, error) {
	v := &verdict{}
	var first *hospital
	for _, h := range n.hospitals[1:] {
		if h.finished && first == nil {
			first = h
		}
	}
	var err error
	if v.joint, err = model.UnmarshalState(first.state); err != nil {
		return v, err
	}
	n.checkModels(v)
	if err := t.checkSums(n, v); err != nil {
		return v, err
	}
	if err := t.replay(n, v); err != nil {
		return v, err
	}
	return v, n.compare(v)
}

// checkSums checks that the joint standardisation and the joint metrics equal those from fixed-point sums in the clear.
func (t *sharedTraining) checkSums(n *network, v *verdict) error {
	if t.plan.BetweenTwo() {
		return nil // two hospitals reveal only a rounded standardisation, and no metrics
	}
	program := n.scenario.program
	// Two steps are repeated in the clear: the standardisation from the first state, and the evaluation from the final model without its
	// metrics. A study that lacks one of them has no further step there, or one of training.
	before := v.joint
	before.Metrics = nil
	var wrong []string
	for _, c := range []struct {
		state model.State
		who   []protocol.Party
		same  func(model.State) bool
	}{
		{program.Start(), n.rounds[0].included,
			func(s model.State) bool { return reflect.DeepEqual(s.Standardiser, v.joint.Standardiser) }},
		{before, n.rounds[n.scenario.workload.lastRound()].included,
			func(s model.State) bool { return reflect.DeepEqual(s.Metrics, v.joint.Metrics) }},
	} {
		step, more := program.Next(c.state)
		if !more || step.Name == model.StepTrain {
			continue
		}
		after, err := t.plain().Step(program, c.state, c.who)
		if err != nil {
			return err
		}
		if !c.same(after) {
			wrong = append(wrong, fmt.Sprintf("the sum of step %s differs from the plain sum", step.Name))
		}
	}
	v.check(sumsName, wrong, "of the standardisation and of the metrics")
	return nil
}

// replay trains on the pooled rows in the clear, in fixed point with rounding to the nearest, and checks the joint weights against the
// bound on the truncation error. Truncation on shares rounds up or down at random. If all hospitals' seeds are known, replay also
// repeats these roundings, and the weights must then be equal bit for bit.
func (t *sharedTraining) replay(n *network, v *verdict) error {
	s := n.scenario
	var rows []*model.Dataset
	for _, split := range s.splits {
		rows = append(rows, split.Train)
	}
	weights, bound, err := t.plan.Clear(*v.joint.Standardiser, rows)
	if err != nil {
		return fmt.Errorf("replay in the clear: %w", err)
	}
	for i, w := range weights {
		v.weightsMaxDiff = math.Max(v.weightsMaxDiff, math.Abs(w-v.joint.Weights[i]))
	}
	v.bound = finite(bound)
	var wrong []string
	if v.bound != nil && v.weightsMaxDiff > bound {
		wrong = []string{fmt.Sprintf("weights differ by %.3g, but truncation explains at most %.3g", v.weightsMaxDiff, bound)}
	}
	v.check("the model is that of the same training in the clear", wrong, fmt.Sprintf("up to %.1e", v.weightsMaxDiff))

	if len(t.seen.drawn) == 0 || t.plan.BetweenTwo() {
		return nil // the seeds are in processes of their own, or say nothing of masks from oblivious transfer
	}

	replayed := t.seen.attempts.Replayed()
	exact, err := t.plan.Replay(*v.joint.Standardiser, rows, replayed)
	if err != nil {
		return fmt.Errorf("replay: %w", err)
	}
	wrong = nil
	v.replayMaxDiff = new(float64)
	for i, w := range exact {
		*v.replayMaxDiff = math.Max(*v.replayMaxDiff, math.Abs(w-v.joint.Weights[i]))
	}
	if *v.replayMaxDiff != 0 {
		wrong = []string{fmt.Sprintf("weights differ by %.3g", *v.replayMaxDiff)}
	}
	v.check("with the same roundings in the clear, it is the same bit for bit", wrong, fmt.Sprintf("in %d computations", len(replayed)))
	return nil
}

// amendReport adds the costs of the computation, which has none of the phases of a round.
func (t *sharedTraining) amendReport(n *network, report *Report) {
	r := t.seen
	s := &SharesResult{
		Security:     securityModel(r.plan.Config()),
		Reveal:       r.plan.Reveal,
		Threshold:    r.plan.Threshold,
		Hospitals:    n.committee.names(),
		Computations: len(r.attempts),
		Halvings:     r.outcome.Halvings,
		Ranges:       r.outcome.Ranges,
		Bytes:        r.meanSent(),
	}
	s.Rounds, s.RoundsPerEpoch, s.BytesPerEpoch = r.attempts.Cost()
	report.Shares = s
	report.Phases = []htmlreport.PhaseCost{}
}

// finite returns nil for values that are not finite, which JSON cannot hold.
func finite(v float64) *float64 {
	if math.IsInf(v, 0) || math.IsNaN(v) {
		return nil
	}
	return &v
}
