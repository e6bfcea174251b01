package service

import (
	"errors"
	"slices"
	"time"

	"consilium/internal/base/panics"
	"consilium/internal/base/words"
	"consilium/node/budget"
	"consilium/node/internal/binding"
	"consilium/node/policy"
	"consilium/node/proposal"
	"consilium/node/rounds"
)

// maxAttempts is how often in a row a study may fail here before it gives way to another approved study.
const maxAttempts = 3

// couldNotCompute separates a hospital's name from the reason in the text of its withdrawal.
const couldNotCompute = " could not compute it: "

// localFailure records why this hospital cannot take part in a study that it approved, or cannot write its results.
type localFailure struct {
	why       string
	since     time.Time
	attempts  int       // consecutive failures without a finished round between them
	unwritten bool      // the study has ended, and only the files with its results are missing
	disk      *diskWait // nil unless the disk was full or read-only
}

// mayRetry reports whether it is time for the next attempt. It is true for the zero value.
func (f localFailure) mayRetry(now time.Time) bool {
	return now.Sub(f.since) >= retryAfter || f.disk.hasRoom(now)
}

// fail handles the error with which this hospital's part in a study has ended. A permanent error makes the hospital withdraw at
// once. One that the operator can repair, such as a full disk or a missing file, is retried for as long as the study blocks no
// other. The other hospitals learn only the kind of error, because its text may depend on this hospital's patients.
func (s *Service) fail(r *runningStudy, err error) {
	t := localFailure{why: err.Error(), since: time.Now(), attempts: r.failures + 1, disk: newDiskWait(s.hospital.Home, err)}
	if r.lastIncluded.Load() != nil { // this attempt has finished a round, so the count begins again
		t.attempts = 1
	}
	s.failures[r.study.ID] = t

	var limit *policy.LimitError
	var bug *panics.Error
	var spent *budget.SpentError
	var set *rounds.SetError
	switch {
	case errors.As(err, &limit):
		s.refuse(r.study, limit)
	case errors.As(err, &bug):
		s.hospital.Logger.Error("a study has panicked: please report this", "study", r.study.Name, "panic", bug.Kind, "stack", bug.Stack)
		s.withdraw(r.study, err, bug.Error())
	case errors.Is(err, binding.ErrOtherTable):
		s.withdraw(r.study, err, err.Error())
	case errors.As(err, &spent):
		s.withdraw(r.study, err, "the privacy budget does not cover it")
	case errors.As(err, &set) && !set.Waits():
		s.withdraw(r.study, err, "together with an earlier study it would reveal a hospital's own totals")
	case t.attempts >= maxAttempts && s.blocksAnother(r.study):
		s.withdraw(r.study, err, "it failed repeatedly while another study waited; the node's log there has the error")
	case t.disk != nil && t.attempts > 1 && r.afterFullDisk: // logged at the first attempt
	default:
		s.hospital.Logger.Error("this hospital cannot take part yet", "study", r.study.Name, "error", err)
	}
}

// blocksAnother reports whether another study that this hospital has approved is ready to run, or running.
func (s *Service) blocksAnother(failing *proposal.Study) bool {
	return slices.ContainsFunc(s.book.Studies(), func(other *proposal.Study) bool {
		state := other.State()
		return other.ID != failing.ID && other.Approved().Has(s.hospital.Self) && (state == proposal.Waiting || state == proposal.Running)
	})
}

// refuse rejects a study that violates this hospital's disclosure rules, so that nobody waits for it. The other hospitals learn
// only which rule it is, and the details go to the local log.
func (s *Service) refuse(study *proposal.Study, limit *policy.LimitError) {
	s.hospital.Logger.Error("a limit of this hospital does not allow a study", "study", study.Name, "error", limit)
	reason := "it is beyond a limit of this hospital: " + limit.Limit
	if err := s.declare(proposal.Statement{Study: study.ID, Stage: proposal.No, Reason: reason}, ""); err != nil {
		s.hospital.Logger.Error("reject a study", "study", study.Name, "error", err)
	}
}

// withdraw leaves a study that has failed here, and publishes the reason. That ends a study which needs all hospitals. Any other
// continues while a quorum remains, even if this hospital proposed it, and this hospital still receives the result.
func (s *Service) withdraw(study *proposal.Study, cause error, reason string) {
	if mine := study.Said(s.hospital.Self); mine == nil || mine.Stage != proposal.Began {
		return // it has the result already
	}
	s.hospital.Logger.Error("this hospital leaves a study", "study", study.Name, "error", cause)

	// Follows marks a no that no person gave. With it the hospital may still read the result (Study.MayRead), and its no does not
	// stop the study even if it is the proposer. A study that needs all hospitals ends in any case.
	statement := proposal.Statement{
		Study:   study.ID,
		Stage:   proposal.No,
		Reason:  oneLine(words.Name(s.hospital.Name(s.hospital.Self)) + couldNotCompute + reason),
		Begun:   true,
		Follows: !study.Whole,
	}
	if err := s.declare(statement, ""); err != nil {
		s.hospital.Logger.Error("withdraw from a study", "study", study.Name, "error", err)
	}
}

// recordWriteOutcome records whether the results of an ended study could be written. After a failure fetchResults tries again.
func (s *Service) recordWriteOutcome(study *proposal.Study, err error) {
	if err == nil {
		delete(s.failures, study.ID)
		return
	}

	before := s.failures[study.ID]
	disk := newDiskWait(s.hospital.Home, err)
	if before.why != err.Error() && (disk == nil || before.disk == nil) { // the error of a full disk names a new temporary file each time
		s.hospital.Logger.Error("write the results", "study", study.Name, "error", err)
	}
	s.failures[study.ID] = localFailure{why: err.Error(), since: time.Now(), unwritten: true, disk: disk}
}
