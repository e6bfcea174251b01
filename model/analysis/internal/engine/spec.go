package engine

import (
	"cmp"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// Spec is a question as its kind has read it: the method that answers it, the patients that it uses, and the groups of patients that
// its sums distinguish. The disclosure rules are applied to the Spec before the method takes its first step.
type Spec struct {
	Method Method
	// Retired says why no new study may ask the question, which a stored one may have asked. It is nil for most.
	Retired error

	Needs    []string // variables without which a patient is left out
	Optional []string // optional variables, each of which has to be present at enough hospitals
	Imputed  []string // variables whose missing values are imputed, so that the patient stays
	MustVary string   // a variable that has to vary within a hospital for that hospital to count, or ""
	Weight   string   // the variable of the weights if these may be 0, which leaves a patient out as a missing value does
	// Invalid reports, by variable, the values that count as missing, such as an exit before the entry.
	Invalid map[string]func(rows *table.Table, row int) bool

	Filled  []string // those of Needs in which only an invalid value leaves a patient out, since a gap is filled
	Removed []string // those of Needs that the formula subtracts, so that no sum distinguishes their groups

	// Advice says, by variable, what to do if one of its levels is too small, where leaving it out or joining levels makes no sense.
	Advice map[string]func(level int) string

	Groups     []Group
	By         *table.Variable // the columns of a Table 1, which are merged if one of them is small
	Tabulates  bool            // only counts are revealed, so a small cell is no reason to refuse
	Parameters int             // of a model that sums cross-products of its columns; else 0

	// Split divides the usable patients into a training and a test set, each of which has to be large enough. It may be nil.
	Split func(usable *table.Table) (train, test *table.Table)
}

// isDropped reports whether a level has no patients, so that the question is read again without it.
func (spec *Spec) isDropped(state State, l Level) bool {
	for at, g := range spec.Groups {
		if len(g.Levels) == 1 && g.Variable().Name == l.Variable.Name && g.Levels[0].Index == l.Index &&
			slices.Contains(state[KeyEmpty], float64(at)) {
			return true
		}
	}
	return false
}

// MaxColumns keeps the Hessian within some ten thousand values.
const MaxColumns = 200

// MinRows is how many usable patients a hospital needs to count as having any.
const MinRows = 5

// Between two hospitals, each could subtract its own part from a sum. So only regressions are answered, on secret shares, and each
// hospital checks its own patients: if a question distinguishes 1 to 9 of them, it takes part with none. The other cannot tell this
// from a hospital without such patients.

// BetweenTwo is the number of hospitals that must have patients in a study of two hospitals.
const BetweenTwo = 2

// MinHospitals is how many hospitals have to have enough patients.
func MinHospitals(state State) float64 {
	return cmp.Or(state.Scalar(KeyBetween), disclosure.FewestHospitals)
}

// Union returns a followed by the names of b that it lacks.
func Union(a, b []string) []string { return words.Add(slices.Clone(a), b...) }
