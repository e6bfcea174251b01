package analysis

import (
	"slices"

	"consilium/model/table"
)

// Spec is a question as its kind has read it: the method that answers it, the patients that it uses, and the groups of patients that
// its sums distinguish. The disclosure rules are applied to the Spec before the method takes its first step.
type Spec struct {
	method Method

	needs    []string // variables without which a patient is left out
	optional []string // optional variables, each of which has to be present at enough hospitals
	imputed  []string // variables whose missing values are imputed, so that the patient stays
	mustVary string   // a variable that has to vary within a hospital for that hospital to count, or ""
	// invalid reports, by variable, the values that count as missing, such as an exit before the entry.
	invalid map[string]func(rows *table.Table, row int) bool

	groups     []group
	by         *table.Variable // the columns of a Table 1, which are merged if one of them is small
	tabulates  bool            // only counts are revealed, so a small cell is no reason to refuse
	parameters int             // of a model that sums cross-products of its columns; else 0

	// split divides the usable patients into a training and a test set, each of which has to be large enough. It may be nil.
	split func(usable *table.Table) (train, test *table.Table)
}

// isDropped reports whether a level has no patients, so that the question is read again without it.
func (spec *Spec) isDropped(state State, l level) bool {
	for at, g := range spec.groups {
		if len(g.levels) == 1 && g.variable().Name == l.variable.Name && g.levels[0].index == l.index &&
			slices.Contains(state["empty"], float64(at)) {
			return true
		}
	}
	return false
}
