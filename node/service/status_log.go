package service

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/node/proposal"
	"consilium/protocol"
)

// The log gets a line for every change in the state of a study, so that an operator can follow studies from the log alone.

const (
	logWaitAfter      = 10 * time.Second // a study may stall this long before the log names the hospitals that it waits for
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
	waits   string    // the logged names of the hospitals that it waits for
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
		if state := study.State(); state != logged.state {
			logged.state, logged.since, logged.round = state, now, 0
			s.logState(study)
		}
		s.logWaiting(study, logged, now)
	}
}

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
			line = "rejected by " + s.person(party, said.Person)
			if before != "" {
				line = s.person(party, said.Person) + " has withdrawn"
			}
			if said.Reason != "" {
				line += fmt.Sprintf(": %q", said.Reason)
			}
		}
		lines = append(lines, line)
	}
	return lines
}

func (s *Service) logState(study *proposal.Study) {
	end, _ := study.End()
	switch study.State() {
	case proposal.Waiting:
		s.log(study, "all decisions are there")
	case proposal.Running:
		s.log(study, "starts")
	case proposal.Finished:
		s.log(study, "finished; its results are in results/"+study.Name)
	case proposal.Over:
		why := end.Reason
		if why == "" {
			why = s.describeEnding(study).String()
		}
		s.log(study, "stopped without results: "+why)
	}
}

// logWaiting logs which hospitals a stalled study waits for and why, and logs again when it resumes.
func (s *Service) logWaiting(study *proposal.Study, logged *loggedStudy, now time.Time) {
	missing, round := s.waitingFor(study)
	if round != logged.round {
		logged.round, logged.since = round, now
		if logged.waits != "" {
			logged.waits = ""
			s.log(study, "goes on")
		}
	}

	if len(missing) == 0 {
		if logged.waits != "" && study.State() == proposal.Running {
			s.log(study, "goes on")
		}
		logged.waits, logged.since = "", now
		return
	}

	waits := strings.Join(s.hospital.Roster.Names(missing), ", ")
	delay := logWaitAfter
	if logged.waits != "" {
		delay = logWaitAgainAfter
	}
	if waits == logged.waits || now.Sub(logged.since) < delay {
		return
	}

	logged.waits, logged.since = waits, now
	whom := make([]string, len(missing))
	for i, party := range missing {
		whom[i] = s.hospital.Name(party)
		if why := s.hospital.Unreachable(party); why != "" {
			whom[i] += " (" + why + ")"
		}
	}
	s.log(study, "waits for "+strings.Join(whom, ", "))
}

// waitingFor returns the hospitals without which an approved study cannot continue, and its current round.
func (s *Service) waitingFor(study *proposal.Study) (missing []protocol.Party, round uint64) {
	r := s.running
	switch state := study.State(); {
	case state == proposal.Running && r != nil && r.study.ID == study.ID && r.progress.Load() != nil:
		p := r.progress.Load()
		missing = slices.DeleteFunc(slices.Clone(p.Status.Waiting), func(p protocol.Party) bool { return p == s.hospital.Self })
		if p.Missed != nil && len(missing) == 0 {
			for _, party := range s.hospital.Others() {
				if slices.Contains(p.Missed.Hospitals, s.hospital.Name(party)) {
					missing = append(missing, party)
				}
			}
		}
		return missing, p.Round
	case state == proposal.Running || state == proposal.Waiting:
		return study.Approved().Minus(s.reachable()).Parties(), 0
	}
	return nil, 0
}
