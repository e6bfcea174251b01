package cohort

import (
	"fmt"
	"regexp"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/table"
)

// Answers are lines of table.toml that a rehearsal adds to its tables, without changing any file. A line holds for all tables, unless it
// follows the name of a hospital and a colon.
type Answers []string

var addressed = regexp.MustCompile(`(?s)^([^=:"']+):\s*(.*)$`)

// splitAnswer returns the hospital of an answer, which may be given by its file, or "" for all.
func splitAnswer(answer string) (hospital, line string) {
	if parts := addressed.FindStringSubmatch(answer); parts != nil {
		return HospitalName(parts[1]), parts[2]
	}
	return "", answer
}

// Check refuses a malformed answer, and one for a hospital that none of the files is.
func (a Answers) Check(files []string) error {
	var names []string
	for _, file := range files {
		names = append(names, HospitalName(file))
	}

	for _, answer := range a {
		hospital, line := splitAnswer(answer)
		if hospital != "" && !slices.Contains(names, hospital) {
			return &table.AnswerError{Line: answer, Cause: fmt.Errorf("the tables are called %s", words.And(names))}
		}
		if err := table.CheckAnswer(line); err != nil {
			return err
		}
	}
	return nil
}

// For returns the lines that hold for the table in a file.
func (a Answers) For(file string) (lines []string) {
	for _, answer := range a {
		if hospital, line := splitAnswer(answer); hospital == "" || hospital == HospitalName(file) {
			lines = append(lines, line)
		}
	}
	return lines
}

// MappingOf returns the mapping of a table, with the command's encoding and answers.
func (a Asked) MappingOf(file string) (*table.Mapping, error) {
	m, err := table.MappingIn(file, a.Encoding)
	if lines := a.Answers.For(file); err == nil && lines != nil {
		return m.Answered(lines...)
	}
	return m, err
}

// QuestionsOf returns the open questions on each of a rehearsal's tables, given their reports. A report may be nil.
func QuestionsOf(files []string, reports []*table.Report) (all []table.Question) {
	for i, r := range reports {
		if r == nil {
			continue
		}
		for _, q := range r.OpenQuestions() {
			if len(files) > 1 {
				q.Hospital = HospitalName(files[i])
			}
			all = append(all, q)
		}
	}
	return all
}

// questionsOnWhole turns the questions on the parts of one table into those on that table. An answer then holds for all parts, so one that
// needs a conversion or a part's own meanings would spoil the others.
func questionsOnWhole(onParts []table.Question) (all []table.Question) {
	for _, q := range onParts {
		q.Text = q.Hospital + ": " + q.Text
		q.Hospital = ""
		q.Answers = slices.DeleteFunc(slices.Clone(q.Answers), table.Answer.HasBlanks)
		isAsked := slices.ContainsFunc(all, func(earlier table.Question) bool { return slices.Equal(earlier.Answers, q.Answers) })
		if len(q.Answers) > 0 && !isAsked {
			all = append(all, q)
		}
	}
	return all
}
