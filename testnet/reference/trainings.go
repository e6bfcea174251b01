package reference

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"consilium/model/curve"
	"consilium/node/rounds"
	"consilium/protocol"
)

// Trainings collects the curves of a training by a program or by nnet, including each hospital's own, which never leaves a real
// hospital.
type Trainings struct {
	mu      sync.Mutex
	Reached rounds.Reached // the furthest position of any hospital
	own     map[ownCurve]map[int]curve.Point
}

// ownCurve names one hospital's curve in one training.
type ownCurve struct {
	party    protocol.Party
	question int
}

// Watch hooks into a hospital's configuration, each time it starts.
func (t *Trainings) Watch(party protocol.Party, cfg *rounds.Config) {
	cfg.Reached = func(r rounds.Reached) {
		t.mu.Lock()
		defer t.mu.Unlock()
		if r.Round >= t.Reached.Round {
			t.Reached = r
		}
	}

	cfg.Work = rounds.Evaluating(cfg.Work, func(question int, p curve.Point) {
		t.mu.Lock()
		defer t.mu.Unlock()

		key := ownCurve{party, question}
		if t.own == nil {
			t.own = map[ownCurve]map[int]curve.Point{}
		}
		if t.own[key] == nil {
			t.own[key] = map[int]curve.Point{}
		}
		if _, known := t.own[key][p.Round]; !known {
			t.own[key][p.Round] = p
		}
	})
}

// FindAbsences replays the rounds up to the last, to list who was missing from them. Nodes keep no such list if their study is that
// of a task, as it is in a demonstration of questions. opened returns a round's hospitals and sums, which are empty if it was aborted.
func (t *Trainings) FindAbsences(w rounds.Work, parties int, last uint64, opened func(uint64) ([]protocol.Party, []protocol.Vector)) error {
	var all []rounds.Absence
	running := map[protocol.Party]int{} // the index of each run that has not ended

	state, err := w.Start()
	for round := uint64(0); err == nil && round <= last; round++ {
		included, sums := opened(round)
		if len(sums) == 0 || len(sums[0]) == 0 {
			state, err = afterUnopened(w, state)
			continue
		}

		step, _, _ := w.Next(state) // Apply reads the same state
		for _, p := range protocol.AllOf(parties).Parties() {
			if slices.Contains(included, p) {
				delete(running, p)
				continue
			}
			if _, continued := running[p]; !continued {
				if step.Name == curve.StepVote { // it may have abstained
					continue
				}
				running[p] = len(all)
				all = append(all, rounds.Absence{Party: p, From: round})
			}

			run := &all[running[p]]
			run.To = round
			run.FirstTrained = cmp.Or(run.FirstTrained, step.Trains)
			run.LastTrained = max(run.LastTrained, step.Trains)
		}
		state, err = ApplyOver(w, state, sums[0], included)
	}

	t.Reached.Absences = all
	return err
}

// Complete adds to a report who took part, and each hospital's own curve. All hospitals have ended.
func (t *Trainings) Complete(r *curve.Report, hospitals []string) {
	r.Hospitals = hospitals
	r.NameUnlearned(hospitals)
	r.Absences = []curve.Absence{}
	r.Own = []curve.Own{}
	if r.End == curve.Running {
		r.End = curve.Stopped
	}
	for _, a := range t.Reached.Absences {
		r.AddAbsence(hospitals[a.Party-1], a.FirstTrained, a.LastTrained, a.To+1 >= t.Reached.Round)
	}

	for i, name := range hospitals {
		if points := t.own[ownCurve{protocol.Party(i + 1), r.Question}]; points != nil {
			byRound := func(a, b curve.Point) int { return a.Round - b.Round }
			r.Own = append(r.Own, curve.Own{Hospital: name, Points: slices.SortedFunc(maps.Values(points), byRound)})
		}
	}
	r.JudgeOwn()
}
