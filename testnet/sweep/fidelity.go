package sweep

import (
	"slices"
	"strings"
	"time"

	"consilium/node/study"
	"consilium/protocol"
)

const otherSetsCaution = "the sums have other sets of hospitals than the saved run recorded, because the release or the inputs have " +
	"changed. `hospital-node testnet run FILE --mode virtual` replays the recorded sets"

// Saved is the outcome of a run that a sweep has saved.
type Saved struct {
	Sets          []string // see [Run.Sets]
	State         string   // see Run.State
	WhyOtherState string   // a clause on what can lead from the same sets to another state
}

// fidelityCautions says where a run that has ended differs from the saved run that it repeats.
func (s *simulation) fidelityCautions() (cautions []string) {
	switch saved := s.Saved; {
	case saved == nil || saved.Sets == nil:
	case !slices.Equal(s.run.Sets(), saved.Sets):
		cautions = append(cautions, otherSetsCaution)
	case StateDigest(s.state) != saved.State:
		cautions = append(cautions, "the saved state is not reached: "+saved.WhyOtherState)
	}
	return cautions
}

// awaitStart notes the wait for the start. A private training begins after it, as on real nodes, and its preparation has the rest of the
// study's wait. Any other run begins with whoever is online.
func (s *simulation) awaitStart() {
	s.run.StartWait = s.startWait()
	if !s.Study.Prepares() {
		return
	}

	limit, _ := s.Study.WaitFor() // parsing has checked it
	s.waitEnds = limit - s.run.StartWait
	for _, schedule := range s.schedules {
		schedule.Skip(s.run.StartWait)
	}
}

// awaited returns the hospitals for which the running round waits, as a node's driver does: all with patients while it prepares a
// private training, until the wait has passed or a sum has lacked one of them.
func (s *simulation) awaited() (set protocol.Set) {
	if !s.positions[s.running()].step.Prepares() || s.now >= s.waitEnds {
		return set
	}
	for i, h := range s.Hospitals {
		if !s.Study.Helps(h.Name) {
			set.Add(protocol.Party(i + 1))
		}
	}

	if slices.ContainsFunc(s.run.Rounds, func(r Round) bool { return !r.Repeated && !set.Within(protocol.NewSet(r.Included...)) }) {
		return protocol.Set{}
	}
	return set
}

// startWait returns how long a proposed study would wait before its first round: until all members are online at once, or for as long as
// its key wait says. It is 0 for a study that starts in turns, whose rounds include such waits.
func (s *simulation) startWait() time.Duration {
	if study.CanStartInTurns(s.Study, s.Thresholds) {
		return 0
	}
	limit, _ := s.Study.WaitFor() // parsing has checked it

	var waited time.Duration
	for before := time.Duration(-1); before < waited && waited < limit; {
		before = waited
		for _, schedule := range s.schedules {
			if absence, ok := schedule.Next(waited); ok && absence.From == waited {
				waited = absence.To
			}
		}
	}
	return min(waited, limit)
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
