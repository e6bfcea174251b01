package daemon

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/health"
	"consilium/node/invitation"
	"consilium/node/results/resultdir"
	"consilium/node/service"
	"consilium/node/store"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// checkMeanwhile judges what has to hold while the faults last.
func (s *schedule) checkMeanwhile() {
	synctest.Wait()
	for _, h := range s.present() {
		h.checkFinalModels()
	}

	// A hospital that has signed the next roster cannot compute either.
	observer := pick(s.random, s.present())
	for _, f := range s.recentStudies() {
		l, err := observer.client.Look(s.t.Context(), f.id)
		if err != nil || l.Paused == nil || s.change != nil {
			continue
		}
		for _, h := range s.remaining {
			if slices.Contains(l.Paused.Failing, h.name) && !h.awaitsConsent(f) && !s.excuses.grant(cannotCompute, h.hasExcuse) {
				s.t.Errorf("%s cannot compute %s, although it has lost nothing: %s", h.name, f, l.Now)
			}
		}
	}

	if s.t.Failed() {
		s.t.FailNow()
	}
}

// awaitsConsent reports whether the hospital holds a study back, because a study of nearly the same patients has run since its approval.
func (h *hospital) awaitsConsent(f *facts) bool {
	l, err := h.client.Look(h.t.Context(), f.id)
	return err == nil && askedConsents(l.Now) != nil
}

// checkFinalModels fails the test if a model has changed since its results said that it was the last.
func (h *hospital) checkFinalModels() {
	for _, file := range h.files("results/[^.]*/model.safetensors") {
		// A file that is missing has been deleted with its study.
		folder := filepath.Dir(file)
		model, _ := os.ReadFile(file)
		report, _ := os.ReadFile(filepath.Join(folder, curve.ReportFile))
		description, _ := os.ReadFile(filepath.Join(folder, resultdir.AboutFile))
		var about resultdir.About
		if json.Unmarshal(description, &about) != nil || model == nil {
			continue
		}

		digest := sha256.Sum256(model)
		if first, isFinal := h.finalModels[about.Study]; isFinal && first != digest {
			h.t.Errorf("the final model of %s has been replaced at %s", about.Name, h.name)
		}
		if !about.Partial || about.Why != "" && !bytes.Contains(report, []byte("a later model")) {
			h.finalModels[about.Study] = digest
		}
	}
}

// settle waits for the end of the faults. Then the operators decide whatever is pending, and everything has to come to rest.
func (s *schedule) settle() {
	for len(s.faults) > 0 {
		s.pass(min(time.Until(s.faults[0].until), 4*time.Second))
		s.checkMeanwhile()
	}
	s.t.Logf("%s the faults have ended", time.Now().Format("04:05.000"))
	s.stepTime.Store(0)

	s.until(func() error { return errors.Join(s.completeChange(), s.closeStudies()) })
	for _, repeat := range s.whenSettled {
		repeat()
	}
	s.whenSettled = nil

	s.checkStudies()
	s.checkMeanwhile()
	for _, h := range s.remaining {
		s.awaitTruth(h)
		h.hasExcuse = false
	}
}

// tooFewUpdates is in the reason of a study that failing programs have ended.
const tooFewUpdates = "three rounds in a row have no sum"

// closeStudies returns an error while a study is open. Operators approve what they can, and stop only a study whose wait is documented.
func (s *schedule) closeStudies() (open error) {
	if s.change != nil && s.change.leaver != nil {
		for _, f := range s.ledger.studies {
			if s.change.leaver.isUndecided(f.id) {
				s.sayNo(s.change.leaver, f)
			}
		}
	}

	for _, h := range s.present() {
		all, err := h.client.List(s.t.Context())
		open = errors.Join(open, err)
		for _, l := range all {
			if l.Ended != nil && strings.Contains(l.Ended.Reason, tooFewUpdates) && !s.ledger.find(l.Hash).mayLackUpdates {
				s.t.Errorf("a fault that has passed has ended %s: %s", l.Name, l.Now)
			}
			if l.State.Closed() {
				continue
			}

			open = errors.Join(open, fmt.Errorf("%s is %s at %s: %s", l.Name, l.State, h.name, l.Now))
			f := s.ledger.find(l.Hash)
			isHopeless := s.hasLasted(answerer{h.name, f.id}, s.mayWaitForGood(l.Paused, l.Decisions))
			if l.AwaitsDecision() {
				s.decide(h, f)
			} else if l.Mine == "yes" && (s.excuses.grant(waitsForGood, isHopeless) ||
				s.excuses.grant(lostFile, s.awaitsLostFile(f, l)) || s.excuses.grant(forgottenSum, s.stallsOnForgottenSum(f, l))) {
				s.log(h, "reads: "+l.Now, nil)
				s.sayNo(h, f)
			}
		}
	}
	return open
}

