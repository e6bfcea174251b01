package testnet

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/htmlreport"
	"consilium/testnet/reference"
)

// verdict has the findings of the verifier. The verifier knows all hospitals' rows, which no hospital does.
type verdict struct {
	checks         []htmlreport.Check
	sums           []protocol.Vector // that were opened, unless a task was trained
	state          []byte            // that follows from them
	aggregateError int64             // largest difference between an opened sum and the plain one
	weightsMaxDiff float64           // joint weights against a replay in the clear
	bound          *float64          // bound of that difference by fixed point, if known
	replayMaxDiff  *float64          // and to a replay with the same roundings, where the verifier knows them
	joint          model.State
	metrics        *reference.Baselines // nil when the verifier did not get that far
	ended          *node.AbortedError   // how the study ended before its end; nil when it did not
	noModel        error                // why the hospitals have no model, unless a fault was meant to cause that
	questions      *AskReport           // of a study with questions
	program        *TrainReport         // of a study with a training program
}

// check records a check, and reports whether it passed. wrong lists the violations; fine is the detail to show if there are none.
func (v *verdict) check(name string, wrong []string, fine string) bool {
	c := htmlreport.Check{Name: name, OK: len(wrong) == 0, Detail: fine}
	if !c.OK {
		c.Detail = strings.Join(wrong, "; ")
	}
	v.checks = append(v.checks, c)
	return c.OK
}

// failure returns an error for the first check that has failed, or nil.
func (v *verdict) failure() error {
	for _, c := range v.checks {
		if !c.OK {
			return fmt.Errorf("check failed: %s: %s", c.Name, c.Detail)
		}
	}
	return nil
}

// verify compares the run with the same computation in the clear. Mistakes of the hospitals are failed checks. An error is the
// verifier's own.
func (n *network) verify() (*verdict, error) {
	v := &verdict{ended: n.ended()}
	n.checkSets(v)
	path, err := n.checkSums(v)
	if err != nil || path == nil {
		return v, err
	}
	if v.ended != nil {
		n.checkEnd(v)
		n.checkAccusations(v)
		return v, nil
	}
	v.joint = path[len(path)-1]
	v.noModel = n.scenario.program.FitError(v.joint)
	n.checkModels(v)
	n.checkAccusations(v)
	if err := n.replay(v, path); err != nil {
		return v, err
	}
	return v, n.compare(v)
}

// checkSets checks that all hospitals that finished a round have the same set.
func (n *network) checkSets(v *verdict) {
	var wrong []string
	rounds := n.studyRounds()
	for number := range rounds {
		r := n.rounds[number]
		switch {
		case r == nil || len(r.sets) == 0:
			wrong = append(wrong, fmt.Sprintf("nobody finished round %d", number))
		case slices.ContainsFunc(r.sets, func(set protocol.Hash) bool { return set != r.sets[0] }):
			wrong = append(wrong, fmt.Sprintf("two hospitals opened different sets in round %d", number))
		}
	}
	v.check("one set in every round", wrong, fmt.Sprintf("in %d rounds", rounds))
}

// studyRounds returns how many rounds the study took. A trainer may end it early.
func (n *network) studyRounds() uint64 {
	if end := n.ended(); end != nil {
		return end.Round
	}
	// The plan does not fix the number of these rounds, so those that were begun count. Otherwise each aborted round adds its repetition
	// to the plan.
	if p := n.scenario.program; p == nil || p.EndsByItself() || p.Evaluations() > 1 {
		return n.latestRound + 1
	}
	rounds := n.scenario.workload.lastRound() + 1
	for _, r := range n.rounds {
		if r.aborted() {
			rounds++
		}
	}
	return rounds
}

// aborted reports whether a round ended before any sum of it opened.
func (r *roundRecord) aborted() bool { return r.unopened != "" }

// checkSums follows the study from sum to sum. Each hospital's sum must equal the plain sum of the included fixed-point updates.
// It returns the state after each round, or nil if a round has no sum.
func (n *network) checkSums(v *verdict) ([]model.State, error) {
	program := n.scenario.program
	state := program.Start()
	path := []model.State{}
	var wrong []string
	opened := 0
	for number := uint64(0); ; number++ {
		step, more := program.Next(state)
		if !more || v.ended != nil && number == v.ended.Round {
			break
		}
		r := n.rounds[number]
		if r != nil && r.aborted() {
			continue
		}
		n.steps[step.Round] = r
		if r == nil || len(r.sums) == 0 {
			v.check(sumsName, append(wrong, fmt.Sprintf("round %d has no sum", number)), "")
			return nil, nil
		}
		plain, err := n.scenario.plain().SumAt(state, r.included)
		if err != nil {
			return nil, err
		}
		largest := r.difference(plain)
		if largest != 0 {
			wrong = append(wrong, fmt.Sprintf("a sum of round %d differs from the plain one by %d", number, largest))
		}
		v.aggregateError = max(v.aggregateError, largest)
		opened += len(r.sums)
		if state, err = program.Open(state, r.sums[0]); err != nil {
			return nil, err
		}
		path = append(path, state)
	}
	v.check(sumsName, wrong, fmt.Sprintf("%d sums; the largest difference is 0", opened))
	return path, nil
}

const sumsName = "every sum is the plain sum of its set"

// difference returns the largest difference between the sums and the plain one.
func (r *roundRecord) difference(plain protocol.Vector) (largest int64) {
	for _, sum := range r.sums {
		if len(sum) != len(plain) {
			return math.MaxInt64
		}
		for j := range plain {
			largest = max(largest, abs(sum[j]-plain[j]))
		}
	}
	return largest
}

