package service

import (
	"context"
	"errors"
	"fmt"

	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// A hospital nominates only texts that its approver has seen. If its table gains another after the approval, it holds the study: it
// neither signs its start nor reports a failure, so its peers cannot tell why it has not begun.

// ErrUnseenTexts matches the refusal of an approval, and the reason of a hold. It reaches the log, and so quotes no text.
var ErrUnseenTexts = errors.New("its table has new answers that all members would see, and that the approver has not read")

// checkSeen returns an [ErrUnseenTexts] unless an approval covers all nominations.
func checkSeen(p *proposal.Study, n job.Nominations, approval record.Event) error {
	if n.AreWithin(approval) {
		return nil
	}
	return fmt.Errorf("%w. Read them with `hospital-node study show %.12s`, and if you agree: `hospital-node study approve %.12[2]s`",
		ErrUnseenTexts, p.ID.String())
}

// nominationWatch has what this hospital would nominate in an approved study. Only the main loop uses it.
type nominationWatch struct {
	latest  job.Nominations
	table   *string // the hash of the snapshot that was current when the latest reading began; nil before the first
	isRead  bool    // that reading has ended
	wasHeld bool
}

// watchNominations reads the table again for each study that could still start with another list, and reports a new hold.
func (s *Service) watchNominations(ctx context.Context) {
	for _, study := range s.book.Studies() {
		if !s.mayBeHeld(study) {
			continue
		}

		w := &s.lifeOf(study).nominations
		if t, _ := tables.Latest(s.hospital.Home); w.table == nil || *w.table != t.Hash {
			w.table, w.isRead = &t.Hash, false
			s.tasks.Go(func() {
				j, _ := job.New(ctx, s.place(), study.Spec, "") // the start reports the error
				found := j.Nominations(study.Spec)
				s.post(ctx, func() {
					if w.table == &t.Hash { // no later reading has begun
						w.latest, w.isRead = found, true
					}
				})
			})
		}

		hold := s.holdOf(study)
		if hold != nil && !w.wasHeld {
			s.log(study, "is held, because "+hold.Error())
			if s.options.Asked != nil {
				s.options.Asked(study, s.hospital.Name(study.By))
			}
		}
		w.wasHeld = hold != nil
	}
}

// mayBeHeld reports whether a study has nominations, and this hospital has approved it without computing it yet.
func (s *Service) mayBeHeld(study *proposal.Study) bool {
	isRunning := s.running != nil && s.running.study.ID == study.ID
	return !isRunning && !study.State().Closed() && study.Approved().Has(s.hospital.Self) && study.Spec.Nominates()
}

// holdOf returns why a study waits for a new approval of its nominations, or nil.
func (s *Service) holdOf(study *proposal.Study) error {
	if !s.mayBeHeld(study) {
		return nil
	}
	return checkSeen(study, s.lifeOf(study).nominations.latest, s.facts.approvals[study.ID.String()])
}

// mayBegin reports whether the current table is known to give a study no reason for a hold.
func (s *Service) mayBegin(study *proposal.Study) bool {
	return !s.mayBeHeld(study) || s.lifeOf(study).nominations.isRead && s.holdOf(study) == nil
}