func (s *schedule) decide(h *hospital, f *facts) {
	if s.witness.hasRefused(h.name, f.id) { // its home is about to be reminded of that
		return
	}

	err := h.approve(f.id)
	s.log(h, fmt.Sprint("approves ", f), err)
	if s.excuses.grant(cannotApprove, err != nil) { // as for a question that would reveal the totals of a former member
		s.sayNo(h, f)
	}
}

// mayWaitForGood reports whether a pause is one of the exceptions to the promise of progress (docs/dropouts.md), and names a hospital
// that has lost its log. No study may wait for one that has said no.
func (s *schedule) mayWaitForGood(p *health.Pause, decisions []service.Decision) bool {
	if p == nil || !p.Indispensable && p.EarlierStudy == "" && p.Needed < p.Hospitals && len(p.Lost) == 0 { // a sum of all names no study
		return false
	}

	return slices.ContainsFunc(s.hospitals, func(h *hospital) bool {
		hasLeft := slices.ContainsFunc(decisions, func(d service.Decision) bool { return d.Hospital == h.name && d.Stage == proposal.No })
		return slices.Contains(slices.Concat(p.Missing, p.Lost), h.name) && h.wasRestored() && !hasLeft
	})
}

// minHopelessPause is how long a pause has to last before it counts as one for good. Most of those that look so end by themselves.
const minHopelessPause = 3 * time.Minute

// hasLasted notes whether a hospital reports a pause now, and reports whether it has done so at every look for minHopelessPause.
func (s *schedule) hasLasted(at answerer, isPaused bool) bool {
	if !isPaused {
		delete(s.pausedSince, at)
		return false
	}

	since, isKnown := s.pausedSince[at]
	if !isKnown {
		s.pausedSince[at] = time.Now()
		return false
	}
	if time.Since(since) < minHopelessPause {
		return false
	}
	s.watched = time.Now()
	return true
}

// awaitsLostFile reports whether a hospital is advised to stop a study, of whose files a restore of the proposer has erased the only copy.
func (s *schedule) awaitsLostFile(f *facts, l service.Listed) bool {
	if !strings.Contains(l.Now, "study stop "+l.Name) || !s.named(f.proposer).wasRestored() {
		return false
	}

	for _, file := range f.Spec.Blobs() {
		if !slices.ContainsFunc(s.present(), func(h *hospital) bool { return file.IsIn(h.dir) }) {
			return true
		}
	}
	return false
}

// stallsOnForgottenSum reports the stall of docs/dropouts.md in which one restored hospital accepts sets that an earlier study rules out,
// while another, which that study makes necessary, has lost its log. A stall for which the node knows a cause is not that one.
func (s *schedule) stallsOnForgottenSum(f *facts, l service.Listed) bool {
	if !l.Health.IsStalled() || l.Health.Stage != health.Waiting || l.Health.Failure != "" || l.Paused != nil {
		return false
	}

	restored := slices.DeleteFunc(slices.Clone(s.hospitals), func(h *hospital) bool {
		return !slices.ContainsFunc(h.gaps, func(gap period) bool { return !gap.to.Before(f.Proposal.Time) })
	})
	return len(restored) >= 2 && slices.ContainsFunc(s.ledger.studies, func(earlier *facts) bool {
		return earlier != f && f.Spec.Repeats(earlier.Spec) != nil && s.hasForgottenDeal(earlier)
	})
}

// hasForgottenDeal reports whether a restore has erased some hospital's part in a sum of a study.
func (s *schedule) hasForgottenDeal(f *facts) bool {
	s.ledger.mu.Lock()
	defer s.ledger.mu.Unlock()

	for name, part := range f.parts {
		for _, at := range part.dealt {
			if s.named(name).hasForgotten(at) {
				return true
			}
		}
	}
	return false
}

// account is what the notices of some homes together say about a study.
type account struct {
	isFinished, isOver bool
	statements         map[string][]*proposal.Statement // by hospital
}

// readAccounts reads the notices of all epochs, and returns the accounts by the study's ID.
func readAccounts(hospitals []*hospital) map[string]*account {
	accounts := map[string]*account{}
	for _, h := range hospitals {
		r, err := home.Roster(h.dir)
		require.NoError(h.t, err)
		for ; r != nil; r = r.Before {
			book, err := noticelog.Read(h.dir, r)
			require.NoError(h.t, err)
			for _, study := range book.Studies() {
				id := study.ID.String()
				if accounts[id] == nil {
					accounts[id] = &account{statements: map[string][]*proposal.Statement{}}
				}
				accounts[id].add(study, invitation.Names(r))
			}
		}
	}
	return accounts
}

func (a *account) add(study *proposal.Study, members []string) {
	a.isFinished = a.isFinished || study.State() == proposal.Finished
	_, hasEnd := study.End()
	a.isOver = a.isOver || study.State() == proposal.Over && !hasEnd
	for i, name := range members {
		if said := study.Said(protocol.Party(i + 1)); said != nil {
			a.statements[name] = append(a.statements[name], said)
		}
	}
}

// hasRefused reports whether a hospital has rejected the study or withdrawn, so that it gets no result.
func (a *account) hasRefused(hospital string) bool {
	return slices.ContainsFunc(a.statements[hospital], func(s *proposal.Statement) bool {
		return s.Stage == proposal.No && !(s.Follows && s.Begun)
	})
}

