package service

import (
	"context"
	"fmt"

	"consilium/node/job"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/node/trainer"
	"consilium/node/trainer/packcheck"
)

// checkPack refuses to send a program whose files contain this hospital's patients. The warnings include the reason for a refusal.
//
// A draft is checked when it is read and approved, and not when it is made: its author may have no access to the table, and could
// learn from a refusal whether it has a certain row.
func (s *Service) checkPack(ctx context.Context, p *proposal.Proposal, j *job.Job) (warnings []string, err error) {
	if j.Study.Kind() != study.Program {
		return nil, nil
	}
	bundle, err := trainer.ParseBundle(p.Files[j.Study.External.File])
	if err != nil {
		return nil, err
	}

	var patients packcheck.Patients
	if j.Patients != nil {
		patients.AddTable(j.Patients)
	}
	if !tables.None(j.Home) {
		m, err := tables.CurrentMapping(ctx, j.Home)
		if err == nil {
			err = patients.AddExport(ctx, m)
		}
		if err != nil { // which does not stop a program that finds its own data
			warnings = append(warnings, fmt.Sprintf("The program's files could not be compared with your table: %v.", err))
		}
	}

	found, err := patients.Search(bundle, j.Home)
	if err == nil {
		err = found.Err()
	}
	return append(warnings, found.Warnings()...), err
}

// addWarnings puts warnings at the end of the approval text.
func (s *Shown) addWarnings(warnings []string) {
	for _, warning := range warnings {
		s.addLine(Line{"Warning", warning})
	}
	s.render()
}
