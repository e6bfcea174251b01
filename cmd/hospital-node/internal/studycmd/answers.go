package studycmd

import (
	"context"
	"errors"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/model/table"
	"consilium/node/job"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/protocol"
)

// AnswerUsage describes --answer on a node.
const AnswerUsage = "a line for this hospital's table.toml that answers a question on its table; repeatable"

// TakeAnswers adds the lines of --answer to the hospital's table, if they settle questions of the study with these files. Like `data add`
// it works in the home itself, so the node's API can change no table.
func (f *Flags) TakeAnswers(ctx context.Context, a *cli.App, files map[string][]byte) error {
	if f.Answers == nil {
		return nil
	}
	s, err := (&proposal.Proposal{Files: files}).Parse(protocol.Hash{})
	if err != nil {
		return cli.BadInput(err)
	}
	if d, _ := s.Reads(); d == nil {
		return cli.BadInput(errors.New("--answer has no question to answer, since this study reads no table"))
	}

	done, err := tables.Answer(ctx, f.Home, f.Answers, func(m *table.Mapping) (*table.Report, error) {
		_, report, err := job.Read(ctx, m, s)
		return report, err
	})
	switch {
	case err != nil:
		return cli.BadInput(err)
	case done.File != "":
		a.Progressf("The answer is in %s, and holds for the imported rows and for later exports.", done.File)
	case done.IsNew:
		a.Progressf("The answer holds for the imported rows. No table.toml could be given it, so a later export may ask again.")
	}
	return nil
}

// WithQuestions lets a command offer the answers to the questions in a node's refusal.
func WithQuestions(err error) error {
	if misfit, is := errors.AsType[*service.MisfitError](err); is {
		return table.WithQuestions(err, misfit.Questions)
	}
	return err
}
