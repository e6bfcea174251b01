package service

import (
	"consilium/node"
	"consilium/node/store"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// This file spares a restored home the waits that the notices show to be needless.

func restoreMark(h *node.Hospital, study *proposal.Study) (*store.RestoreMark, error) {
	return store.ReadRestoreMark(h.Home, h.StudyDir(study.Hash))
}

// exemptIfNew exempts a study that is about to be approved here from the recall, if it was proposed after the restore.
func exemptIfNew(h *node.Hospital, study *proposal.Study) error {
	mark, err := restoreMark(h, study)
	if err != nil {
		return err
	}
	return mark.Approve(study.Proposal.Time)
}

// rejectedOutright returns those of the members that have rejected a study without having begun it. One that has withdrawn later may be the
// only honest witness of a sum.
func rejectedOutright(study *proposal.Study, members []protocol.Party) (rejected protocol.Set) {
	for _, p := range members {
		// Releases up to 0.8.0 sign a no over a disclosure rule without Begun, even in the middle of a training.
		if said := study.Said(p); said != nil && said.Stage == proposal.No && !said.Begun && proposal.CauseOf(said.Reason) != proposal.ByRule {
			rejected.Add(p)
		}
	}
	return rejected
}
