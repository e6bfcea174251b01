package cohort

import (
	"errors"
	"fmt"
	"path/filepath"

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
