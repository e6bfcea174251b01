package service

import (
	"cmp"
	"fmt"

	"consilium/node"
	"consilium/node/health"
	"consilium/node/health/condition"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// overview is an immutable summary of all studies, which other goroutines may read. The status and the metrics are taken from it,
// so they agree with `study list` and the page, even about studies that ended while this hospital was offline.
type overview struct {
	counts    map[string]int // by state
	undecided []string       // names of the studies that wait for this hospital's decision
	finished  map[string]bool
	ended     map[string]string // why there are no results here, by name

	roster    *roster.Roster
	running   string // name of the study that runs in the federation with this hospital's approval, or empty
	condition condition.Condition
	versions  string        // how differing releases affect that study, or empty
	ceremony  *health.Pause // of the making of a key

	health   *health.Report // of that study, or else of the oldest that should start
	warnings []string       // about files that could not be written or erased
}

// publishOverview summarises the book, and installs the summary in the hospital's status.
func (s *Service) publishOverview() {
	o := &overview{counts: map[string]int{}, undecided: []string{}, finished: map[string]bool{}, ended: map[string]string{}}
	o.roster = s.hospital.Roster
	o.ceremony = s.keyProgress().Paused
	for _, e := range s.history {
		for _, study := range e.book.Studies() {
			if study.State() == proposal.Finished {
				o.counts[string(proposal.Finished)]++
			} else {
				o.counts[string(proposal.Over)]++ // the others ended with their roster
			}
		}
	}

	for _, study := range s.studies() {
		state := study.State()
		mine := study.Said(s.hospital.Self)
		if d := s.draftOf(study.ID); d != nil && d.Refused != nil { // somebody here rejected it before it was sent
			state = proposal.Over
		}
		o.counts[string(state)]++

		o.finished[study.Name] = state == proposal.Finished && study.MayRead(s.hospital.Self)
		o.ended[study.Name] = ""
		switch {
		case state == proposal.Over:
			o.ended[study.Name] = s.whyOver(s.entryOf(study)).String()
		case o.finished[study.Name]:
		case state == proposal.Finished, s.signer.owesNo(study), mine != nil && mine.Stage == proposal.No:
			o.ended[study.Name] = "this hospital has withdrawn from the study"
		case mine == nil, s.holdOf(study) != nil:
			o.undecided = append(o.undecided, study.Name)
		case state == proposal.Waiting:
			o.health = cmp.Or(o.health, s.conditionOf(study).Health)
		case state == proposal.Running && (s.running == nil || s.running.study.ID == study.ID):
			// The warning on versions names those left out of this hospital's rounds. If this hospital is the one left out, or no round
			// runs here, it says instead who has to upgrade.
			o.running = study.Name
			o.condition = s.conditionOf(study)
			o.health = o.condition.Health
			o.versions = s.peers.describeLeftOut(study, protocol.NewSet(o.condition.Waiting...))
			if s.continuesWithoutUs(study) {
				o.versions = s.peers.describeExclusion(study)
			} else if o.condition.Paused != nil || s.running == nil {
				o.versions = s.peers.describeUpgrades(study)
			}
		}
	}

	for _, e := range s.epochs() {
		for _, study := range e.book.Studies() {
			o.warnOfFiles(study.Name, s.lifeOf(study))
		}
	}
	if s.backlog.warning != "" {
		o.warnings = append(o.warnings, s.backlog.warning)
	}
	s.hospital.Overview(o.apply)
}

// warnOfFiles adds a warning if a study's results could not be written, or its clean-up has failed.
func (o *overview) warnOfFiles(study string, life *studyLife) {
	if f := life.Failure(); f.Unwritten && !life.IsDeleted() {
		o.warnings = append(o.warnings, fmt.Sprintf("the results of study %s could not be written, and the node keeps trying: %v", study, f.Err))
	}
	if _, err := life.Cleaned(); err != nil {
		o.warnings = append(o.warnings, fmt.Sprintf("the clean-up after study %s has failed, and the node keeps trying: %v", study, err))
	}
}

// apply completes a status. A study that no longer runs here has left its last round there, which is corrected by how it ended.
// studying says that a study is filling in the status itself.
func (o *overview) apply(status *node.Status, studying bool) {
	status.Studies = o.counts
	status.Undecided = o.undecided
	status.Paused = o.ceremony
	status.Health = o.health
	status.Warnings = append(status.Warnings, o.warnings...)
	if o.running != "" && o.versions != "" {
		status.Warnings = append(status.Warnings, "study "+o.running+": "+o.versions)
	}
	// The running study's condition applies if the status is about that study, or if the study is held up before it could start here.
	if o.running != "" && (o.running == status.Study && !status.Finished || o.condition.Paused != nil || o.health.IsStalled()) {
		if o.running != status.Study { // it cannot even start here
			status.Study = o.running
			status.Finished = false
			status.Ended = ""
			status.Round = 0
			status.Step = ""
			status.Phase = ""
		}
		o.condition.Apply(status, o.roster)
		return
	}
	if studying || status.Study == "" {
		return
	}

	status.Waiting = []string{}
	switch why := o.ended[status.Study]; {
	case o.finished[status.Study]:
		status.Finished = true
		status.Ended = ""
	case why != "" && status.Ended == "":
		status.Finished = false
		status.Ended = why
	}
}

// keyProgress returns how far the making of a Paillier key is. Package joining writes the report, and logs a damaged one.
func (s *Service) keyProgress() invitation.KeyProgress {
	progress, _ := invitation.ReadKeyProgress(s.hospital.Home, s.rosterHash)
	return progress
}
