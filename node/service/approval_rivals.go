package service

import (
	"errors"
	"fmt"

	"consilium/internal/base/words"
	"consilium/node/budget"
	"consilium/node/job"
	"consilium/node/study"
	"consilium/node/study/proposal"
)

// An approval reserves none of the privacy budget, so a hospital can approve more studies than that covers.

// rivalsOf returns the other private studies that this hospital has approved, and that have not started. It runs in the main loop.
func (s *Service) rivalsOf(p *proposal.Study) (rivals []*study.Study) {
	willCost := func(p *proposal.Study) bool {
		isDue := p.State() == proposal.Asked || p.State() == proposal.Waiting
		return isDue && p.Spec.Privacy != nil && !p.Spec.Helps(s.hospital.Name(s.hospital.Self))
	}
	for _, other := range s.book.Studies() {
		if willCost(p) && willCost(other) && other.ID != p.ID && other.Approved().Has(s.hospital.Self) {
			rivals = append(rivals, other.Spec)
		}
	}
	return rivals
}

// describeRivalry warns if the budget does not cover a job's study together with its rivals, and otherwise returns "".
func describeRivalry(j *job.Job, rivals []*study.Study) string {
	if rivals == nil {
		return ""
	}

	var names []string
	bill := j.Bill()
	for _, rival := range rivals {
		names = append(names, rival.Name)
		bill.Charge.Rho += rival.Cost()
	}
	if !errors.As(bill.Afford(j.Home), new(*budget.SpentError)) {
		return ""
	}
	return fmt.Sprintf("Your hospital has also approved %s. The privacy budget does not cover both that and this study.\n"+
		"Your hospital withdraws from a study that no longer fits at its turn.", words.And(names))
}
