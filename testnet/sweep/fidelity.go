package sweep

import (
	"slices"
	"strings"

	"consilium/node/study"
	"consilium/testnet/availability"
)

const (
	startCaution = "the wait for the start is left out. A hospital is away at first, and real nodes would wait for all to be " +
		"connected at once, for up to the study's `wait`"
	otherSetsCaution = "the sums have other sets of hospitals than the saved run recorded, because the release or the inputs have " +
		"changed. `hospital-node testnet run FILE --mode virtual` replays the recorded sets"
)

// Saved is the outcome of a run that a sweep has saved.
type Saved struct {
	Sets          []string // see [Run.Sets]
	State         string   // see Run.State
	WhyOtherState string   // a clause on what can lead from the same sets to another state
}

// fidelityCautions says where a run that has ended differs from a proposed study, or from the saved run that it repeats.
func (s *simulation) fidelityCautions() (cautions []string) {
	if !study.CanStartInTurns(s.Study, s.Thresholds) && slices.ContainsFunc(s.schedules, s.beginsAway) {
		cautions = append(cautions, startCaution)
	}
	switch saved := s.Saved; {
	case saved == nil || saved.Sets == nil:
	case !slices.Equal(s.run.Sets(), saved.Sets):
		cautions = append(cautions, otherSetsCaution)
	case StateDigest(s.state) != saved.State:
		cautions = append(cautions, "the saved state is not reached: "+saved.WhyOtherState)
	}
	return cautions
}

func (s *simulation) beginsAway(schedule *availability.Schedule) bool {
	absences := schedule.Until(s.now)
	return len(absences) > 0 && absences[0].From <= 0
}

// Sets returns, for each step, the names of the hospitals in its sum, separated by spaces.
func (r *Run) Sets() (sets []string) {
	for _, round := range r.Rounds {
		if round.Repeated {
			continue
		}

		var names []string
		for _, p := range round.Included {
			names = append(names, r.Hospitals[p-1].Name)
		}
		sets = append(sets, strings.Join(names, " "))
	}
	return sets
}
