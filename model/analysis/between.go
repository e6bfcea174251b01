package analysis

import (
	"cmp"
	"errors"
	"fmt"

	"consilium/model/disclosure"
	"consilium/model/table"
)

// Between two hospitals a sum shows each what the other has, and no group can be counted without one of them. So only
// regressions are answered, of which each sees the coefficients alone. Each hospital checks its own patients: where a
// question tells 1 to 9 of them apart, it takes part with none. The other cannot tell that from a hospital without
// such patients.

// betweenTwo is how many hospitals have to have patients there.
const betweenTwo = 2

// ErrSumOfTwo refuses what two hospitals cannot do.
var ErrSumOfTwo = errors.New("this opens sums over all hospitals, and from a sum of two each could subtract its own. " +
	"Two hospitals can fit lm(…) and glm(…, binomial) with reveal = \"coefficients\", and train models with scheme spdz; for " +
	"everything else invite a third hospital that has patients")

// CheckBetweenTwo refuses what opens sums; it is for people.
func (t Together) CheckBetweenTwo() error {
	for _, q := range t {
		if !q.Only() {
			return fmt.Errorf("%s: %w", cmp.Or(q.Title, q.Text), ErrSumOfTwo)
		}
	}
	return nil
}

// Regressions tells whether all questions are regressions that two hospitals can answer.
func (t Together) Regressions() bool {
	for _, q := range t {
		if q.checkMode(modePair) != nil {
			return false
		}
	}
	return true
}

// BetweenTwo is what is known before the first sum where two hospitals answer.
func (t Together) BetweenTwo() Known {
	known := Known{}
	for i := range t {
		known = t.With(known, i, Known(State{"between": {betweenTwo}}))
	}
	return known
}

// minHospitals is how many hospitals have to have enough patients.
func minHospitals(state State) float64 {
	return cmp.Or(state.scalar("between"), disclosure.FewestHospitals)
}

// StepsOfTwo returns the largest number of steps that a regression takes between two hospitals.
func (q *Question) StepsOfTwo() int { return q.shared().stepsOfTwo() }

// TooSmall says of each question which group of this hospital's own patients is too small between two, "" if none
// is. It is for the hospital's own people.
func (t Together) TooSmall(rows *table.Table) []string {
	all := make([]string, len(t))
	for i, q := range t {
		for at, s := range q.Sparse(rows) {
			if (s.Patients > 0 || s.Needed == 0) && s.Patients < FewestPatients {
				all[i] = fmt.Sprintf("%s tells %d of this hospital's patients apart (%s), and between two hospitals it must be %d%s: "+
					"join levels in the dictionary, or leave the variable out",
					cmp.Or(q.Title, q.Text), s.Patients, q.named(at), FewestPatients, q.orNone(at))
				break
			}
		}
	}
	return all
}
