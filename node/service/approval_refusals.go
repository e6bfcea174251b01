package service

import (
	"context"
	"errors"
	"slices"

	"consilium/node/job"
	"consilium/node/policy"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// standingRule stands for the person in a rejection that policy.toml has caused.
const standingRule = "A standing rule"

// screening rejects the open studies that read a variable which this hospital's policy.toml refuses, so that their proposers need not wait
// for a person here. Only the main loop uses it.
type screening struct {
	checked map[protocol.Hash][]string // the refused variables against which each study has been checked
}

// run starts the check of each unanswered study that has had none under the present rule. A check reads the table, and so runs beside the
// main loop.
func (c *screening) run(ctx context.Context, s *Service) {
	unanswered := slices.DeleteFunc(s.book.Studies(), func(study *proposal.Study) bool { return !isUnanswered(study, s.hospital.Self) })
	if len(unanswered) == 0 {
		c.checked = nil
		return
	}
	rules, err := policy.Of(s.hospital.Home)
	if err != nil || len(rules.Refuse.Variables) == 0 { // `doctor` reports a faulty file
		return
	}

	if c.checked == nil {
		c.checked = map[protocol.Hash][]string{}
	}
	for _, study := range unanswered {
		if slices.Equal(c.checked[study.ID], rules.Refuse.Variables) {
			continue
		}

		c.checked[study.ID] = rules.Refuse.Variables
		s.tasks.Go(func() {
			_, err := job.New(ctx, s.place(), study.Spec, "")
			if limit := refusedVariable(err); limit != nil {
				s.post(ctx, func() { c.reject(s, study, limit) })
			}
		})
	}
}

func (c *screening) reject(s *Service, study *proposal.Study, limit *policy.LimitError) {
	if !isUnanswered(study, s.hospital.Self) || s.signer.owesNo(study) {
		return
	}

	no := proposal.Statement{Study: study.ID, Stage: proposal.No, Person: standingRule, Reason: oneLine(limit.Why)}
	if err := s.signer.declare(no, ""); err != nil {
		s.hospital.Logger.Error("reject a study", "study", study.Name, "error", err)
		delete(c.checked, study.ID) // to try again
	}
}

func isUnanswered(study *proposal.Study, self protocol.Party) bool {
	return !study.State().Closed() && study.Said(self) == nil
}

// refusedVariable returns the refusal by refuse.variables among the reasons why a study cannot run, or nil.
func refusedVariable(why error) *policy.LimitError {
	for _, reason := range job.Reasons(why) {
		if limit, is := errors.AsType[*policy.LimitError](reason); is && limit.Limit == "variables" {
			return limit
		}
	}
	return nil
}
