package job

import (
	"errors"
	"fmt"

	"consilium/node/budget"
)

// Where a study's epsilon protects examples, only a person can say what it means for this hospital's patients. With one example each it
// is their epsilon too. With more it is not, so the hospital treats the study like one without noise: it needs a consent, a policy may
// refuse it, and the budget does not count it.

// Statement is what that person says. The zero value says nothing.
type Statement struct {
	Examples     int  // the most that one patient has
	BeyondBudget bool // the consent that more than one need
}

// AskForStatement is the request for a [Statement], in a sentence for lay readers.
const AskForStatement = "State the most examples, such as images or rows, that one of your patients has in this study."

// ErrUnstated matches the refusal of a study for which the hospital has made no statement.
var ErrUnstated = errors.New("its epsilon protects examples, and not patients")

// ErrUnderstated matches the refusal of a statement that the table contradicts.
var ErrUnderstated = errors.New("state a larger number")

// NeedsStatement reports whether the study needs a [Statement] at this hospital.
func (j *Job) NeedsStatement() bool { return j.Study.ProtectsExamples() && !j.Helps() }

// CheckStatement refuses a statement that is missing, that the table contradicts, or that the policy or the budget does not allow.
func (j *Job) CheckStatement(s Statement) error {
	switch {
	case !j.NeedsStatement():
		return nil
	case s.Examples < 1:
		return fmt.Errorf("%s needs your statement, since %w. %s Add --examples-per-patient N", j.Study.Name, ErrUnstated, AskForStatement)
	case s.Examples < j.MostRows():
		return fmt.Errorf("a patient has more than %d of this table's rows: %w, choose one row for each patient with "+
			`row = "first" or "last" in table.toml, or have the script take its rows from consilium.patients()`, s.Examples, ErrUnderstated)
	case s.Examples == 1:
		return j.afford()
	}

	less := fmt.Sprintf("patient with %d examples has an epsilon of about %.1f in place of %v", s.Examples,
		j.Study.Privacy.Stated().OfGroup(s.Examples), j.Study.Privacy.Epsilon)
	if err := j.Policy.Exact(); err != nil {
		return fmt.Errorf("a %s, so the study counts as one without noise: %w", less, err)
	}
	if !s.BeyondBudget {
		return fmt.Errorf("%s needs your consent. A %s. The privacy budget does not cover that. If you agree, add --beyond-budget, or "+
			"tick that box on the page", j.Study.Name, less)
	}
	return nil
}

// State checks a statement, and writes it to the record, which knows the study by hash. Without a statement it checks the recorded one,
// since the table or the policy may have changed, and a restore may have erased it.
func (j *Job) State(hash, person string, s Statement) error {
	if !j.NeedsStatement() {
		return nil
	}
	recorded, err := budget.Stated(j.Home, hash)
	if err != nil {
		return err
	}
	if s.Examples == 0 {
		s = Statement{Examples: recorded, BeyondBudget: true}
	}

	if err := j.CheckStatement(s); err != nil || s.Examples == recorded {
		return err
	}
	return budget.State(j.Home, j.Study.Name, hash, person, s.Examples)
}

// MostRows returns the most rows that one patient has in the study's table, as far as that identifies patients.
func (j *Job) MostRows() (most int) {
	if j.Patients == nil {
		return 0
	}
	rows := map[uint64]int{}
	for _, subject := range j.Patients.Subjects {
		rows[subject]++
		most = max(most, rows[subject])
	}
	return most
}
