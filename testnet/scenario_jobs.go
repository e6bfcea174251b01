package testnet

import (
	"context"
	"errors"
	"fmt"

	"consilium/model"
	"consilium/model/privacy"
	"consilium/node"
	"consilium/node/budget"
	"consilium/node/job"
	"consilium/node/policy"
	"consilium/node/rounds"
	"consilium/node/tables"
	"consilium/protocol"
)

// This file lets each hospital decide in its home whether it takes part in the scenario's study.

const liftAdvice = "To rehearse without the disclosure rules, add --lift-rules, or lift_rules = true to a manifest"

// makeJobs founds the federation, and makes each member's job. It returns the reasons for which they refuse the study, each once.
func (s *scenario) makeJobs(ctx context.Context) (refusals []error, err error) {
	if err := s.found(); err != nil {
		return nil, err
	}

	isGiven := map[string]bool{}
	for i, m := range s.homes.members {
		if isOtherRelease(s.savedBy) {
			if err := s.markBegun(ctx, m.Home); err != nil {
				return nil, err
			}
		}

		place := job.Place{Home: m.Home, Roster: s.homes.roster, Self: protocol.Party(i + 1)}
		j, why := job.New(ctx, place, s.study, s.fileOf(place.Self))
		if why == nil { // a table shows how many examples a patient has, and a folder counts as having one each
			why = j.State(s.study.Hash().String(), "rehearsal", job.Statement{Examples: max(1, j.MostRows()), BeyondBudget: true})
		}
		s.jobs = append(s.jobs, j)

		for _, reason := range job.Reasons(why) {
			if reason = s.adviseOn(reason); !isGiven[reason.Error()] {
				isGiven[reason.Error()] = true
				refusals = append(refusals, fmt.Errorf("%s would refuse this study: %w", m.Name, reason))
			}
		}
	}
	return refusals, nil
}

// adviseOn replaces the advice of a refusal, which is for a home that lasts.
func (s *scenario) adviseOn(reason error) error {
	if s.liftsRules {
		return reason
	}
	if spent, is := errors.AsType[*budget.SpentError](reason); is {
		return fmt.Errorf("a hospital's privacy budget is epsilon = %.2f by default. Ask for a smaller epsilon, or add --lift-rules, "+
			"which gives the largest budget", privacy.Epsilon(spent.Limit, budget.Delta))
	}
	if limit, is := errors.AsType[*policy.LimitError](reason); is {
		return fmt.Errorf("%s. %s", limit.Why, liftAdvice)
	}
	return reason
}

// markBegun binds the study to the table of a home, if it has one. Like any study that has begun, it then goes on where a new one would
// need a decision.
func (s *scenario) markBegun(ctx context.Context, home string) error {
	if tables.None(home) {
		return nil
	}
	current, err := tables.Current(ctx, home)
	if err != nil {
		return err
	}
	return current.Begin(node.StudyDir(home, s.study.Hash()))
}

// checkFirstSum refuses a task that the rule on small groups would end, or from which it would exclude a hospital. The simulator, the
// verifier and the baselines can then do without that rule.
func (s *scenario) checkFirstSum() error {
	program := s.jobs[0].Work.(rounds.Training).Program
	if program.Plan().SmallestGroup == 0 || s.t.Parties == 2 { // each of two has checked its own rows
		return nil
	}

	start := program.Start()
	sum, err := s.plain().SumAt(start, protocol.AllOf(s.t.Parties).Parties())
	if err != nil {
		return nil // no rule is the cause, and the run reports it
	}
	for i, split := range s.splits {
		if _, err := program.Update(start, split.Train, split.Test); err != nil {
			return fmt.Errorf("%s would contribute nothing to this study: %w. %s", s.hospitals[i].Name, err, liftAdvice)
		}
	}
	if _, err := program.Open(start, sum); errors.As(err, new(*model.RareError)) {
		return fmt.Errorf("this study would end after its first sum, because %w. %s", err, liftAdvice)
	}
	return nil
}
