package service

import (
	"errors"
	"slices"
	"time"

	"consilium/internal/base/panics"
	"consilium/internal/base/words"
	"consilium/node/budget"
	"consilium/node/policy"
	"consilium/node/proposal"
	"consilium/node/rounds"
)

// maxAttempts is how often in a row a study may fail here before it gives way to another approved study.
const maxAttempts = 3

// couldNotCompute stands between a hospital's name and the reason why it left a study.
const couldNotCompute = " could not compute it: "

// trouble says why this hospital cannot take part in a study that it approved, or cannot write its results.
type trouble struct {
	why       string
	since     time.Time
	attempts  int  // that have failed in a row, without a finished round between them
	unwritten bool // the study has ended, and only the files with its results are missing
}

// fail handles the error with which this hospital's part in a study has ended. An error that would come again ends the study
// here at once. One that the operator can repair, such as a full disk or a missing file, is retried for as long as it holds up
// no other study. The other hospitals read only the kind of error, because its text may depend on this hospital's patients.
func (s *Service) fail(r *running, err error) {
	t := trouble{why: err.Error(), since: time.Now(), attempts: r.failures + 1}
	if r.summed.Load() != nil {
		t.attempts = 1
	}
	s.trouble[r.study.ID] = t

	var beyond *policy.LimitError
	var bug *panics.Error
	var spent *budget.SpentError
	var set *rounds.SetError
	switch {
	case errors.As(err, &beyond):
		s.refuse(r.study, beyond)
	case errors.As(err, &bug):
		s.hospital.Logger.Error("a study has panicked: please report this", "study", r.study.Name, "panic", bug.Kind, "stack", bug.Stack)
		s.withdraw(r.study, err, bug.Error())
	case errors.As(err, &spent):
		s.withdraw(r.study, err, "the privacy budget does not cover it")
	case errors.As(err, &set) && !set.Waits():
		s.withdraw(r.study, err, "together with an earlier study it would reveal a hospital's own totals")
	case t.attempts >= maxAttempts && s.holdsUpAnother(r.study):
		s.withdraw(r.study, err, "it failed repeatedly while another study waited; the node's log there has the error")
	default:
		s.hospital.Logger.Error("this hospital cannot take part yet", "study", r.study.Name, "error", err)
	}
}

// holdsUpAnother reports whether another study has all its approvals, including this hospital's, and has not ended.
func (s *Service) holdsUpAnother(failing *proposal.Study) bool {
	return slices.ContainsFunc(s.book.Studies(), func(other *proposal.Study) bool {
		state := other.State()
		return other.ID != failing.ID && other.Approved().Has(s.hospital.Self) && (state == proposal.Waiting || state == proposal.Running)
	})
}

// refuse rejects a study that this hospital's limits do not allow, so that no hospital waits for this one. The others read
// which limit it is, and people here read the rest.
func (s *Service) refuse(study *proposal.Study, beyond *policy.LimitError) {
	s.hospital.Logger.Error("a limit of this hospital does not allow a study", "study", study.Name, "error", beyond)
	reason := "it is beyond a limit of this hospital: " + beyond.Limit
	if err := s.declare(proposal.Statement{Study: study.ID, Stage: proposal.No, Reason: reason}, ""); err != nil {
		s.hospital.Logger.Error("reject a study", "study", study.Name, "error", err)
	}
}

// withdraw leaves a study that has failed here, and tells the other hospitals the reason. A study that needs all hospitals ends
// with that. Any other continues while a quorum is left, even if this hospital proposed it, and this hospital still gets the
// result.
func (s *Service) withdraw(study *proposal.Study, cause error, reason string) {
	if mine := study.Said(s.hospital.Self); mine == nil || mine.Stage != proposal.Began {
		return // it has the result already
	}
	s.hospital.Logger.Error("this hospital leaves a study", "study", study.Name, "error", cause)

	statement := proposal.Statement{
		Study:   study.ID,
		Stage:   proposal.No,
		Reason:  line(words.Name(s.hospital.Name(s.hospital.Self)) + couldNotCompute + reason),
		Begun:   true,
		Follows: !study.Whole,
	}
	if err := s.declare(statement, ""); err != nil {
		s.hospital.Logger.Error("withdraw from a study", "study", study.Name, "error", err)
	}
}

// noteWritten records whether the results of a study that has ended could be written. fetchResults tries again later.
func (s *Service) noteWritten(study *proposal.Study, err error) {
	if err == nil {
		delete(s.trouble, study.ID)
		return
	}

	if s.trouble[study.ID].why != err.Error() {
		s.hospital.Logger.Error("write the results", "study", study.Name, "error", err)
	}
	s.trouble[study.ID] = trouble{why: err.Error(), since: time.Now(), unwritten: true}
}
