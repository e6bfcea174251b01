package analysis

import (
	"cmp"
	"errors"
	"fmt"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/table"
)

// This file serves federations of two hospitals. There, secure aggregation hides nothing, since each can subtract its own part from a
// sum. So only regressions on secret shares are answered, and each hospital checks the sizes of its own groups.

// ErrSumOfTwo is the error for a question that would reveal a sum over two hospitals.
var ErrSumOfTwo = errors.New("this reveals sums over all hospitals, and from a sum of two each could subtract its own part to get " +
	`the other's. Two hospitals can fit lm(…) and glm(…, binomial) with reveal = "coefficients", and train the small model of a task; ` +
	"for everything else, including nnet(…), invite a third hospital that has patients")

// CheckBetweenTwo refuses the questions that would reveal sums. Its error is written for users.
func (t Together) CheckBetweenTwo() error {
	for _, q := range t {
		if !q.Only() {
			return fmt.Errorf("%s: %w", q.name(), ErrSumOfTwo)
		}
	}
	return nil
}

// Regressions reports whether all questions are regressions that two hospitals can answer.
func (t Together) Regressions() bool {
	for _, q := range t {
		if q.checkMode(rcall.ModePair) != nil {
			return false
		}
	}
	return true
}

// BetweenTwo returns the initial state of a study between two hospitals. It lowers each question's minimum number of hospitals from
// three to two: see [engine.MinHospitals].
func (t Together) BetweenTwo() Known {
	known := Known{}
	for i := range t {
		known = t.With(known, i, Known(engine.State{engine.KeyBetween: {engine.BetweenTwo}}))
	}
	return known
}

// StepsOfTwo returns the largest number of steps that a regression takes between two hospitals.
func (q *Question) StepsOfTwo() int { return q.shared().StepsOfTwo() }

// TooSmall names, for each question, a group of this hospital's own patients that is too small for a study between two hospitals, or
// "". The texts must stay in the hospital.
func (t Together) TooSmall(rows *table.Table) []string {
	all := make([]string, len(t))
	for i, q := range t {
		for at, s := range q.Sparse(rows) {
			if s.isSmall() {
				all[i] = fmt.Sprintf("%s tells %d of this hospital's patients apart (%s), and between two hospitals it must be %d%s: "+
					"join levels in the dictionary, or leave the variable out",
					q.name(), s.Patients, q.named(at), FewestPatients, q.orNone(at))
				break
			}
		}
	}

	differences := t.differences()
	for at, s := range t.SparseDifferences(rows) {
		i, j := differences[at].samples[0].question, differences[at].samples[1].question
		if s.isSmall() {
			why := fmt.Sprintf("%s and %s differ by %d of this hospital's patients, and between two hospitals it must be at least %d: "+
				"give both the same patients, as with complete = true (--complete)", t[i].name(), t[j].name(), s.Patients, FewestPatients)
			all[i], all[j] = cmp.Or(all[i], why), cmp.Or(all[j], why)
		}
	}
	return all
}
