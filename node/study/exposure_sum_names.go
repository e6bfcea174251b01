package study

import (
	"cmp"
	"fmt"
	"strings"

	"consilium/model"
	"consilium/model/analysis"
	"consilium/protocol"
)

// Two sums at the same model, over different sets of hospitals, reveal by subtraction the totals of the hospitals that are in only
// one of them. The guard against that (rounds.Sums) recognises such a pair, even across studies, by the names that this file gives
// to the model behind each sum.

// AtFirst names the model at which the first sums of all exact studies are computed: the untrained one. Studies may use different
// columns, but all of them count patients and labels there.
const AtFirst = "first"

// ComputedAt returns a function that names, for a state, the model at which the next sum is computed.
//
// The names in a study with [privacy] depend on its hash, so none of its sums is a first one, or shares a name with another study's. Each
// has enough noise for its own set, and subtracting it from any other sum cannot undo that.
func (s *Study) ComputedAt(t protocol.Thresholds) (func(state []byte) string, error) {
	name, err := kinds[s.Kind()].computedAt(s, t)
	if s.Privacy == nil || err != nil {
		return name, err
	}

	hash := s.Hash()
	return func(state []byte) string {
		return protocol.Digest("consilium/noisy sum/1", hash[:], []byte(name(state))).String()
	}, nil
}

// computedAt names a task's model by its hash. All sums of the trainer newton count as first sums: it converges in a few steps, after
// which its models have different hashes and yet nearly the same sums.
func (task) computedAt(s *Study, t protocol.Thresholds) (func(state []byte) string, error) {
	trained, err := s.Program(t)
	if err != nil {
		return nil, err
	}
	newton := trained.Plan().Trainer == "newton"
	return func(state []byte) string {
		if newton {
			return AtFirst
		}
		m, err := model.UnmarshalState(state)
		if err != nil || m.TrainRows == 0 {
			return AtFirst
		}
		// the name must depend on the model alone, and not on how it was reached
		m.Round = 0
		m.TrainRows = 0
		m.Metrics = nil
		m.Scores = nil
		return fmt.Sprintf("%x", m.Hash())
	}, nil
}

// computedAt names the model that programs train next, or whose metrics they sum. The round that counts examples is a first sum.
func (program) computedAt(s *Study, _ protocol.Thresholds) (func(state []byte) string, error) {
	return func(state []byte) string {
		plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 1}) // a state reads the same in any federation
		if err != nil {
			return AtFirst
		}
		if plan.Validate { // its sums count all patients and their labels, as first sums do
			return strings.TrimSpace(AtFirst + " " + plan.Aggregate(state))
		}
		return cmp.Or(plan.Aggregate(state), AtFirst)
	}, nil
}

// computedAt names the models of all networks in a sum, separated by blanks. Unless only networks continue to learn, the sum also counts
// as a first one, because every round of other questions counts patients.
func (questions) computedAt(s *Study, _ protocol.Thresholds) (func(state []byte) string, error) {
	return func(state []byte) string {
		var known analysis.Known
		if err := known.UnmarshalBinary(state); err != nil {
			return AtFirst
		}

		name := s.Questions().SumName(known)
		if s.Samples() {
			return cmp.Or(name, AtFirst)
		}
		if models, _ := s.Questions().Networks(known); models == nil {
			return strings.TrimSpace(AtFirst + " " + name)
		}
		return name
	}, nil
}
