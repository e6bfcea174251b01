package analysis

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// If missing values alone make a small difference between two questions, neither need be refused. Each is narrowed to the patients who
// also have the other's variables. So far only the sizes of groups have been counted, and these counts and all their checks then start
// again. Before that, a sum of its own counts the hospitals that object to the narrowed set, since their approvers have seen only the
// wider one compared with earlier studies. After an objection the question keeps its patients, and the difference refuses it.

// MayNarrow reports whether missing values can narrow a question to the patients of another.
func (t Together) MayNarrow() bool {
	return slices.ContainsFunc(t.differences(), func(d difference) bool { return t.lacksOf(d, 0) != nil || t.lacksOf(d, 1) != nil })
}

// Objecting returns the questions of a hospital that objects to a narrowed question if objects says so.
func (t Together) Objecting(objects func(narrowed *Question) bool) Together {
	all := make(Together, len(t))
	for i, q := range t {
		own := *q
		own.objects = objects
		all[i] = &own
	}
	return all
}

// Narrowed returns the questions with the patients that they use, given what is known. One that has kept its patients stays the same.
func (t Together) Narrowed(known Known) Together { return t.narrowed(t.parts(known)) }

func (t Together) narrowed(parts []engine.State) Together {
	all := make(Together, len(t))
	for i, q := range t {
		all[i] = q.narrowed(parts[i])
	}
	return all
}

func (q *Question) narrowed(state engine.State) *Question {
	if names := q.narrowedBy(state); names != nil {
		return Together{q}.Complete(names...)[0]
	}
	return q
}

// narrowedBy returns the variables of other questions that this one's patients must have.
func (q *Question) narrowedBy(state engine.State) (names []string) {
	if state.Scalar(keyObjections) > 0 {
		return nil
	}
	for _, at := range state[keyNarrowed] {
		names = append(names, q.context.Dictionary.Variables[int(at)].Name)
	}
	return names
}

// lacksOf returns the variables, by their index in the dictionary, that only the other side of a difference requires. A network is never
// narrowed, since its test patients are drawn beforehand, and neither is a study on shares, which has its own check.
func (t Together) lacksOf(d difference, side int) (indices []float64) {
	q, other := t[d.samples[side].question], t[d.samples[1-side].question]
	if d.isDerived || q.network() != nil || q.context.Coefficients {
		return nil
	}

	for at, v := range q.context.Dictionary.Variables {
		// Both samples have the recorded variable already. To require it would only cost a table's other variables their patients.
		if other.requires(v.Name) && !q.requires(v.Name) && v.Name != d.samples[side].recorded && !slices.Contains(q.spec.Imputed, v.Name) {
			indices = append(indices, float64(at))
		}
	}
	return indices
}

// requires reports whether a gap in a variable of the dictionary leaves a patient out.
func (q *Question) requires(variable string) bool {
	return slices.ContainsFunc(q.required(), func(name string) bool { return !q.fillsGaps(name) && slices.Contains(q.reads(name), variable) })
}

// narrow narrows the questions of some small differences, and reports whether any has changed. All questions then forget their counts.
func (t Together) narrow(small []difference, parts []engine.State) bool {
	added := map[int][]float64{}
	for _, d := range small {
		for side, s := range d.samples {
			if lacks := t.lacksOf(d, side); lacks != nil && parts[s.question].Scalar(keyObjections) == 0 {
				added[s.question] = append(added[s.question], lacks...)
			}
		}
	}
	if len(added) == 0 {
		return false
	}

	for i, own := range parts {
		parts[i] = engine.State{}
		if all := slices.Concat(own[keyNarrowed], added[i]); all != nil {
			parts[i][keyNarrowed] = slices.Compact(slices.Sorted(slices.Values(all)))
		}
		if own[keyObjections] != nil && added[i] == nil {
			parts[i][keyObjections] = own[keyObjections]
		}
	}
	return true
}

func awaitsObjections(state engine.State) bool {
	return state[keyNarrowed] != nil && state[keyObjections] == nil
}

// objectionsStep counts the hospitals that object to a narrowed question.
func (q *Question) objectionsStep() engine.Step {
	return engine.StoreCounts(keyObjections, 1, func(*table.Table) []float64 {
		return []float64{num.Indicator(q.objects != nil && q.objects(q))}
	})
}

func (q *Question) noteNarrowing(a *Answer, state engine.State) {
	if names := q.narrowedBy(state); names != nil && a.Refused == "" {
		engine.AddNote(a, fmt.Sprintf("This answer is about the patients who have a value of %s, as another answer of the study is. "+
			"Otherwise the two would differ by so few patients that subtracting them would reveal those.", words.And(names)))
	}
}
