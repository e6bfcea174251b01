package cohort

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/model/outcome"
	"consilium/model/table"
)

// doubtError lists decisions among which is a doubt.
type doubtError struct{ error }

func (e doubtError) Unwrap() error { return e.error }

// checkDecisions returns all that a person has to decide in the variables that are asked about, for all tables at once.
func (c *Cohort) checkDecisions(files []string, reports []*table.Report, asked Asked) error {
	used, dot := c.usedVariables(asked)
	for _, r := range reports {
		if used != nil {
			// A dot does without a variable that has no column, but not with one whose cells would be misread.
			ofDot := slices.DeleteFunc(slices.Clone(r.Findings), func(f table.Finding) bool {
				return !f.Decide || !f.IsDoubt && f.Rows == 0 || !slices.Contains(dot, f.Variable)
			})
			r.About(c.Dictionary, used, asked.Population)
			r.Findings = append(r.Findings, ofDot...)
		}
		if !asked.Strict {
			r.Overlook()
		}
	}
	return Undecided(files, reports)
}

// Undecided returns the decisions in the reports on some files, with the answers that a rehearsal takes, or nil if there are none.
func Undecided(files []string, reports []*table.Report) error {
	var all []error
	var plainFile string
	hasDoubt := false
	for i, r := range reports {
		err := r.Err()
		if err == nil {
			continue
		}
		all = append(all, err)
		hasDoubt = hasDoubt || slices.ContainsFunc(r.Findings, func(f table.Finding) bool { return f.IsDoubt })
		if plainFile == "" && !isMapping(files[i]) {
			plainFile = files[i]
		}
	}

	err := errors.Join(all...)
	if plainFile != "" {
		err = fmt.Errorf("%w.\nA rehearsal takes a table.toml in place of the table, if it also has file = %q", err, plainFile)
	}
	err = table.WithQuestions(err, QuestionsOf(files, reports))
	if hasDoubt {
		return doubtError{err}
	}
	return err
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

// usedVariables returns the variables that the questions name, or nil for all, and the further ones for which a dot stands.
func (c *Cohort) usedVariables(asked Asked) (used, dot []string) {
	variableOf := func(name string) string {
		if v := c.Dictionary.Called(name); v != nil && name != "." && name != "hospital" {
			return v.Name
		}
		return name
	}

	subtracted := outcome.Subtracted(asked.Questions)
	used = outcome.Except(asked.Variables, subtracted)
	for i, name := range used {
		used[i] = variableOf(name)
	}
	if !slices.Contains(used, ".") {
		return used, nil
	}

	dot = outcome.Except(c.Variables(), used)
	return used, outcome.Except(dot, c.variablesFor(append(subtracted, asked.Split)))
}

// variablesFor returns all variables that some names of columns may mean.
func (c *Cohort) variablesFor(columns []string) (names []string) {
	for _, column := range columns {
		if v := c.Dictionary.Called(strings.Trim(column, "` ")); v != nil {
			names = append(names, v.Name)
		}

		plain := table.PlainName(column, "_")
		for _, v := range c.Dictionary.Variables {
			if plain != "" && table.PlainName(v.Label+" "+v.Unit, "_") == plain { // an empty name must not match every unlabelled variable
				names = append(names, v.Name)
			}
		}
	}
	return names
}

// checkSites returns the doubts about the parts of a table whose column names the hospitals.
func checkSites(ctx context.Context, dictionary, file string, hospitals int, about Asked) error {
	if m, err := table.MappingOf(file); err != nil || !isPlainFile(m) {
		return nil
	}
	dir, err := os.MkdirTemp("", "consilium-parts-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	parts, err := SplitFile(ctx, dir, dictionary, file, hospitals, about)
	if err != nil {
		return nil // the rehearsal needs no files
	}
	if _, _, err = readFiles(ctx, dictionary, parts.Mappings, about.ofParts()); !errors.As(err, &doubtError{}) {
		return nil
	}
	return UndecidedInParts(file, err)
}
