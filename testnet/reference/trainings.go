package reference

import (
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

	cfg.StudyWork = rounds.Evaluating(cfg.StudyWork, func(question int, p curve.Point) {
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

// Complete adds to a report who took part, and each hospital's own curve. All hospitals have ended.
func (t *Trainings) Complete(r *curve.Report, hospitals []string) {
	r.Hospitals = hospitals
	r.NameUnlearned(hospitals)
	r.Absences = []curve.Absence{}
	for _, a := range t.Reached.Absences {
		r.AddAbsence(hospitals[a.Party-1], a.FirstTrained, a.LastTrained, a.To+1 >= t.Reached.Round)
	}
	t.AddOwn(r, hospitals)
}

// AddOwn gives a report the curve of each hospital. members are in the order of the roster, and have all ended.
func (t *Trainings) AddOwn(r *curve.Report, members []string) {
	if r.End == curve.Running {
		r.End = curve.Stopped
	}

	r.Own = []curve.Own{}
	for i, name := range members {
		if points := t.own[ownCurve{protocol.Party(i + 1), r.Question}]; points != nil {
			byRound := func(a, b curve.Point) int { return a.Round - b.Round }
			r.Own = append(r.Own, curve.Own{Hospital: name, Points: slices.SortedFunc(maps.Values(points), byRound)})
		}
	}
	r.JudgeOwn()
}
