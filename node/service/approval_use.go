package service

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/budget"
	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// Use is the account of what a study does with this hospital's data, or has done. The approval and the register both show it. A field is
// empty if there is nothing to say.
type Use struct {
	Patients string // whose data it reads
	Texts    string // of the table, which all members see
	Charge   string // on the privacy budget

	chargeInFull string
	overdraft    string // a warning that the budget does not cover all that this hospital has approved
}

// describeUse returns the account of a job's study. rivals are as in rivalsOf.
func (s *Shown) describeUse(ctx context.Context, j *job.Job, rivals []*study.Study) (u Use) {
	e := s.Provenance.Entry
	history := e.History()
	u.Patients = s.describeTable(ctx, j)

	switch hasEnded := s.State.Closed() || s.Mine == "no"; {
	case j.Helps():
		u = Use{Patients: "none in the totals. This hospital only helps the others to compute."}
		if validated := history.Last(record.Validated); validated.Table != "" {
			u.Patients += "\n" + validated.Sentence()
		}
		if !hasEnded {
			u.Patients += "\nThe study may pause while this hospital is offline."
		}
		if j.Study.Privacy != nil {
			u.Charge, u.chargeInFull = helpingIsFree, helpingIsFree
		}
		return u
	case hasEnded && s.hasUsedNothing(j):
		s.setCounts(0, 0)
		return Use{Patients: "none. The study has not started at this hospital."}
	case hasEnded && s.nominations.List == "": // the record outlives the snapshot
		u.Texts = strings.TrimSpace(history.Approval().DescribeNominations())
	case hasEnded:
		u.Texts = "All members could see that your table has these answers, which the study does not list.\n" + s.nominations.List
	default:
		u.Texts = s.nominations.Text()
	}

	if j.Study.Privacy != nil {
		if err := u.charge(j, rivals); err != nil {
			u.Charge, u.chargeInFull = err.Error(), err.Error()
		}
	}
	return u
}

const helpingIsFree = "Helping uses none of this hospital's budget."

// hasUsedNothing reports whether the notices, the study's folder and the record agree that a study has not begun here.
func (s *Shown) hasUsedNothing(j *job.Job) bool {
	e := s.Provenance.Entry
	if hasBegun(e.Study, e.Self) || tables.Begun(node.StudyDir(j.Home, j.Study.Hash())) || e.History().Has(record.Cost) {
		return false
	}
	audit, err := e.Catalogue.Outline()
	return err == nil && record.Register(audit.Events, e.Roster.Name(e.Self), e.Hash).DeniesSending()
}

// charge says what a private study has taken from the budget, or would take beside its rivals.
func (u *Use) charge(j *job.Job, rivals []*study.Study) error {
	percent, isPaid, err := budget.Used(j.Home, node.StudyDir(j.Home, j.Study.Hash()))
	if err != nil {
		return err
	}
	if isPaid { // a bill would count the study among the earlier ones
		cost := fmt.Sprintf(", and has used %.0f %% of the budget", percent)
		if j.Study.ProtectsExamples() { // the balance says if it is not counted
			cost = " for each example"
		}
		balance, err := budget.ReadBalance(j.Home)
		u.Charge = fmt.Sprintf("This study has epsilon = %v%s.\n%s", j.Study.Privacy.Epsilon, cost, balance)
		u.chargeInFull = u.Charge
		return err
	}

	var names []string
	var approved float64
	for _, rival := range rivals {
		names = append(names, rival.Name)
		approved += rival.Cost()
	}
	bill := j.Bill()
	if u.chargeInFull, u.Charge, err = bill.Describe(j.Home, approved); err != nil || rivals == nil || bill.Afford(j.Home) != nil {
		return err
	}

	also := "Your hospital has also approved " + words.And(names) + "."
	if bill.Charge.Rho += approved; errors.As(bill.Afford(j.Home), new(*budget.SpentError)) {
		u.overdraft = also + " The privacy budget does not cover both that and this study.\n" +
			"Your hospital withdraws from a study that no longer fits at its turn."
	} else {
		u.Charge += " " + also
	}
	return nil
}

// rivalsOf returns the other private studies that this hospital has approved, and that have not started. An approval reserves
// none of the budget. It runs in the main loop.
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
