package cohort

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"consilium/model/table"
)

// Undecided returns the decisions in the reports on some files, with the answers that a rehearsal takes, or nil if there are none.
func Undecided(files []string, reports []*table.Report) error {
	var all []error
	var plainFile string
	for i, r := range reports {
		err := r.Err()
		if err == nil {
			continue
		}
		all = append(all, err)
		if plainFile == "" && !isMapping(files[i]) {
			plainFile = files[i]
		}
	}

	err := errors.Join(all...)
	if plainFile != "" {
		err = fmt.Errorf("%w.\nA rehearsal takes a table.toml in place of the table, if it also has file = %q", err, plainFile)
	}
	return table.WithQuestions(err, QuestionsOf(files, reports))
}

// UndecidedInParts turns the error of [Undecided] on the parts of a file into one on that file. The whole does not show that one part
// has another unit, or writes "yes" or nothing.
func UndecidedInParts(file string, err error) error {
	var questions []table.Question
	if open, is := errors.AsType[*table.QuestionsError](err); is {
		questions = questionsOnWhole(open.Questions)
	}
	err = fmt.Errorf("in the hospitals' parts, %v.\nSuch a line holds for all of %s, in a table.toml that is given in its place. To "+
		"convert the values of one hospital, give each a table of its own", err, filepath.Base(file))
	return table.WithQuestions(err, questions)
}

// CheckUnits compares the hospitals' parts of a file in some variables of its draft. Their nodes may miss another unit, since the
// magnitude of the whole file can lie between two units. The ninth decile of a survival time is that of the smaller unit.
func (p *Parts) CheckUnits(ctx context.Context, file string, drafted *table.Dictionary, variables []string) error {
	_, _, reports, err := readUndecided(ctx, "", p.Mappings, Asked{})
	if err != nil { // the nodes have read the parts, so only this draft has failed
		return ctx.Err()
	}

	isSettled := func(f table.Finding) bool {
		v := drafted.Called(f.Variable)
		return !f.IsUnit || v == nil || v.NinthDecile > 0 || !slices.Contains(variables, v.Name)
	}
	for _, r := range reports {
		r.Findings = slices.DeleteFunc(r.Findings, isSettled)
	}
	if err := Undecided(p.Mappings, reports); err != nil {
		return UndecidedInParts(file, err)
	}
	return nil
}
