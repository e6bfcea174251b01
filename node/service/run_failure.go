package service

import (
	"errors"
	"slices"

	"consilium/internal/base/panics"
	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/node"
	"consilium/node/budget"
	"consilium/node/driver"
	"consilium/node/health"
	"consilium/node/mpc"
	"consilium/node/policy"
	"consilium/node/repeat"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/study/proposal"
	"consilium/node/tables/binding"
	"consilium/protocol"
)

// maxAttempts is how often in a row a study may fail here before it gives way to another approved study.
const maxAttempts = 3

// failureHandler decides whether this hospital leaves a study that has failed here. It runs in the main loop.
type failureHandler struct {
	hospital *node.Hospital
	book     *proposal.Book
	signer   *signer
}

// handle deals with the error with which this hospital's part in a study has ended. A permanent error makes the hospital withdraw at
// once. One that the operator can repair, such as a missing file, is retried for as long as the study blocks no other. A
// shortage, such as a full disk, is retried until it ends. The other hospitals learn only the kind of error, because its text may depend
// on this hospital's patients.
func (h failureHandler) handle(study *proposal.Study, f localFailure) {
	err := f.Err
	var limit *policy.LimitError
	var bug *panics.Error
	var spent *budget.SpentError
	var set *rounds.SetError

	// A partner that gives up a computation on shares decides for itself, since only it knows whether a shortage was the cause.
	var ended *mpc.EndedError
	isPartnersFailure := errors.As(err, &ended) && !ended.Finished

	switch {
	case errors.As(err, &limit):
		h.refuse(study, limit)
	case errors.As(err, &bug):
		h.hospital.Logger.Error("a study has panicked: please report this", "study", study.Name, "panic", bug.Kind, "stack", bug.Stack)
		h.withdraw(study, err, bug.Error())
	case errors.Is(err, binding.ErrOtherTable), errors.Is(err, driver.ErrPledged):
		h.withdraw(study, err, err.Error())
	case errors.Is(err, analysis.ErrOutdated):
		h.withdraw(study, err, analysis.ErrOutdated.Error())
	case errors.As(err, &spent):
		h.withdraw(study, err, "its privacy budget does not cover it; propose a smaller epsilon, or ask for new patients or a higher budget")
	case errors.As(err, &set) && !set.Waits(), errors.As(err, new(*repeat.CarryError)):
		h.withdraw(study, err, "together with an earlier study it would reveal a hospital's own totals")
	case !f.Shortage && f.Attempts > 1 && h.hasSignedSuccessor():
		// The new roster has not come into force since the last attempt. The others sign it only after this study, which may be
		// waiting for this hospital.
		h.withdraw(study, err, "it had already signed a change of members, after which the study can be proposed again")
	case !f.Shortage && !isPartnersFailure && f.Attempts >= allowedAttempts(err) && h.blocksAnother(study):
		h.withdraw(study, err, "it failed repeatedly while another study waited; the node's log there has the error")
	case !f.Repeated:
		h.hospital.Logger.Error("this hospital cannot take part yet", "study", study.Name, "error", err)
	}
}

// allowedAttempts returns maxAttempts, or as many as fit into the wait for a program that cannot start.
func allowedAttempts(err error) int {
	if isOutage(err) {
		return int(health.MaxBlockingOutage / retryAfter)
	}
	return maxAttempts
}

func isOutage(err error) bool { return errors.As(err, new(*health.OutageError)) }

// hasSignedSuccessor reports whether this hospital has consented to the next roster, and so may no longer compute under this one.
func (h failureHandler) hasSignedSuccessor() bool {
	successor, _ := roster.Consented(h.hospital.Home, h.hospital.Roster) // the study fails with this error, too
	return successor != ""
}

// blocksAnother reports whether another study that this hospital has approved is ready to run, or running.
func (h failureHandler) blocksAnother(failing *proposal.Study) bool {
	return slices.ContainsFunc(h.book.Studies(), func(other *proposal.Study) bool {
		state := other.State()
		return other.ID != failing.ID && other.Approved().Has(h.hospital.Self) && (state == proposal.Waiting || state == proposal.Running)
	})
}

