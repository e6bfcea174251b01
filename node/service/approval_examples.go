package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"consilium/node/job"
	"consilium/node/study/proposal"
)

// An approver's [job.Statement] travels among the codes of its consents.
const (
	examplesCode = "examples-per-patient:"
	// AskedExamples is the code by which a shown study asks for the statement. An approval has a number in place of N.
	AskedExamples = examplesCode + "N"
	// BeyondBudget is the code of the consent that a number above one needs.
	BeyondBudget = "beyond-budget"
)

// Examples returns the code that states the most examples of one patient.
func Examples(most string) string { return examplesCode + most }

// StatementCodes returns the codes of a statement.
func StatementCodes(s job.Statement) (codes []string) {
	if s.Examples != 0 {
		codes = append(codes, Examples(strconv.Itoa(s.Examples)))
	}
	if s.BeyondBudget {
		codes = append(codes, BeyondBudget)
	}
	return codes
}

// statementIn reads the statement among some codes. What is no number counts as a negative one, which is refused.
func statementIn(codes []string) job.Statement {
	s := job.Statement{BeyondBudget: slices.Contains(codes, BeyondBudget)}
	for _, code := range codes {
		if text, isNumber := strings.CutPrefix(code, examplesCode); isNumber {
			if s.Examples, _ = strconv.Atoi(text); s.Examples == 0 {
				s.Examples = -1
			}
		}
	}
	return s
}

// stateExamples records the statement of an approval. A repeated approval may correct it, or supply it after a restore.
func (s *Service) stateExamples(ctx context.Context, p *proposal.Study, reply Reply, isDecided bool) error {
	stated := statementIn(reply.Accept)
	if !p.Spec.ProtectsExamples() || isDecided && stated.Examples == 0 {
		return nil
	}
	j, err := s.newJob(ctx, p.Spec)
	if err != nil {
		return s.place().Refuse(p.Name, err)
	}
	if err := j.CheckStatement(stated); err != nil { // State would fall back on the statement of an approval that has failed
		return err
	}
	return j.State(p.ID.String(), reply.Person, stated)
}

// describeStatement says what an approver has to state, and what depends on it.
func describeStatement(j *job.Job) string {
	if !j.NeedsStatement() {
		return ""
	}
	g := j.Study.Privacy.Stated()
	return joinLines(job.AskForStatement,
		fmt.Sprintf("With 2 examples a patient has about epsilon = %.1f, and with 5 about %.0f.", g.OfGroup(2), g.OfGroup(5)),
		"A number above 1 needs your consent. The study is then listed apart from the privacy budget.")
}

// awaitsApproval reports whether a study's failure is mended by approving it again.
func awaitsApproval(err error) bool {
	return errors.Is(err, errLacksConsent) || errors.Is(err, job.ErrUnstated) || errors.Is(err, ErrUnseenTexts)
}