// plain returns the study's computation in the clear.
func (s *scenario) plain() reference.Plain {
	work := func(p protocol.Party) rounds.StudyWork { return s.workload.work(p, nil) }
	return reference.Plain{Study: s.study, Names: s.names(), Identities: s.identities, Work: work,
		Sums: convert(s.jobs, func(j *job.Job) *rounds.Sums { return j.Sums }), Floor: max(s.t.SmallestSet(), s.study.MinMembers(s.t))}
}

func abs(x int64) int64 { return max(x, -x) }

// checkModels checks that all hospitals that finished have the model that follows from the sums.
func (n *network) checkModels(v *verdict) {
	var wrong []string
	finished := 0
	for _, h := range n.hospitals[1:] {
		if !h.finished || h.isByzantine() {
			continue
		}
		finished++
		state, err := model.UnmarshalState(h.state)
		if err != nil {
			wrong = append(wrong, fmt.Sprintf("%s: %v", h.name, err))
		} else if state.Hash() != v.joint.Hash() {
			wrong = append(wrong, fmt.Sprintf("%s ends with another model than the sums give", h.name))
		}
	}
	fine := fmt.Sprintf("%d hospitals hold it", finished)
	if gone := len(n.hospitals) - 1 - finished - n.scenario.byzantineSet().Len(); gone > 0 {
		fine += fmt.Sprintf("; %d gone for good", gone)
	}
	v.check("one model everywhere", wrong, fine)
}

// checkAgreement checks a study of questions or a program: the hospitals agree on every set, and end in one state.
func (n *network) checkAgreement(v *verdict) {
	n.checkSets(v)

	var first *hospital
	var wrong []string
	finished := 0
	for _, h := range n.hospitals[1:] {
		if !h.finished || h.isByzantine() {
			continue
		}
		finished++
		if first = cmp.Or(first, h); !bytes.Equal(h.state, first.state) {
			wrong = append(wrong, fmt.Sprintf("the final states of %s and %s differ", h.name, first.name))
		}
	}
	v.check("one result everywhere", wrong, fmt.Sprintf("%d hospitals hold it", finished))
	n.checkAccusations(v)
}

// ended returns why the study ended early, as the first honest hospital reports it.
func (n *network) ended() *node.AbortedError {
	for _, h := range n.hospitals[1:] {
		if h.ended != nil && !h.isByzantine() {
			return h.ended
		}
	}
	return nil
}

// checkEnd checks a study that ended early. It must end at all hospitals, in one round and over one set, and no hospital may
// continue. Such an end is expected if a fault of the scenario is in that set.
func (n *network) checkEnd(v *verdict) {
	var wrong []string
	for _, h := range n.hospitals[1:] {
		switch end := h.ended; {
		case h.isByzantine() || h.isPermanentlyAbsent():
		case end == nil:
			wrong = append(wrong, h.name+" has not ended the study, although others have")
		case end.Round != v.ended.Round || end.FalseUpdate != v.ended.FalseUpdate || !slices.Equal(end.Included, v.ended.Included):
			wrong = append(wrong, fmt.Sprintf("%s says: %v", h.name, end))
		}
	}
	if n.latestRound > v.ended.Round {
		wrong = append(wrong, fmt.Sprintf("somebody went on, to round %d", n.latestRound))
	}
	v.check("one end everywhere", wrong, v.ended.Error())

	asked := slices.ContainsFunc(n.scenario.faults, func(f protocoltest.Fault) bool {
		return f.Kind == protocoltest.FalseUpdate && slices.Contains(v.ended.Included, n.hospitals[f.Party].name)
	})
	if !v.ended.FalseUpdate || !asked {
		v.noModel = v.ended
	}
}

// replay repeats the study in float64, over each round's included hospitals. With other rounding, a trainer that ends by itself
// may take one more round. That round uses the hospitals of the last one.
func (n *network) replay(v *verdict, path []model.State) error {
	var included []int
	clear, err := model.Replay(n.scenario.program, n.scenario.splits, func(round int) []int {
		view := n.steps[round]
		if view == nil {
			return included
		}
		included = nil
		for _, p := range view.included {
			included = append(included, int(p)-1)
		}
		return included
	})
	if err != nil {
		return fmt.Errorf("replay in the clear: %w", err)
	}
	for i, w := range v.joint.Weights {
		v.weightsMaxDiff = math.Max(v.weightsMaxDiff, math.Abs(w-clear.Weights[i]))
	}
	v.bound = n.bound(path)
	return nil
}

// bound returns how far fixed-point rounding can have moved the weights along a path of states. There is such a bound only for fedsgd,
// and only if no hospital joined after the standardisation; otherwise it returns nil.
func (n *network) bound(path []model.State) *float64 {
	first := protocol.NewSet(n.steps[0].included...)
	for _, r := range n.steps {
		if !protocol.NewSet(r.included...).Within(first) {
			return nil
		}
	}
	bound, err := n.scenario.program.WeightErrorBound(path)
	if err != nil {
		return nil
	}
	return &bound
}

// compare measures the joint model and its baselines.
func (n *network) compare(v *verdict) (err error) {
	s := n.scenario
	dropouts := false
	for _, r := range n.steps {
		dropouts = dropouts || len(r.included) < len(s.hospitals)
	}

	joint := &v.joint
	if v.noModel != nil {
		joint = nil
	}
	v.metrics, err = reference.Compare(s.program, s.splits, joint, dropouts)
	return err
}
