package service

import (
	"consilium/node/internal/restore"
	"consilium/node/proposal"
	"consilium/protocol"
)

// This file spares a restored home the waits that the notices show to be needless.

func (s *Service) restoreMark(study *proposal.Study) (*restore.Mark, error) {
	return restore.Read(s.hospital.Home, s.hospital.StudyDir(study.Hash))
}

// exemptIfNew exempts a study that is about to be approved here from the recall, if it was proposed after the restore.
func (s *Service) exemptIfNew(study *proposal.Study) error {
	mark, err := s.restoreMark(study)
	if err != nil {
		return err
	}
	return mark.Approve(study.Proposal.Time)
}

// rejectedOutright returns those of the members that have rejected a study without having begun it. One that has withdrawn later may be the
// only honest witness of a sum.
func rejectedOutright(study *proposal.Study, members []protocol.Party) (rejected protocol.Set) {
	for _, p := range members {
		if said := study.Said(p); said != nil && said.Stage == proposal.No && !said.Begun {
			rejected.Add(p)
		}
	}
	return rejected
}
