package engine

import (
	"slices"

	"consilium/model/analysis/result"
	"consilium/model/table"
)

// Method is a statistical method that is computed from sums over the patients of all hospitals. It holds settings only.
type Method interface {
	// Step returns the next secure aggregation, or the zero Step when the result is known.
	Step(state State) Step
	// Result returns the answer once there is no further step.
	Result(state State) result.Answer
	// Reveals says, for the people who approve a study, what all hospitals learn.
	Reveals() string
}

// Step is one secure aggregation. Local and Apply are only called if Len is positive.
type Step struct {
	Len int
	// Local returns this hospital's vector, which never leaves the hospital in the clear.
	Local func(rows *table.Table) []float64
	// Apply returns the state after the sum, with the same bits at every hospital. Its argument is the state that the step was made
	// from, plus whatever earlier steps of the same aggregation have stored, such as the number of patients in a method's first step.
	Apply func(state State, sum []float64) (State, error)
}

// Store returns a step that saves its sum under a key.
func Store(key string, length int, local func(rows *table.Table) []float64) Step {
	return Step{Len: length, Local: local, Apply: func(state State, sum []float64) (State, error) {
		return state.With(key, sum...), nil
	}}
}

// StoreCounts is [Store] for a sum that must consist of counts.
func StoreCounts(key string, length int, local func(rows *table.Table) []float64) Step {
	return Step{Len: length, Local: local, Apply: func(state State, sum []float64) (State, error) {
		return state.With(key, sum...), CheckCounts(sum)
	}}
}

// Concat returns one aggregation of several steps, whose vectors follow each other. Empty steps are skipped.
func Concat(steps ...Step) Step {
	steps = slices.DeleteFunc(slices.Clone(steps), func(s Step) bool { return s.Len == 0 })

	var all Step
	for _, s := range steps {
		all.Len += s.Len
	}

	all.Local = func(rows *table.Table) (part []float64) {
		for _, s := range steps {
			part = append(part, s.Local(rows)...)
		}
		return part
	}
	all.Apply = func(state State, sum []float64) (_ State, err error) {
		for _, s := range steps {
			if state, err = s.Apply(state, sum[:s.Len]); err != nil {
				return nil, err
			}
			sum = sum[s.Len:]
		}
		return state, nil
	}

	return all
}

// Under returns the step for a method whose state is the named part of a larger one.
func (s Step) Under(name string) Step {
	return Step{Len: s.Len, Local: s.Local, Apply: func(state State, sum []float64) (State, error) {
		own, err := s.Apply(state.Part(name), sum)
		return state.Join(name, own), err
	}}
}

// Over returns the step for rows that are selected or transformed first.
func (s Step) Over(prepare func(rows *table.Table) *table.Table) Step {
	return Step{Len: s.Len, Apply: s.Apply, Local: func(rows *table.Table) []float64 { return s.Local(prepare(rows)) }}
}

// Then returns the step followed by a further change of the state.
func (s Step) Then(change func(state State) State) Step {
	return Step{Len: s.Len, Local: s.Local, Apply: func(state State, sum []float64) (State, error) {
		state, err := s.Apply(state, sum)
		if err != nil {
			return nil, err
		}
		return change(state), nil
	}}
}
