package service

import (
	"cmp"
	"slices"
	"time"

	"consilium/node/record"
	"consilium/node/store"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// A no says whether its hospital had begun the study, and replaces that hospital's start or end in every member's book. A restored home may
// have forgotten both, and other restored homes rely on "never begun" for secrecy (rejectedOutright). Its no therefore holds as soon as the
// record has it, but is signed only once the members have sent their copies.

// recordWithdrawals writes to the audit record the withdrawals that were typed while the node was off, each when its study is known.
func (s *signer) recordWithdrawals() error {
	for _, w := range s.withdrawals {
		for _, study := range s.book.Studies() {
			no, isRejected := s.facts.rejection(study)
			if !w.Concerns(study) || isRejected && !no.Follows || isFinal(study.Said(s.hospital.Self)) {
				continue
			}

			if err := s.facts.add(record.Event{
				Kind:     record.Answered,
				Study:    study.Name,
				Hash:     study.ID.String(),
				Hospital: s.hospital.Name(s.hospital.Self),
				Answer:   "no",
				Person:   w.Person,
				Reason:   cmp.Or(w.Reason, noReason),
			}); err != nil {
				return err
			}
		}
	}
	return nil
}

// isFinal reports whether a hospital with this statement, which may be nil, can no longer withdraw.
func isFinal(said *proposal.Statement) bool {
	return said != nil && (said.Stage == proposal.No || said.Stage == proposal.Ended)
}

// owesNo reports whether the record has a no of this hospital to a study of this epoch that has yet to be signed.
func (s *signer) owesNo(study *proposal.Study) bool {
	_, isRejected := s.facts.rejection(study)
	return isRejected && s.book.Study(study.ID) != nil && !isFinal(study.Said(s.hospital.Self))
}

// hasMissedNo reports whether a person here has said no to a study of an earlier epoch, which closed before that could be signed.
func (s *signer) hasMissedNo(e *catalogue.Entry) bool {
	no, isRejected := s.facts.rejection(e.Study)
	isWithdrawn := slices.ContainsFunc(s.withdrawals, func(w catalogue.Withdrawal) bool { return w.Concerns(e.Study) })
	return (isRejected && !no.Follows || isWithdrawn) && !isFinal(e.Study.Said(e.Self))
}

// hasBegun reports whether this hospital knows that it has begun a study. The notice of that may be lost, so the record counts too.
func (s *signer) hasBegun(study *proposal.Study) bool {
	return hasBegun(study, s.hospital.Self) || s.facts.begun[study.ID.String()]
}

// awaitsCopies reports whether more members must send their notices before this hospital can sign a no to a study.
func (s *signer) awaitsCopies(study *proposal.Study) bool {
	// So many members include an honest one of any quorum that has computed with this hospital.
	t := s.hospital.Roster.Thresholds()
	needed := min(t.Parties-t.Quorum()+t.Liars+1, t.Parties-1)

	// Only its own result is at stake then, and whoever can run a study must be able to stop it.
	if s.hasBegun(study) {
		needed = min(needed, t.Quorum()-1)
	}
	return s.peers.presence.everSynced().Len() < needed && s.mayHaveForgotten(study)
}

// mayHaveForgotten reports whether a restore may have erased a statement of this hospital about a study.
func (s *signer) mayHaveForgotten(study *proposal.Study) bool {
	if study.Said(s.hospital.Self) == nil { // only an approval gives the study a mark
		restored, wasRestored := store.LatestRestore(s.hospital.Home)
		return wasRestored && !study.Proposal.Time.Truncate(time.Second).After(restored)
	}

	mark, err := restoreMark(s.hospital, study)
	return err != nil || mark.State != store.Intact
}

// unfitPartners implements [proposal.Sight.Apart]. After its recorded no, this hospital computes a study with nobody, so the book passes
// on to the next.
func (s *signer) unfitPartners(study *proposal.Study) protocol.Set {
	if _, isRejected := s.facts.rejection(study); isRejected {
		return protocol.AllOf(s.hospital.Parties())
	}
	return s.peers.incompatible(study)
}
