package analysis

import (
	"fmt"
	"slices"

	"consilium/internal/words"
	"consilium/model/disclosure"
)

// R drops the levels that no patient has, so that the first level with patients is the reference. Here the first sum, which counts
// the hospitals that have each level, shows which levels are empty. The question is then read again without them.

// findEmpty returns the levels to drop, given the summed sizes of all groups. A category of the dictionary whose first level has
// patients keeps its other levels: their terms have no estimate, and a note says so.
func (q *Question) findEmpty(sizes []float64) (empty []float64) {
	if q.network() != nil || len(sizes) != disclosure.Steps*len(q.spec.groups) {
		return nil
	}

	variables := q.scope.coded
	if q.scope.groupedBy != nil {
		variables = append(slices.Clone(variables), q.scope.groupedBy)
	}

	for _, v := range variables {
		var own []float64
		for i := range v.Levels {
			if at := q.spec.groupIndex(level{v, i}); at >= 0 && v.Value == nil && disclosure.SizeAt(sizes, at).Hospitals() == 0 {
				own = append(own, float64(at))
			}
		}

		needed := slices.Contains(own, float64(q.spec.groupIndex(level{v, 0}))) || q.scope.isSparse(v) || v == q.scope.groupedBy
		if needed && len(v.Levels)-len(own) >= 2 {
			empty = append(empty, own...)
		}
	}

	return empty
}

// given returns the question without the levels that are known to be empty.
func (q *Question) given(state State) *Question {
	if state["empty"] == nil || q.scope.empty != nil {
		return q
	}

	key := fmt.Sprint(state["empty"])
	cached, ok := q.variants.Load(key)
	if !ok {
		empty := map[string][]int{}
		for at, g := range q.spec.groups {
			if slices.Contains(state["empty"], float64(at)) && len(g.levels) == 1 {
				empty[g.variable().Name] = append(empty[g.variable().Name], g.levels[0].index)
			}
		}

		again, err := readCall(q.parsed, q.context, empty)
		if err != nil { // fewer columns break no limit
			return q
		}
		cached, _ = q.variants.LoadOrStore(key, again)
	}

	own, again := *q, cached.(*Question)
	spec := *q.spec
	spec.method, spec.parameters = again.spec.method, again.spec.parameters
	own.spec, own.scope.empty = &spec, again.scope.empty

	return &own
}

// atEmptyLevel reports whether a value is a dropped level. A hospital with too few patients to be counted can still have such a
// patient, who is left out rather than added to the reference level.
func (q *Question) atEmptyLevel(name string, value float64) bool {
	return q.scope.empty != nil && slices.Contains(q.scope.empty[name], int(value))
}

// noteReferences names the reference levels that are not the first of their category.
func (q *Question) noteReferences(a *Answer) {
	for _, v := range q.scope.coded {
		first := 0
		for slices.Contains(q.scope.empty[v.Name], first) {
			first++
		}
		if first == 0 || a.Refused != "" {
			continue
		}

		if a.Reference == nil {
			a.Reference = map[string]string{}
		}
		a.Reference[v.Name] = v.Levels[first]
		if q.scope.findDerived(v.Name) == nil {
			addNote(a, fmt.Sprintf("No patient has %s = %s, so the reference level is %s.",
				v.Name, words.Or(v.Levels[:first]), v.Levels[first]))
		}
	}
}

// usedLevels returns the levels of a category that have patients, as far as that is known. The first is the reference.
func (f factor) usedLevels() (levels []int) {
	for i := range f.variable.Levels {
		if !slices.Contains(f.empty, i) {
			levels = append(levels, i)
		}
	}

	return levels
}

// isEmpty reports whether a group is at a dropped level.
func (d *design) isEmpty(g group) bool {
	return slices.ContainsFunc(d.factors, func(f factor) bool {
		return slices.ContainsFunc(g.levels, func(l level) bool { return l.variable == f.variable && slices.Contains(f.empty, l.index) })
	})
}

// singularityAdvice lists what else makes a fit on shares look singular, since empty levels and spreads are not known there.
func (d *design) singularityAdvice() (text string) {
	var references, numbers []string
	for _, f := range d.factors {
		if f.variable.Levels != nil {
			references = words.Add(references, f.variable.Name+" = "+f.variable.Levels[0])
		} else {
			numbers = words.Add(numbers, f.variable.Name)
		}
	}

	if references != nil {
		text += fmt.Sprintf(". The same happens if no patient has a reference level (%s)", words.And(references))
	}
	if numbers != nil {
		text += fmt.Sprintf(". It also happens if the values of %s fill only a small part of the range in the dictionary: narrow the range",
			words.Or(numbers))
	}

	return text
}