// hasEnded reports whether a hospital has signed the end of the study. A no from a home that a restore has taken back before that comes too
// late.
func (a *account) hasEnded(hospital string) bool {
	return slices.ContainsFunc(a.statements[hospital], func(s *proposal.Statement) bool { return s.Stage == proposal.Ended })
}

// isEntitled reports whether a hospital is to get the study's result, or the model of a stopped training.
func (a *account) isEntitled(hospital string) bool {
	takesPart := func(s *proposal.Statement) bool { return a.isFinished || s.Begun || s.Stage == proposal.Began }
	return slices.ContainsFunc(a.statements[hospital], takesPart) && !a.hasRefused(hospital)
}

// checkStudies judges the studies when all are closed.
func (s *schedule) checkStudies() {
	accounts := readAccounts(s.remaining)
	for name, a := range accounts {
		entitled := slices.DeleteFunc(slices.Clone(s.remaining), func(h *hospital) bool { return !a.isEntitled(h.name) })
		if a.isFinished || a.isOver {
			s.until(func() error { return checkResults(entitled, name) })
		}

		for _, statements := range a.statements {
			for _, said := range statements {
				if !s.excuses.grant(otherTable, s.isForOtherTable(said.Reason)) {
					s.checkReasonToLeave(name, said.Reason)
				}
			}
		}
	}

	for _, h := range s.remaining {
		for by := range s.witness.refusers() {
			if by.hospital == h.name && h.knows(by.study) == nil && !accounts[by.study].hasEnded(h.name) {
				s.until(func() error { return h.lists(by.study, func(l *service.Listed) bool { return l.Mine != "yes" }) })
			}
		}
	}
}

// isForOtherTable reports whether a hospital has left a study because a restore has taken the table that it began with.
func (s *schedule) isForOtherTable(reason string) bool {
	return slices.ContainsFunc(s.hospitals, func(h *hospital) bool {
		return h.hasOtherTable && strings.Contains(strings.ToLower(reason), h.name+" could not compute it: it began with another table")
	})
}

// checkResults returns an error unless each of the hospitals has the best result that one of them has, or has deleted the study.
func checkResults(hospitals []*hospital, name string) error {
	var best *service.Listed
	listed := map[*hospital]*service.Listed{}
	for _, h := range hospitals {
		l, err := h.client.Look(h.t.Context(), name)
		if err != nil {
			return fmt.Errorf("%s: %w", h.name, err)
		}
		listed[h] = l
		if l.Results != "" && (best == nil || l.StoppedAfter > best.StoppedAfter) {
			best = l
		}
	}

	for h, l := range listed {
		if best != nil && !l.Deleted && (l.Results == "" || l.StoppedAfter != best.StoppedAfter) {
			return fmt.Errorf("%s lacks the results of %s that are in %s (round %d against %d): %s", h.name, name, best.Results,
				l.StoppedAfter, best.StoppedAfter, l.Now)
		}
	}
	return nil
}

// checkReasonToLeave fails the test if a node has left a study for a failure that a full disk, a power cut or a restart could cause.
func (f *federation) checkReasonToLeave(study, reason string) {
	_, failure, hasFailed := strings.Cut(reason, "could not compute it: ")
	isCause := func(cause string) bool { return strings.Contains(failure, cause) }
	legitimate := []string{"privacy budget", "a hospital's own totals", "a change of members", "a hospital that takes no further part"}
	if hasFailed && !f.excuses.grant(leftByRule, slices.ContainsFunc(legitimate, isCause)) {
		f.t.Errorf("%s: %s", study, reason)
	}
}

// lastStudy is the name of the study that ends every schedule.
const lastStudy = "last"

// checkEnd judges the homes after the last episode. The federation must still be able to compute.
func (s *schedule) checkEnd() {
	remaining := membersOf(s.remaining)
	studies := s.ledger.studies
	s.run(remaining, lastStudy, training)

	for _, f := range studies {
		s.checkSameResult(remaining, f.id)
		s.each(remaining, (*member).isClean, f.id)
	}
	for _, h := range s.remaining {
		s.awaitTruth(h)
	}

	for _, h := range s.hospitals {
		if h == s.stranger {
			continue
		}

		h.stop()
		h.checkRecord()
		s.checkNotifications(h)
		if !slices.Contains(s.remaining, h) {
			s.auditReceipts(h)
		}
		if !h.wasDamaged {
			h.checkNothingSetAside()
		}
		h.checkLines(func(file string) bool {
			if filepath.Base(file) == "used.jsonl" {
				_, err := store.ReadUsed(h.dir)
				return s.excuses.grant(tornLastLine, err == nil && len(h.crashes) > 0)
			}
			isUnsynced := slices.Contains([]string{"history.jsonl", "here.jsonl"}, filepath.Base(file))
			return s.excuses.grant(tornLines, isUnsynced && len(h.crashes) > 0)
		})
	}
}