// refuse rejects a study that violates this hospital's disclosure rules, so that nobody waits for it. The other hospitals learn
// only which rule it is, and the details go to the local log.
func (h failureHandler) refuse(study *proposal.Study, limit *policy.LimitError) {
	h.hospital.Logger.Error("a study breaks a disclosure rule of this hospital", "study", study.Name, "error", limit)
	statement := proposal.Statement{Study: study.ID, Stage: proposal.No, Reason: proposal.BreaksRule + limit.Limit}
	if refusedVariable(limit) != nil {
		statement.Person = standingRule
		statement.Reason = oneLine(limit.Why)
	}
	if err := h.signer.declare(statement, ""); err != nil {
		h.hospital.Logger.Error("reject a study", "study", study.Name, "error", err)
	}
}

// withdraw leaves a study that has failed here, and publishes the reason. That ends a study which needs all hospitals. Any other
// continues while a quorum remains, even if this hospital proposed it, and this hospital still receives the result.
func (h failureHandler) withdraw(study *proposal.Study, cause error, reason string) {
	if mine := study.Said(h.hospital.Self); mine == nil || mine.Stage != proposal.Began {
		return // it has the result already
	}
	h.hospital.Logger.Error("this hospital leaves a study", "study", study.Name, "error", cause)

	// Follows marks a no that no person gave. With it the hospital may still read the result (Study.MayRead), and its no does not
	// stop the study even if it is the proposer. A study that needs all hospitals ends in any case.
	statement := proposal.Statement{
		Study:   study.ID,
		Stage:   proposal.No,
		Reason:  oneLine(words.Name(h.hospital.Name(h.hospital.Self)) + proposal.CouldNotCompute + reason),
		Follows: !study.Whole,
	}
	if err := h.signer.declare(statement, ""); err != nil {
		h.hospital.Logger.Error("withdraw from a study", "study", study.Name, "error", err)
	}
}

// recordWriteOutcome records whether the results of an ended study could be written. After a failure fetchResults tries again.
func (s *Service) recordWriteOutcome(study *proposal.Study, err error) {
	life := s.lifeOf(study)
	life.Wrote(err)
	if err != nil && !life.Failure().Repeated {
		s.hospital.Logger.Error("write the results", "study", study.Name, "error", err)
	}
}

// outageOf returns the failure for which this hospital holds back its answer in a study, or nil.
func (s *Service) outageOf(study *proposal.Study) error {
	if r := s.running; r != nil && r.study.ID == study.ID {
		return r.outages.Load().Cause()
	}
	return nil
}

// retryProgram lets a study that waits for this hospital's program or consent restart, with the present settings and without its backoff.
func (s *Service) retryProgram(study *proposal.Study) {
	life := s.lifeOf(study)
	if err := life.Failure().Err; s.outageOf(study) == nil && !isOutage(err) && !awaitsApproval(err) {
		return
	}

	if s.running != nil && s.running.study.ID == study.ID {
		s.suspendStudy()
	}
	life.Forgive()
}

// limitOutage tells the running study whether another one waits for it.
func (s *Service) limitOutage() {
	if r := s.running; r != nil && r.outages.Load() != nil {
		r.outages.Load().SetBlocking(failureHandler{s.hospital, s.book, s.signer}.blocksAnother(r.study))
	}
}

// announceFailure tells the connected hospitals when this one becomes unable, or able again, to compute the study that it should be
// running, which may be nil. They would otherwise see a member that is connected and silent.
func (s *Service) announceFailure(study *proposal.Study) {
	var failing protocol.Hash
	if study != nil && (s.lifeOf(study).Failure().IsOwn() || s.outageOf(study) != nil || s.backlog.blocked != nil && s.running == nil) {
		failing = study.ID
	}

	if *s.peers.failing.Swap(&failing) != failing {
		for _, party := range s.hospital.Connected() {
			s.peers.startExchange(party)
		}
	}
}
