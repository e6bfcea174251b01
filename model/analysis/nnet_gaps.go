package analysis

import (
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/engine"
	"consilium/model/table"
)

// This file selects the patients of a network that fills gaps, and tells the users of other networks about the option missing.

// fillsGaps reports whether a patient stays in spite of a gap in a variable.
func (q *Question) fillsGaps(name string) bool {
	return slices.Contains(q.spec.Filled, name) && !slices.Contains(q.complete, name)
}

// excuseGaps returns a variable's values with 0 in place of the gaps that are imputed, so that NaN marks the rows to leave out. A term
// has a gap only where its variable has one: the logarithm of 0 is invalid.
func (q *Question) excuseGaps(rows *table.Table, name string, values []float64) []float64 {
	if !q.fillsGaps(name) {
		return values
	}

	values = slices.Clone(values)
	for _, variable := range q.reads(name) {
		for i, x := range rows.Columns[variable] {
			if table.IsGap(x) {
				values[i] = 0
			}
		}
	}
	return values
}

// observedPatients lists, for each variable of a network that imputes, the patients whose own values are summed. It omits those
// whose number was out of range, because two studies with different ranges would differ by them.
func (q *Question) observedPatients(title string, rows, usable *table.Table) (all []Used) {
	if q.spec.Filled == nil {
		return nil
	}

	for _, name := range q.spec.Needs {
		var observed []int
		for row, x := range usable.Columns[name] {
			if !math.IsNaN(x) {
				observed = append(observed, row)
			}
		}

		patients, _ := usable.Identities(observed)
		for _, source := range q.scope.Sources(q.context.Dictionary, name) {
			all = append(all, Used{title, table.RecordedCondition(source), withoutReplaced(patients, rows, source)})
		}
	}
	return all
}

// withoutReplaced returns those of some patients whose value of a variable has not been replaced by the nearest valid one.
func withoutReplaced(patients []uint64, rows *table.Table, variable string) []uint64 {
	replaced := map[uint64]bool{}
	for row, fate := range rows.Replaced[variable] {
		if fate == table.Nearest && rows.Patients != nil {
			replaced[rows.Patients[row]] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(patients), func(patient uint64) bool { return replaced[patient] })
}

// incompleteInputs returns the variables of a network's formula for which rows were left out, given that number for each of
// [Question.lacking]. It omits the outcome and the variables of [Together.Complete], for which no option keeps a row.
func (q *Question) incompleteInputs(leftOut []float64) (names []string) {
	inputs := slices.Concat(q.approvedNetwork().Inputs(), q.spec.Removed)
	for j, name := range q.lacking()[:len(leftOut)] {
		if leftOut[j] > 0 && slices.Contains(inputs, name) && !slices.Contains(q.complete, name) {
			names = append(names, name)
		}
	}
	return names
}

// noteIncomplete says why a network has left out patients, and how to keep them.
func (q *Question) noteIncomplete(a *Answer, state engine.State) {
	switch inputs := q.incompleteInputs(state[keyMissing]); {
	case inputs == nil:
	case q.spec.Filled != nil:
		engine.AddNote(a, fmt.Sprintf("Patients with an invalid or out-of-range value of %s were left out: missing = %q does not "+
			"replace such values.", words.Or(inputs), q.network().Missing))
	case q.withImputation() != nil:
		engine.AddNote(a, words.Capital(adviseImputation(inputs))+".")
	}
}

func adviseImputation(inputs []string) string {
	return fmt.Sprintf(`patients who lack %s are left out, and missing = "typical" would keep them unless the value is invalid`,
		words.Or(inputs))
}
