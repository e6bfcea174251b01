package service

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"consilium/node/health/condition"
	"consilium/node/results/resultdir"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// The log gets a line for every change in the state of a study, so that an operator can follow studies from the log alone.

const (
	logWaitAfter      = 10 * time.Second // a study may stall this long before the log names the hospitals that it waits for
	logPauseAfter     = 3 * time.Second  // a node that has just started needs a moment to connect
	logWaitAgainAfter = 5 * time.Minute  // before it names different ones in the same round
)

// studyLog remembers what has been logged about each study.
type studyLog struct {
	logged map[protocol.Hash]*loggedStudy
}

type loggedStudy struct {
	state   proposal.State
	answers map[protocol.Party]string
	round   uint64
	since   time.Time // when the round, or the state, began
	waits   string    // the last line about its standing still, or empty
	paused  bool      // that line was about a pause
}

// logStudies logs what has happened to each study since the last call.
func (s *Service) logStudies(now time.Time) {
	first := s.journal.logged == nil
	if first {
		s.journal.logged = map[protocol.Hash]*loggedStudy{}
	}

	for _, study := range s.book.Studies() {
		logged := s.journal.logged[study.ID]
		if logged == nil {
			logged = &loggedStudy{answers: map[protocol.Party]string{}, since: now}
			s.journal.logged[study.ID] = logged
			if first { // the study was known before this start, so its past is not logged again
				logged.state = study.State()
				s.answersSince(logged, study)
				if !logged.state.Closed() {
					s.log(study, "is "+standing[logged.state]+", as before the start")
				}
				continue
			}
			s.log(study, "proposed by "+s.person(study.By, study.Proposal.Person))
		}

		for _, line := range s.answersSince(logged, study) {
			s.log(study, line)
		}
		if state := study.State(); state != logged.state && !s.awaitsReason(study) {
			logged.state = state
			logged.since = now
			logged.round = 0
			s.logState(study)
		}
		s.logWaiting(study, logged, now)
	}
}

// standing words the state of an open study for the log.
var standing = map[proposal.State]string{proposal.Asked: "waiting for decisions", proposal.Waiting: "approved", proposal.Running: "running"}

func (s *Service) log(study *proposal.Study, what string) {
	s.hospital.Logger.Info("study " + study.Name + ": " + what)
}

func (s *Service) person(p protocol.Party, name string) string {
	if name == "" {
		return s.hospital.Name(p)
	}
	return fmt.Sprintf("%s (%s)", s.hospital.Name(p), name)
}

// answersSince returns a log line for each decision that has not been logged, and marks it as logged.
func (s *Service) answersSince(logged *loggedStudy, study *proposal.Study) (lines []string) {
	for p := range s.hospital.Parties() {
		party := protocol.Party(p + 1)
		answer := answerOf(study.Said(party))
		if answer == nil || logged.answers[party] == *answer {
			continue
		}

		before := logged.answers[party]
		logged.answers[party] = *answer
		said := study.Said(party)
		line := "approved by " + s.person(party, said.Person)
		if *answer == "no" {
			line = describeNo(s.person(party, said.Person), said, party == study.By, before != "")
			if said.Reason != "" {
				line += fmt.Sprintf(": %q", said.Reason)
			}
		}
		lines = append(lines, line)
	}
	return lines
}

// describeNo words a hospital's no for the log.
func describeNo(who string, said *proposal.Statement, isProposer, hadApproved bool) string {
	switch {
	case said.Follows:
		return who + " no longer takes part"
	case isProposer:
		return "stopped by " + who
	case hadApproved || said.Begun:
		return who + " has withdrawn"
	}
	return "rejected by " + who
}

// awaitsReason reports whether a study was aborted, and this hospital is about to learn why.
func (s *Service) awaitsReason(study *proposal.Study) bool {
	return study.MayRead(s.hospital.Self) && proposal.CauseOf(whyAborted(s.hospital.Home, study)) == proposal.ByAbortedSum
}

func (s *Service) logState(study *proposal.Study) {
	switch study.State() {
	case proposal.Waiting:
		s.log(study, "all decisions are there")
	case proposal.Running:
		s.log(study, "starts")
	case proposal.Finished:
		s.log(study, describeFinished(s.hospital.Home, study))
	case proposal.Over:
		why := whyAborted(s.hospital.Home, study)
		if why == "" {
			why = s.whyOver(s.entryOf(study)).String()
		}
		s.log(study, "stopped without results: "+why)
	}
}

// describeFinished names the folder of a study's results, which is NAME-2 if an earlier study had the name. It may be written a moment
// later.
func describeFinished(home string, study *proposal.Study) string {
	found, _ := partialResultsOf(home, study)
	free := resultdir.Path(home, study.Name, resultdir.FreeNumber(home, study.Name))
	return "finished; its results are in results/" + filepath.Base(cmp.Or(found, free))
}

// logWaiting logs why a study stands still, and logs again when it resumes.
func (s *Service) logWaiting(study *proposal.Study, logged *loggedStudy, now time.Time) {
	round := uint64(0)
	if at := s.lifeOf(study).Progress(); at != nil {
		round = at.Round
	}
	c := s.conditionOf(study)
	if study.State() == proposal.Waiting {
		c.Waiting = s.absentApprovers(study)
	}

	// Rounds without a sum advance the number, too, so a new one does not end a pause.
	wait := s.describeWait(study, c)
	if wait == "" || round != logged.round && c.Paused == nil {
		if logged.waits != "" && study.State() == proposal.Running && study.Approved().Has(s.hospital.Self) {
			s.log(study, "goes on")
		}
		logged.waits = ""
		logged.paused = false
		logged.round = round
		logged.since = now
		return
	}

	delay := logWaitAfter
	switch {
	case c.Paused != nil || logged.paused:
		delay = logPauseAfter
	case logged.waits != "":
		delay = logWaitAgainAfter
	}
	if wait == logged.waits || now.Sub(logged.since) < delay {
		return
	}

	logged.waits = wait
	logged.paused = c.Paused != nil
	logged.since = now
	for _, party := range c.Waiting { // the reasons change with every dial, and would repeat the line
		if why := s.hospital.Unreachable(party); why != "" {
			wait += fmt.Sprintf("; %s: %s", s.hospital.Name(party), why)
		}
	}
	if c.Paused != nil && (c.Paused.Indispensable || c.Paused.Exhausted) {
		wait += ". " + s.describeWayOut(study)
	} else if c.Paused != nil && study.Whole {
		wait += ". " + s.describeStop(study)
	}
	s.log(study, wait)
}

// describeWait returns the log line about a study that does not advance here, or "".
func (s *Service) describeWait(study *proposal.Study, c condition.Condition) string {
	names := strings.Join(s.hospital.Roster.Names(c.Waiting), ", ")
	switch {
	case c.Paused != nil && s.describeFutility(study) != "":
		return strings.TrimSuffix(s.describeFutility(study), ".")
	case c.Paused != nil && (c.Paused.Exhausted || !c.Paused.Until.IsZero()):
		return strings.TrimSuffix(c.Paused.String(), ".")
	case c.Paused != nil:
		return c.Paused.String() + " It waits for " + cmp.Or(names, "this hospital")
	case len(c.Waiting) > 0:
		return "waits for " + names
	case study.Approved().Has(s.hospital.Self) && s.continuesWithoutUs(study):
		return s.peers.describeExclusion(study)
	}
	return ""
}
